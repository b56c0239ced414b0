package builtin

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/elasticcode/flow/internal/worker"
)

func serveHTTP(t *testing.T, handler http.HandlerFunc) (url string) {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

func TestHTTPRequestsAndResponses(t *testing.T) {
	url := serveHTTP(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		switch r.URL.Path {
		case "/v1/json":
			w.Header().Set("Content-Type", "application/problem+json; charset=utf-8")
			fmt.Fprint(w, `{"n": 9223372036854775809}`)
		case "/v1/binary":
			fmt.Fprint(w, "\xff")
		case "/v1/huge":
			fmt.Fprint(w, strings.Repeat("x", maxContent+1))
		case "/v1/missing":
			http.Error(w, "no such order", http.StatusNotFound)
		case "/v1/busy":
			w.Header().Set("Retry-After", "7")
			w.WriteHeader(http.StatusTooManyRequests)
		case "/v1/broken":
			w.WriteHeader(http.StatusBadGateway)
		case "/v1/key":
			fmt.Fprint(w, r.Header.Get("Idempotency-Key"))
		default:
			fmt.Fprintln(w, r.Method, r.RequestURI, r.Header["Authorization"], r.Header["X-Team"], r.Header["Content-Type"], string(body))
		}
	})
	c := connect(t, settings{Source: "http", Variables: map[string]string{"URL": url + "/v1?key=fixed", "TOKEN": "t\n", "HEADERS": `{"x-team": "a"}`}})
	c.want("request", `{}`, `GET /v1?key=fixed [Bearer t] [a] [] \n`)
	c.want("request", `{"method": "post", "path": "/a b/é?x=1", "query": {"key": "mine", "n": [1, "&"], "no": null}, "body": {"a": 1}}`,
		`POST /v1/a%20b/%C3%A9?key=fixed&n=1&n=%26&x=1 [Bearer t] [a] [application/json] {\"a\": 1}`)
	c.want("request", `{"method": "PUT", "path": "users:find/a%2Fb", "headers": {"content-type": "text/csv"}, "body": "a,b"}`, `PUT /v1/users:find/a%2Fb?key=fixed [Bearer t] [a] [text/csv] a,b`)
	c.want("request", `{"path": "`+url+`/v1/json"}`, `"body":{"n":9223372036854775809}`)
	c.want("request", `{"path": "binary"}`, `"body":"/w==","encoding":"base64"`)
	c.want("request", `{"path": "huge"}`, "TooLarge")
	c.want("request", `{"path": "missing"}`, "HTTPClientError: the server responded with 404 Not Found: no such order")
	c.want("request", `{"path": "busy"}`, "retry 7000 HTTPServerError")
	c.want("request", `{"path": "broken"}`, "retry 0 HTTPServerError")
	c.want("request", `{"method": "TRACE"}`, "InvalidArgument")
	c.want("request", `{"headers": {"X-A": "a\r\nHost: b"}}`, "InvalidArgument")
	c.send(worker.Work{Function: "request"}, `{"path": "key"}`)
	if got := c.outcome(); !strings.Contains(got, `"body":"`+c.last.String()+`"`) {
		t.Errorf("the idempotency key is not the call's ID %s: %s", c.last, got)
	}
}

func TestHTTPRequestsStayBelowTheBaseURL(t *testing.T) {
	var escaped atomic.Int32
	other := serveHTTP(t, func(http.ResponseWriter, *http.Request) { escaped.Add(1) })
	url := serveHTTP(t, func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.URL.Path, "/v1/") {
			escaped.Add(1)
		}
		if r.URL.Path == "/v1/redirect" {
			w.Header().Set("Location", r.URL.Query().Get("to"))
			w.WriteHeader(http.StatusFound)
		}
		fmt.Fprint(w, r.URL.Path)
	})
	c := connect(t, settings{Source: "http", Variables: map[string]string{"URL": url + "/v1/", "TOKEN": "t", "HEADERS": `{"X-Team": "a", "api_key": "b"}`}})
	otherHost := strings.TrimPrefix(other, "http://")
	for _, path := range []string{"..", "../admin", "a/../../admin", "%2e%2e/admin", ".%2E%2fadmin", "%252e%252e/admin", `..\admin`, "..;x/admin", "..%00/admin", "%25252525252e",
		other + "/v1/a", url + "/v1admin", url + "/admin", url + "/v1%2fa", url + "/v1/../admin", url + "@" + otherHost + "/v1/a", strings.Replace(url, "http", "https", 1) + "/v1/a"} {
		c.want("request", fmt.Sprintf(`{"path": %q}`, path), "Forbidden")
	}
	for _, to := range []string{other + "/v1/a", "//" + otherHost + "/v1/a", "/admin", "../admin", "/v1/%2e%2e/admin"} {
		c.want("request", fmt.Sprintf(`{"path": "redirect", "query": {"to": %q}}`, to), "Forbidden: the server redirected")
	}
	for _, name := range []string{"host", "Authorization", "X-Original-URL", "x_rewrite_url", "X_Team", "Api-Key", "Connection"} {
		c.want("request", fmt.Sprintf(`{"path": "a", "headers": {%q: "/admin"}}`, name), "Forbidden")
	}
	c.want("request", `{"path": "redirect", "query": {"to": "moved"}}`, `"body":"/v1/moved"`)
	c.want("request", `{"path": "//`+otherHost+`/a..b"}`, `"body":"/v1//`+otherHost+`/a..b"`)
	c.want("request", `{"path": "@`+otherHost+`"}`, `"body":"/v1/@`)
	if n := escaped.Load(); n > 0 {
		t.Errorf("%d requests left the base URL", n)
	}
}

func TestHTTPErrorsHideTheSettings(t *testing.T) {
	url := serveHTTP(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/moved") {
			w.Header().Set("Location", "/%zz"+r.RequestURI)
			w.WriteHeader(http.StatusFound)
			return
		}
		http.Error(w, fmt.Sprint(r.URL.Query().Get("pad"), "cannot get ", r.URL.Path, " with ", r.URL.Query().Get("key"), " and ", r.Header.Get("X-Key")), http.StatusNotFound)
	})
	c := connect(t, settings{Source: "http", Variables: map[string]string{"URL": url + "/hooks/hunter2?key=hunter2%2Bquery", "HEADERS": `{"X-Key": "hunter2-header"}`}})
	c.want("request", `{"path": "a"}`, "404 Not Found: cannot get /***/a with *** and ***")
	c.want("request", `{"path": "a", "query": {"pad": "`+strings.Repeat("x", 480)+`"}}`, "xcannot get /***/a") // the message ends within the secret
	c.want("request", `{"path": "moved"}`, `"/%zz/***/moved?key=***"`)
}

func TestRestrictedConnectionsCannotReachLoopback(t *testing.T) {
	server := httptest.NewUnstartedServer(nil)
	var connections atomic.Int32
	server.Config.ConnState = func(net.Conn, http.ConnState) { connections.Add(1) }
	server.Start()
	defer server.Close()
	host, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	for _, c := range []struct {
		source, function, named string
		variables               map[string]string
	}{
		{"http", "request", `{}`, map[string]string{"URL": server.URL}},
		{"sql", "query", `{"sql": "select 1"}`, map[string]string{"DSN": "postgres://a:b@" + host + ":" + port + "/c"}},
		{"mail", "send", `{"to": "a@example.com", "subject": "", "body": ""}`, map[string]string{"HOST": host, "PORT": port, "FROM": "b@example.com"}},
		{"mail", "send", `{"to": "a@example.com", "subject": "", "body": ""}`, map[string]string{"HOST": host, "PORT": port, "FROM": "b@example.com", "TLS": "implicit"}},
		{"s3", "list", `{}`, map[string]string{"ENDPOINT": server.URL, "BUCKET": "b", "ACCESS_KEY_ID": "a", "SECRET_ACCESS_KEY": "s"}},
		{"http", "request", `{}`, map[string]string{"URL": server.URL, "TOKEN_URL": server.URL + "/token", "CLIENT_ID": "id", "CLIENT_SECRET": "s"}},
		{"kafka", "publish", `{"value": 1, "topic": "t"}`, map[string]string{"URL": "kafka://" + host + ":" + port}},
		{"rabbitmq", "publish", `{"value": 1, "topic": "t"}`, map[string]string{"URL": "amqp://" + host + ":" + port}},
		{"sqs", "publish", `{"value": 1, "topic": "t"}`, map[string]string{"ENDPOINT": server.URL, "ACCESS_KEY_ID": "id", "SECRET_ACCESS_KEY": "s"}},
	} {
		restricted := connect(t, settings{Source: c.source, Variables: c.variables, Restricted: true})
		want := "Forbidden: cannot connect to " + host
		if c.variables["TOKEN_URL"] != "" {
			want = "Forbidden: cannot get an OAuth 2 token: cannot connect to " + host
		}
		restricted.want(c.function, c.named, want)
		restricted.want("check", `{}`, "allowed only if an admin created the connection")
	}
	if n := connections.Load(); n > 0 {
		t.Errorf("the server got %d connections", n)
	}
}

func TestHTTPWritesAreSentOnce(t *testing.T) {
	var received atomic.Int32
	url := serveHTTP(t, func(_ http.ResponseWriter, r *http.Request) {
		if io.Copy(io.Discard, r.Body); r.URL.Path == "/lost" {
			received.Add(1)
			panic(http.ErrAbortHandler)
		}
	})
	c := connect(t, settings{Source: "http", Variables: map[string]string{"URL": url}})
	for _, method := range []string{"POST", "PUT", "PATCH", "DELETE"} {
		for _, body := range []string{"null", "{}"} {
			c.want("request", `{}`, `"status":200`) // these two may leave a connection open
			c.want("request", `{"method": "POST"}`, `"status":200`)
			c.want("request", fmt.Sprintf(`{"method": %q, "path": "lost", "body": %s}`, method, body), "retry 0 ConnectionError")
			if n := received.Swap(0); n != 1 {
				t.Errorf("%s with the body %s arrived %d times", method, body, n)
			}
		}
	}
}

func TestHTTPRedirectsKeepWritesAndCookies(t *testing.T) {
	url := serveHTTP(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		var status int
		if _, err := fmt.Sscanf(r.URL.Path, "/%d", &status); err == nil {
			w.Header().Set("Set-Cookie", "session=new")
			w.Header().Set("Location", r.URL.Query().Get("to"))
			w.WriteHeader(status)
			return
		}
		fmt.Fprintf(w, "%s (%s) %s [%s]", r.Method, body, r.Header["Content-Type"], r.Header.Get("Cookie"))
	})
	c := connect(t, settings{Source: "http", Variables: map[string]string{"URL": url}})
	for _, method := range []string{"POST", "PUT", "PATCH", "DELETE"} {
		for _, status := range []int{301, 302, 303, 307, 308} {
			want := method + " (1) [application/json] [session=new]"
			if status == 303 || status == 302 && method == "POST" {
				want = "GET () [] [session=new]"
			}
			c.want("request", fmt.Sprintf(`{"method": %q, "path": "%d?to=end", "body": 1}`, method, status), want)
		}
	}
	c.want("request", `{"path": "302?to=end", "headers": {"Cookie": "session=old; a=1"}}`, "[a=1; session=new]")
	c.want("request", `{"path": "end"}`, "GET () [] []")
	c.want("request", `{"path": "302"}`, `"status":302`)
	c.want("request", `{"path": "302?to=`+strings.Repeat("302?to=", maxRedirects-1)+`end"}`, `"status":200`)
	c.want("request", `{"path": "302?to=`+strings.Repeat("302?to=", maxRedirects)+`end"}`, "more than 10 times")
}

func TestHTTPFormsAndNulls(t *testing.T) {
	url := serveHTTP(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		fmt.Fprintf(w, "%s (%s) %s %s", r.RequestURI, body, r.Header["X-Tenant"], r.Header["Idempotency-Key"])
	})
	c := connect(t, settings{Source: "http", Variables: map[string]string{"URL": url}})
	const form = `{"method": "POST", "headers": {"content-type": "application/x-www-form-urlencoded; charset=utf-8"}, "body": `
	c.want("request", form+`{"scope": "a b&c", "n": [1, null, true], "no": null}}`, "(n=1&n=true&scope=a+b%26c)")
	c.want("request", form+`"a=b+c"}`, "(a=b+c)")
	c.want("request", form+`{"a": {"b": 1}}}`, `InvalidArgument: the form field "a"`)
	c.want("request", form+`[1]}`, "InvalidArgument")
	c.want("request", `{"headers": {"Content-Type": "multipart/form-data"}, "body": {}}`, "InvalidArgument")
	c.want("request", `{"headers": {"X-Tenant": null, "Idempotency-Key": null}, "query": {"a": [null, 1]}}`, "/?a=1 () [] []")
	c = connect(t, settings{Source: "http", Variables: map[string]string{"URL": url, "HEADERS": `{"Content-Type": "application/x-www-form-urlencoded"}`}})
	c.want("request", `{"method": "POST", "body": {"a": 1}}`, "(a=1)")
	c.want("request", `{"headers": {"Content-Type": null}}`, "Forbidden")
}

func TestHTTPPathsKeepTheirValues(t *testing.T) {
	url := serveHTTP(t, func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.RequestURI) })
	c := connect(t, settings{Source: "http", Variables: map[string]string{"URL": url}})
	for path, want := range map[string]string{
		"/orders/7#x/note":      "/orders/7%23x/note",
		"/a%2Fb c/é":            "/a%2Fb%20c/%C3%A9",
		"/find?tag=#1":          "/find?tag=%231",
		url + "/a%2Fb c#anchor": "/a%2Fb%20c",
	} {
		c.want("request", fmt.Sprintf(`{"path": %q}`, path), `"body":"`+want+`"`)
	}
}
