//go:build e2e

package features

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/elasticcode/flow/sim/chaos"
)

// ordersAPI serves two pages and limits the rate once between them. It also echoes an uploaded file.
func ordersAPI(t *testing.T) (url string) {
	var limited atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch _, secret, _ := r.BasicAuth(); {
		case r.URL.Path == "/token" && secret == "right-secret":
			fmt.Fprint(w, `{"access_token": "granted", "expires_in": 3600}`)
		case r.Header.Get("Authorization") != "Bearer granted":
			http.Error(w, "unknown secret "+secret, http.StatusUnauthorized)
		case r.URL.Path == "/v1/upload":
			if file, header, err := r.FormFile("file"); err == nil {
				content, _ := io.ReadAll(file)
				fmt.Fprintf(w, "%q", header.Filename+": "+string(content))
			}
		case r.URL.Query().Get("after") == "":
			fmt.Fprint(w, `{"data": [{"id": 1, "total": 5}, {"id": 2, "total": 50}], "next": "2"}`)
		case !limited.Swap(true):
			w.WriteHeader(http.StatusTooManyRequests)
		default:
			fmt.Fprint(w, `{"data": [{"id": 3, "total": 70}]}`)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestAnOAuthConnectionIsCheckedAndUsed(t *testing.T) {
	t.Parallel()
	l, url := &sourceLab{t: t}, ordersAPI(t)
	l.w, _ = chaos.StartNetwork(t, 1)
	l.secret("add", "shop", "wrong-secret")
	l.cli("spawn", "-g", "builtin:http", "-n", "shop", "--env", "URL="+url+"/v1", "--env", "TOKEN_URL="+url+"/token", "--env", "CLIENT_ID=flow", "--secrets", "CLIENT_SECRET=shop")
	if out := chaos.TryCLI(t, l.w, l.address(), "", "check", "shop"); out.Code != 11 || !strings.Contains(out.Stdout, "401 Unauthorized: unknown secret ***") {
		t.Errorf("with a wrong secret: got %+v", out)
	}
	l.secret("update", "shop", "right-secret")
	l.until("the check to pass", func() bool { return chaos.TryCLI(t, l.w, l.address(), "", "check", "shop").Code == 0 })

	workflow := l.file(`pipeline:
  - run: shop.request
    named: {path: orders, paginate: cursor, items: page.body.data, cursor: "page.body.?next", cursor_param: after}
  - value: prev.body
  - filter: item.total > 10
  - run: shop.request
    named: {method: POST, path: upload, body_format: multipart}
    with: {body: '{"file": {"filename": "large.csv", "content": csv.encode(prev)}}'}
  - value: prev.body`)
	if got := l.cli("workflow", "run", workflow, "-o", "table"); !strings.Contains(strings.ReplaceAll(got, "\r", ""), "large.csv: id,total\n2,50\n3,70") {
		t.Errorf("the workflow returned %q", got)
	}
	handle := strings.TrimSpace(l.cli("blob", "put", l.file("stored bytes")))
	if got := l.cli("run", "shop.request", "method=POST", "path=upload", "body_format=multipart", `body={"file": `+handle+`}`); !strings.Contains(got, ": stored bytes") {
		t.Errorf("the upload of a blob returned %s", got)
	}

	l.cli("delete", "socket", "shop.check", "--force")
	l.refused("flowcli spawn -n shop", "check", "shop")
	l.cli("spawn", "-n", "shop")
	l.cli("check", "shop")
	l.cli("proc", "stop", "shop")
	l.refused("the connection is stopped", "check", "shop")
}
