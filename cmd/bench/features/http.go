package features

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/messages"
)

// The programs in testdata/features have the same numbers.
const (
	entriesPerCall = 100
	linesPerLog    = 20
	logged         = "checked " // starts each of those lines
	repeats        = 10         // changes for the live reads, and messages for the subscribers
)

// post sends a request, and copies the response's body. The headers are pairs of a name and a value.
func (t *trial) post(to io.Writer, path string, body io.Reader, headers ...string) (http.Header, error) {
	request, err := http.NewRequestWithContext(t.ctx, http.MethodPost, "http://"+t.Addresses()[0]+path, body)
	if err != nil {
		return nil, err
	}
	for pair := range slices.Chunk(append([]string{"Content-Type", "application/json", "Authorization", "Bearer " + t.token}, headers...), 2) {
		request.Header.Set(pair[0], pair[1])
	}
	response, err := t.http.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusMultipleChoices {
		text, _ := io.ReadAll(response.Body) // the status is the error
		return nil, fmt.Errorf("POST %s: %s: %.500s", path, response.Status, text)
	}
	_, err = io.Copy(to, response.Body)
	return response.Header, err
}

// call calls a function through its endpoint.
func (t *trial) call(function string, arguments any, headers ...string) (string, error) {
	var out strings.Builder
	_, err := t.post(&out, "/go/go."+function, strings.NewReader(encode(arguments)), headers...)
	return out.String(), err
}

// postJSON calls a method of the API.
func (t *trial) postJSON(method string, request, response proto.Message) error {
	var out strings.Builder
	text, err := protojson.Marshal(request)
	if err == nil {
		_, err = t.post(&out, "/flow.v1."+method, strings.NewReader(string(text)))
	}
	if err != nil || response == nil {
		return err
	}
	return protojson.Unmarshal([]byte(out.String()), response)
}

// each sums the results of concurrent operations on the orders.
func (t *trial) each(do func(i int, o order) (int, error)) (int, error) {
	var sum atomic.Int64
	err := harness.Parallel(inFlight, len(t.orders), func(i int) error {
		n, err := do(i, t.orders[i])
		sum.Add(int64(n))
		return err
	})
	return int(sum.Load()), err
}

func httpRun(function string) job {
	return func(t *trial) (int, error) {
		return t.each(func(_ int, o order) (int, error) { return t.ids(t.call(function, []order{o})) })
	}
}

func httpList(function string) job {
	return func(t *trial) (int, error) { return t.ids(t.call(function, []any{t.orders})) }
}

func httpSubmit(t *trial) (int, error) {
	return t.each(func(_ int, o order) (int, error) {
		return 1, t.postJSON("Tasks/Submit", &messages.RunRequest{Socket: "go.price", Positional: []string{encode(o)}, Delay: 3_600_000, Tags: []string{t.tag()}}, nil)
	})
}

func httpPut(t *trial) (int, error) {
	return t.each(func(_ int, o order) (int, error) { return t.ids(t.call("Account.put?actor_id="+o.ID, o)) })
}

func httpRead(t *trial) (int, error) {
	return t.each(func(_ int, o order) (int, error) {
		return t.ids(t.call("Account.get?actor_id="+o.ID, []any{}, "Prefer", "read"))
	})
}

func httpLive(t *trial) (n int, _ error) {
	cursors := make([]string, len(t.orders))
	// next returns the number of readers that receive a result.
	next := func(result string) (int, error) {
		var seen atomic.Int64
		err := harness.Parallel(len(cursors), len(cursors), func(i int) error {
			var response messages.LiveResponse
			err := t.postJSON("Actors/Live", &messages.LiveRequest{Socket: "go.Account.get", Positional: []string{encode(t.customer)}, Cursor: cursors[i]}, &response)
			if cursors[i] = response.Cursor; response.Call.GetResult() == encode(result) {
				seen.Add(1)
			}
			return err
		})
		return int(seen.Load()), err
	}
	_, err := next("")
	for _, o := range t.orders[:repeats] {
		written := make(chan error)
		go func() { _, err := t.call("Account.put?actor_id="+t.customer, o); written <- err }()
		var readErr error
		n, readErr = next(o.ID)
		err = errors.Join(err, readErr, <-written)
	}
	return n, err
}

func httpAdd(t *trial) (n int, _ error) {
	for chunk := range slices.Chunk(t.orders, entriesPerCall) {
		added, err := firstNumber(t.call("Ledger.add?actor_id="+t.customer, []any{chunk}))
		if n += added; err != nil {
			return 0, err
		}
	}
	return n, nil
}

func httpScan(t *trial) (n int, _ error) {
	request := &messages.ReadMapRequest{Class: "go.Ledger", ActorId: t.customer, Range: &messages.MapRange{Map: "entries"}}
	for {
		var page messages.MapPage
		err := t.postJSON("Actors/ReadMap", request, &page)
		if n += len(page.Entries); err != nil || !page.More {
			return n, err
		}
		request.Range.After = page.Entries[len(page.Entries)-1].Key
	}
}

func httpFind(t *trial) (n int, _ error) {
	request := &messages.FindActorsRequest{Class: "go.Account", Where: &messages.ActorFilter{Attribute: "customer", Equals: encode(t.customer)}, State: true}
	for {
		var page messages.ListActorsResponse
		err := t.postJSON("Actors/Find", request, &page)
		if n, request.PageToken = n+len(page.Actors), page.NextPageToken; err != nil || page.NextPageToken == "" {
			return n, err
		}
	}
}

func httpAnswer(t *trial) (int, error) {
	locations := make([]string, len(t.orders))
	_, err := t.each(func(i int, o order) (int, error) {
		header, err := t.post(io.Discard, "/go/go.review", strings.NewReader(encode(o)), "Prefer", "respond-async")
		locations[i] = header.Get("Location")
		return 1, err
	})
	if err != nil {
		return 0, err
	}
	return t.each(func(i int, _ order) (int, error) {
		_, err := t.post(io.Discard, locations[i]+"/approved", strings.NewReader(`"yes"`))
		return 1, err
	})
}

func httpItems(t *trial) (int, error) {
	return t.ids(t.call("export", []any{t.orders}, "Accept", "text/event-stream"))
}

func httpFile(function string) job {
	return func(t *trial) (int, error) {
		file, err := os.Open(t.path("file"))
		if err != nil {
			return 0, err
		}
		defer file.Close()
		saved, err := os.Create(t.path("file.copy"))
		if err != nil {
			return 0, err
		}
		defer saved.Close()
		_, err = t.post(saved, "/go/go."+function, file, "Content-Type", "text/csv")
		size, seekErr := saved.Seek(0, io.SeekEnd)
		return int(size >> 20), errors.Join(err, seekErr)
	}
}

func (t *trial) publish(subscribers int, o order) error {
	return t.postJSON("Tasks/Publish", &messages.PublishRequest{Queue: "subscribers." + strconv.Itoa(subscribers), Topic: true, Data: new(encode(o))}, nil)
}

func httpPublish(t *trial) (int, error) {
	return t.each(func(_ int, o order) (int, error) { return 1, t.publish(2, o) })
}

func httpAnnounce(t *trial) (_ int, err error) {
	for _, o := range t.orders[:repeats] {
		err = errors.Join(err, t.publish(len(t.orders), o))
	}
	return len(t.orders), err
}
