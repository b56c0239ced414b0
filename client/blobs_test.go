package client_test

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

func blobHandleOf(data string) client.Blob {
	r := messages.ReferenceTo([]byte(data))
	return messages.Blob{Hash: r.Hash, Size: r.Size}.Handle(messages.NewCallID("upload", 1, 0))
}

// flakyBlobs returns a client of a server that serves data, and breaks its first transfer.
func flakyBlobs(t *testing.T, data string) *client.Client {
	var broken atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !strings.HasPrefix(r.URL.Path, messages.BlobPath):
		case !broken.Swap(true):
			io.Copy(io.Discard, r.Body)
			io.WriteString(w, data[:2])
			w.(http.Flusher).Flush()
			panic(http.ErrAbortHandler)
		case r.Method == http.MethodGet:
			http.ServeContent(w, r, "", time.Time{}, strings.NewReader(data))
		default:
			json.NewEncoder(w).Encode([]client.Blob{blobHandleOf(r.FormValue("blob"))})
		}
	}))
	t.Cleanup(server.Close)
	c, err := client.New(client.Options{Addresses: []string{server.URL}, Token: client.NoToken})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func TestDownloadResumesAndVerifies(t *testing.T) {
	for served, want := range map[string]error{"some data": nil, "same data": messages.Unavailable} {
		r, err := flakyBlobs(t, served).Open(t.Context(), blobHandleOf("some data"))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(r); string(got) != served || !errors.Is(err, want) {
			t.Errorf("got %q, %v; want %q, %v", got, err, served, want)
		}
		r.Close()
	}
}

func TestUploadIsRetriedOnlyWithAllItsData(t *testing.T) {
	if got, err := flakyBlobs(t, "[{").Upload(t.Context(), strings.NewReader("data")); err != nil || got != blobHandleOf("data") {
		t.Errorf("from a seeker: %v, %v", got, err)
	}
	if _, err := flakyBlobs(t, "[{").Upload(t.Context(), iotest.HalfReader(strings.NewReader("data"))); !errors.Is(err, messages.Unavailable) {
		t.Errorf("from a stream: %v", err)
	}
	if _, err := flakyBlobs(t, "[{").Upload(t.Context(), iotest.ErrReader(io.ErrNoProgress)); !errors.Is(err, io.ErrNoProgress) {
		t.Errorf("from a failing reader: %v", err)
	}
}

func TestClosedDownloadDoesNotResume(t *testing.T) {
	r, err := flakyBlobs(t, "data").Open(t.Context(), blobHandleOf("data"))
	if err != nil {
		t.Fatal(err)
	}
	r.Close()
	if got, err := io.ReadAll(r); err == nil {
		t.Errorf("read %q after Close", got)
	}
}
