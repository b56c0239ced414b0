package api_test

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"runtime"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// statusWithHost sends one request on a new connection, with only the headers that a Connect
// client must send plus extra. It returns the HTTP status.
func statusWithHost(s *apitest.Server, method, path, host, extra string, body []byte) int {
	s.T.Helper()
	conn, err := net.Dial("tcp", strings.TrimPrefix(s.URL, "http://"))
	if err != nil {
		s.T.Fatal(err)
	}
	defer conn.Close()
	if _, err := fmt.Fprintf(conn, "%s %s HTTP/1.1\r\nHost: %s\r\nConnect-Protocol-Version: 1\r\nContent-Type: application/proto\r\n%sContent-Length: %d\r\n\r\n%s",
		method, path, host, extra, len(body), body); err != nil {
		s.T.Fatal(err)
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		s.T.Fatal(err)
	}
	defer response.Body.Close()
	return response.StatusCode
}

// A local user needs no token, but a request under a host name came through something else.
func TestLocalTrustRequiresALocalHostHeader(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("SKIPPED: only Linux reports the user of a connection")
	}
	s := begin(t, true, nil, func(c *api.Config) { c.Access.Founder = "admin" })
	body, err := proto.Marshal(&messages.RunRequest{Socket: "sample.fails"})
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{messagesconnect.TasksRunProcedure, messagesconnect.TasksSubmitProcedure} {
		for host, want := range map[string]int{"127.0.0.1:7460": http.StatusOK, "localhost": http.StatusOK, "flow.example": http.StatusUnauthorized} {
			if got := statusWithHost(s.Server, http.MethodPost, path, host, "", body); got != want {
				t.Errorf("%s with Host %s: status %d, want %d", path, host, got, want)
			}
		}
	}
}

func TestBrowserRequestsWithAForeignHostAreRejectedOnEveryPath(t *testing.T) {
	s := apitest.Serve(t, func(c *api.Config) { c.UI = page(t) })
	paths := []string{"/", "/healthz", "/readyz", "/metrics", "/ui/", "/sample/add_two"}
	services := messages.File_messages_api_proto.Services()
	for i := range services.Len() {
		methods := services.Get(i).Methods()
		for j := range methods.Len() {
			paths = append(paths, fmt.Sprintf("/%s/%s", services.Get(i).FullName(), methods.Get(j).Name()))
		}
	}
	for _, path := range paths {
		for method, extra := range map[string]string{http.MethodGet: "", http.MethodPost: "Origin: http://other.example\r\n"} {
			if got := statusWithHost(s, method, path, "other.example", extra, nil); got != http.StatusForbidden {
				t.Errorf("%s %s: status %d, want 403", method, path, got)
			}
		}
	}
}
