package api_test

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/api"
	"github.com/elasticcode/flow/api/rpc"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// formsOf gives the ways in which a method is asked. A short run leaves Connect out where a request is let through: it
// differs from JSON in its codec alone, and each change takes a new network.
func formsOf(method protoreflect.MethodDescriptor, want string) []string {
	switch {
	case method.IsStreamingServer() || method.IsStreamingClient():
		return []string{"gRPC"}
	case method.Name() == "Run":
		return []string{"JSON", "gRPC", "Connect", "single call", "stream"}
	case want == "yes" && testing.Short():
		return []string{"JSON", "gRPC"}
	}
	return []string{"JSON", "gRPC", "Connect"}
}

// askAs gives the status of a request in one of the binary forms.
func (s *guarded) askAs(form string, method protoreflect.MethodDescriptor, request, token string) string {
	s.T.Helper()
	switch form {
	case "gRPC":
		return "grpc " + s.grpc(method, request, token)
	case "stream":
		return s.inStream(request, token)
	}
	conn, err := net.Dial("tcp", strings.TrimPrefix(s.URL, "http://"))
	if err != nil {
		s.T.Fatal(err)
	}
	defer conn.Close()
	head := "Flow-User: admin\r\n"
	if token != "" {
		head += "Authorization: Bearer " + token + "\r\n"
	}
	if form == "Connect" {
		head += "Unknown-To-The-Fast-Path: 1\r\n"
	}
	body := s.encoded(method, request)
	fmt.Fprintf(conn, "POST /%s/%s HTTP/1.1\r\nHost: %s\r\nConnect-Protocol-Version: 1\r\nContent-Type: application/proto\r\n%sContent-Length: %d\r\n\r\n%s",
		method.Parent().FullName(), method.Name(), conn.RemoteAddr(), head, len(body), body)
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		s.T.Fatal(err)
	}
	return strconv.Itoa(response.StatusCode)
}

// inStream runs one call in a stream.
func (s *guarded) inStream(request, token string) string {
	m := &messages.RunRequest{}
	if err := protojson.Unmarshal([]byte(request), m); err != nil {
		s.T.Fatal(err)
	}
	stream := messagesconnect.NewTasksClient(s.client, s.URL, connect.WithGRPC()).Stream(s.T.Context())
	defer stream.CloseResponse()
	stream.RequestHeader().Set("Authorization", "Bearer "+token)
	stream.Send(&messages.StreamRequest{Tag: 1, Run: m}) // Receive tells what went wrong
	stream.CloseRequest()
	answer, err := stream.Receive()
	if err == nil && answer.Error != nil {
		err = rpc.ConnectError(messagesconnect.TasksRunProcedure, answer.Error)
	}
	if err == nil {
		return "grpc 0"
	}
	return fmt.Sprintf("grpc %d", connect.CodeOf(err))
}

// TestWhoMayReadWhichPath, and whom it tells about the node.
func TestWhoMayReadWhichPath(t *testing.T) {
	for _, closed := range []bool{true, false} {
		s := begin(t, closed, []string{"READ_NODE"}, func(c *api.Config) {
			c.Metrics, c.Version, c.Ready = prometheus.NewRegistry(), "flow_api", func() (bool, any) { return true, "flow_api" }
		})
		for _, row := range []struct{ path, closed, open string }{ // for nobody, wrong, none, taken, right, admin
			{"/", "yes yes yes yes all all", "all all all all all all"},
			{"/healthz", "yes yes yes yes all all", "all all all all all all"},
			{"/readyz", "yes yes yes yes all all", "all all all all all all"},
			{"/metrics", "who who no no all all", "all who all all all all"},
		} {
			var got []string
			for _, token := range []string{"", tokenOf("wrong"), tokenOf("none"), tokenOf("taken"), tokenOf("right"), tokenOf("admin")} {
				r, _ := http.NewRequest(http.MethodGet, s.URL+row.path, nil)
				r.Header.Set("Authorization", "Bearer "+token)
				response, err := s.client.Do(r)
				if err != nil {
					t.Fatal(err)
				}
				word := outcome(strconv.Itoa(response.StatusCode))
				if body, _ := io.ReadAll(response.Body); bytes.Contains(body, []byte("flow_api")) {
					word = "all"
				}
				got = append(got, word)
			}
			if want := map[bool]string{true: row.closed, false: row.open}[closed]; strings.Join(got, " ") != want {
				t.Errorf("%s, closed %v: %v, want %s", row.path, closed, got, want)
			}
		}
	}
}
