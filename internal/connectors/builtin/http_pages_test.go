package builtin

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// serveJSON serves the JSON that a function returns.
func serveJSON(t *testing.T, respond func(http.ResponseWriter, *http.Request) string) (url string) {
	return serveHTTP(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, respond(w, r))
	})
}

func pageNumber(r *http.Request) int {
	n, _ := strconv.Atoi(r.URL.Query().Get("page"))
	return max(n, 1)
}

func TestNextLinkIsFound(t *testing.T) {
	for want, values := range map[string][]string{
		"/a?ids=1,2;x": {`</z>; rel="last", </a?ids=1,2;x>; rel="next"`},
		"b":            {`<z>; rel=prev`, `<b>;REL=Next`},
		"c":            {`<z>; title="a, <y>; rel=next"; rel=prev,<c>; type="text/html"; rel="prefetch next"`},
		"":             {`<z>; rel="next-archive"; title=next`, "junk"},
	} {
		if got := nextLink(http.Header{"Link": values}); got != want {
			t.Errorf("%q: got %q, want %q", values, got, want)
		}
	}
}

func TestPagesFollowTheLinkHeader(t *testing.T) {
	var requests atomic.Int32
	url := serveJSON(t, func(w http.ResponseWriter, r *http.Request) string {
		requests.Add(1)
		n := pageNumber(r)
		if n < 3 || r.URL.Path == "/v1/endless" {
			w.Header().Set("Link", fmt.Sprintf(`<?page=%d>; rel="next"`, n+1))
		}
		switch {
		case r.URL.Query().Get("key") != "k" || r.Header.Get("Authorization") != "Bearer t" || r.URL.Path == "/v1/gone" && n == 2:
			w.WriteHeader(http.StatusNotFound)
		case r.URL.Path == "/v1/wrapped":
			return fmt.Sprintf(`{"data": %s}`, []string{`[9223372036854775809]`, "null", `[0.12345678901234567890]`}[n-1])
		case r.URL.Path == "/v1/large":
			return `["` + strings.Repeat("x", maxContent/2) + `"]`
		}
		return fmt.Sprintf("[%d, %d]", 2*n-1, 2*n)
	})
	c := connect(t, settings{Source: "http", Variables: map[string]string{"URL": url + "/v1?key=k", "TOKEN": "t"}})
	c.want("request", `{"path": "a", "paginate": "link", "max_pages": 3}`, `"body":[1,2,3,4,5,6],"pages":3}`)
	c.want("request", `{"path": "wrapped", "paginate": "link", "items": "page.body.data"}`, `"body":[9223372036854775809,0.12345678901234567890]`)
	c.want("request", `{"path": "wrapped", "paginate": "link"}`, "InvalidArgument: page 1: the items are not a list")
	c.want("request", `{"path": "gone", "paginate": "link"}`, "HTTPClientError: page 2: the server responded with 404")
	c.want("request", `{"path": "gone", "paginate": "link", "accept_status": [404]}`, `"body":[1,2],"pages":2}`)
	c.want("request", `{"path": "large", "paginate": "link"}`, "TooLarge: page 2: the items of all pages are too large")
	requests.Store(0)
	c.want("request", `{"path": "endless", "paginate": "link"}`, "TooLarge: the response has too many pages (limit 100); raise max_pages")
	for named, want := range map[string]string{
		`{"paginate": "all"}`:                         "paginate must be none, link or cursor",
		`{"cursor": "page.body.next"}`:                "need the argument paginate",
		`{"paginate": "cursor"}`:                      "needs the argument cursor",
		`{"paginate": "link", "max_pages": 10001}`:    "between 1 and 10000",
		`{"paginate": "link", "items": "body.data"}`:  `items, column 1: unknown name "body"; the only variable is page`,
		`{"paginate": "cursor", "cursor": "input.a"}`: `cursor, column 1: unknown name "input"`,
	} {
		c.want("request", named, want)
	}
	if n := requests.Load(); n != 100 {
		t.Errorf("the server got %d requests, want 100", n)
	}
}

func TestPagesFollowACursor(t *testing.T) {
	url := serveJSON(t, func(_ http.ResponseWriter, r *http.Request) string {
		body, _ := io.ReadAll(r.Body)
		seen, _ := json.Marshal(strings.TrimSpace(fmt.Sprintf("%s %s %s", r.URL.RawQuery, strings.ReplaceAll(string(body), `"`, ""), r.Header.Get("Idempotency-Key"))))
		if strings.Contains(string(seen), "after") {
			return fmt.Sprintf(`{"data": [%s]}`, seen)
		}
		return fmt.Sprintf(`{"data": [%s], "next": "a+b=", "url": "/list?z=(a;b)&after=1 2"}`, seen)
	})
	c := connect(t, settings{Source: "http", Variables: map[string]string{"URL": url}})
	const pages = `{"paginate": "cursor", "items": "page.body.data", "headers": {"Idempotency-Key": "k"}, `
	c.want("request", pages+`"query": {"n": 5}, "cursor": "page.body.?next", "cursor_param": "after"}`, `["n=5  k","after=a%2Bb%3D&n=5  k-2"]`)
	c.want("request", pages+`"query": {"n": 5}, "cursor": "page.body.?url"}`, `["n=5  k","z=(a;b)&after=1%202  k-2"]`)
	c.want("request", `{"paginate": "cursor", "items": "[]", "cursor": "page.number < 2 ? page.number + 1 : 0", "cursor_param": "n"}`, "page 3: the cursor or link repeats")
	c.want("request", pages+`"query": {"n": 1}, "cursor": "page.number < 2 ? dyn(page.number + 1) : null", "cursor_param": "n"}`, `["n=1  k","n=2  k-2"]`)
	c.want("request", pages+`"method": "POST", "body": {"q": 1}, "cursor": "page.body.?next", "cursor_in": "body", "cursor_param": "variables.after"}`, `"{q:1,variables:{after:a+b=}} k-2"]`)
	c.want("request", pages+`"cursor": "page.body.next", "cursor_param": "after"}`, "expression: page 2: cursor, column 10: no such key: next; if the last page lacks a field")
	c.want("request", pages+`"cursor": "page.number < 150 / 100 ? dyn(2) : null", "cursor_param": "n"}`, "has a remainder")
	c.want("request", pages+`"query": {"n": 1}, "cursor": "page.number < 200 / 100 ? dyn(2) : null", "cursor_param": "n"}`, `["n=1  k","n=2  k-2"]`)
	c.want("request", pages+`"cursor": "page.number"}`, "the cursor is not a URL; set cursor_param")
}

func TestCredentialsNeverFollowALinkElsewhere(t *testing.T) {
	var escaped atomic.Int32
	other := serveHTTP(t, func(http.ResponseWriter, *http.Request) { escaped.Add(1) })
	url := serveJSON(t, func(w http.ResponseWriter, r *http.Request) string {
		if r.URL.Path != "/v1/list" {
			escaped.Add(1)
		}
		w.Header().Set("Link", "<"+r.URL.Query().Get("to")+">; rel=next")
		w.Header().Set("Next", r.URL.Query().Get("to"))
		return "[]"
	})
	c := connect(t, settings{Source: "http", Variables: map[string]string{"URL": url + "/v1", "TOKEN": "t"}})
	for _, to := range []string{other + "/v1/list", strings.TrimPrefix(other, "http:") + "/v1/list", "/admin", "../admin", "%2e%2e/admin"} {
		for _, how := range []string{`"link"`, `"cursor", "cursor": "page.headers.next"`} {
			c.want("request", fmt.Sprintf(`{"path": "list", "query": {"to": %q}, "paginate": %s}`, to, how), "Forbidden: page 1: the link to the next page leads outside")
		}
	}
	if n := escaped.Load(); n > 0 {
		t.Errorf("%d requests left the base URL", n)
	}
}

// recordedSleeps is a generator that does not wait.
type recordedSleeps struct {
	generator
	all []time.Duration
}

func (r *recordedSleeps) sleep(d time.Duration) error {
	r.all = append(r.all, d)
	return nil
}

func TestALaterPageWaitsForTheRateLimit(t *testing.T) {
	for _, c := range []struct {
		refusals int32
		after    string
		sleeps   []time.Duration
		fails    bool
	}{
		{1, "7", []time.Duration{7 * time.Second}, false},
		{1, "61", nil, true},
		{6, "", []time.Duration{time.Second, 2 * time.Second, 4 * time.Second, 8 * time.Second, 16 * time.Second}, true},
	} {
		var refused atomic.Int32
		url := serveJSON(t, func(w http.ResponseWriter, r *http.Request) string {
			if pageNumber(r) == 1 {
				w.Header().Set("Link", "<?page=2>; rel=next")
			} else if refused.Add(1) <= c.refusals {
				w.Header().Set("Retry-After", c.after)
				w.WriteHeader(http.StatusTooManyRequests)
			}
			return "[1]"
		})
		h, err := newService(settings{Variables: map[string]string{"URL": url}})
		if err != nil {
			t.Fatal(err)
		}
		sleeps := new(recordedSleeps)
		_, err = h.request(t.Context(), &call{function: "request", named: map[string]json.RawMessage{"paginate": []byte(`"link"`)}, generator: sleeps})
		if !slices.Equal(sleeps.all, c.sleeps) || (err != nil) != c.fails || c.fails && !failureOf(err).retry {
			t.Errorf("%v: slept %v, and got %v", c, sleeps.all, err)
		}
	}
}

func TestPagesWithAHundredThousandItems(t *testing.T) {
	url := serveJSON(t, func(w http.ResponseWriter, r *http.Request) string {
		if n := pageNumber(r); n < 100 {
			w.Header().Set("Link", fmt.Sprintf("<?page=%d>; rel=next", n+1))
		}
		return "[" + strings.Repeat(`{"id":1},`, 999) + `{"id":1}]`
	})
	want := `"body":[` + strings.Repeat(`{"id":1},`, 99_999) + `{"id":1}],"pages":100}`
	connect(t, settings{Source: "http", Variables: map[string]string{"URL": url}}).want("request", `{"paginate": "link"}`, want)
}

func TestScrollCursorWithARateLimitAndSemicolons(t *testing.T) {
	var requests atomic.Int32
	url := serveJSON(t, func(w http.ResponseWriter, r *http.Request) string {
		n := requests.Add(1)
		if n == 2 {
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusForbidden)
		}
		return fmt.Sprintf(`["%d %s %s"]`, n, r.FormValue("key"), r.FormValue("expand"))
	})
	h, err := newService(settings{Variables: map[string]string{"URL": url + "?key=a;b"}})
	if err != nil {
		t.Fatal(err)
	}
	result, err := h.request(t.Context(), &call{function: "request", generator: new(recordedSleeps), named: map[string]json.RawMessage{
		"path": []byte(`"/?expand=c;d"`), "paginate": []byte(`"cursor"`), "cursor": []byte(`"page.number < 3 ? 'same' : ''"`), "cursor_param": []byte(`"scroll"`)}})
	if got, _ := json.Marshal(result); !strings.Contains(string(got), `["1 a;b c;d","3 a;b c;d","4 a;b c;d"]`) {
		t.Errorf("got %s, %v", got, err)
	}
}
