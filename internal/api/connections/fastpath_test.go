package connections_test

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/messages"
)

// alone is a connection that sends what the Go client does.
type alone struct {
	*apitest.Server
	net.Conn
	answers *bufio.Reader
}

func oneByOne(s *apitest.Server) *alone {
	s.T.Helper()
	conn, err := net.Dial("tcp", s.URL[len("http://"):])
	if err != nil {
		s.T.Fatal(err)
	}
	s.T.Cleanup(func() { conn.Close() })
	return &alone{s, conn, bufio.NewReader(conn)}
}

func (a *alone) send(m *messages.RunRequest, more string) {
	a.T.Helper()
	body, err := proto.Marshal(m)
	if err != nil {
		a.T.Fatal(err)
	}
	if _, err := fmt.Fprintf(a, "POST /flow.v1.Tasks/Run HTTP/1.1\r\nHost: node\r\nConnect-Protocol-Version: 1\r\nContent-Type: application/proto\r\n%sContent-Length: %d\r\n\r\n%s", more, len(body), body); err != nil {
		a.T.Fatal(err)
	}
}

func (a *alone) receive() (*http.Response, []byte) {
	a.T.Helper()
	response, err := http.ReadResponse(a.answers, nil)
	if err != nil {
		a.T.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		a.T.Fatal(err)
	}
	return response, body
}

// TestSingleCallsAreAnsweredAsConnectDoes: a header that only net/http knows leads the second
// of each pair there.
func TestSingleCallsAreAnsweredAsConnectDoes(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(1)
	for name, m := range map[string]*messages.RunRequest{
		"a large call":              {Socket: "sample.do_something", Data: apitest.Data(apitest.LargeJSON(1 << 20))},
		"a call that ends well":     {Socket: "sample.add_two", Data: apitest.Data("[1, 2]")},
		"a socket that there isn't": {Socket: "sample.ad"},
		"wrong arguments":           {Socket: "sample.add_two", Data: apitest.Data("[1, 2, 3]")},
		"what is not JSON":          {Socket: "sample.add_two", Data: apitest.Data("[1")},
		"a wrong time-out":          {Socket: "sample.add_two", Timeout: -1},
	} {
		t.Run(name, func(t *testing.T) {
			conn := oneByOne(s)
			conn.send(m, "")
			straight, got := conn.receive()
			conn.send(m, "Accept: */*\r\n")
			connect, want := conn.receive()
			if straight.StatusCode != connect.StatusCode || straight.Header.Get("Content-Type") != connect.Header.Get("Content-Type") || straight.Header.Get("Date") == "" {
				t.Errorf("%d %v, want %d %v", straight.StatusCode, straight.Header, connect.StatusCode, connect.Header)
			}
			if straight.StatusCode == http.StatusOK {
				got, want = told(t, got), told(t, want)
			}
			if !bytes.Equal(got, want) {
				t.Errorf("%q, want %q", got, want)
			}
		})
	}
}

// told is what an answer says of a call that every such call has.
func told(t *testing.T, b []byte) []byte {
	t.Helper()
	info := new(messages.CallInfo)
	if err := proto.Unmarshal(b, info); err != nil {
		t.Fatal(err)
	}
	return fmt.Append(nil, info.Name, info.State, info.Owner, info.GetResult(), len(info.Events), info.Position != nil)
}

// TestEachRequestSaysWhoSendsIt: a program between may send for several on one connection.
func TestEachRequestSaysWhoSendsIt(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(1)
	conn := oneByOne(s)
	for _, by := range []struct{ line, owner string }{{"Flow-User: ann\r\n", "ann"}, {"", "anonymous"}, {"Flow-User: bob\r\n", "bob"}} {
		conn.send(&messages.RunRequest{Socket: "sample.add_two", Data: apitest.Data("[1, 2]")}, by.line)
		_, body := conn.receive()
		info := new(messages.CallInfo)
		if err := proto.Unmarshal(body, info); err != nil || info.Owner != by.owner {
			t.Errorf("%q makes a call of %q, %v", by.line, info.Owner, err)
		}
	}
}

func TestNodeThatStopsAnswersSingleCalls(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(1)
	defer s.LetGo()
	idle, waits := oneByOne(s), oneByOne(s)
	idle.send(&messages.RunRequest{Socket: "sample.add_two", Data: apitest.Data("[1, 2]")}, "")
	idle.receive()
	waits.send(&messages.RunRequest{Socket: "sample.hold"}, "")
	s.Eventually("a call waits", func() bool { return len(s.Waiting) == 1 })
	s.Stop()
	if response, body := waits.receive(); response.StatusCode != http.StatusServiceUnavailable || !bytes.Contains(body, []byte("stopping")) {
		t.Errorf("%d %s", response.StatusCode, body)
	}
	for _, conn := range []*alone{idle, waits} {
		if b, err := conn.answers.ReadByte(); err != io.EOF {
			t.Errorf("a connection is not closed, but has %q, %v", b, err)
		}
	}
	if err := <-s.Stopped; err != nil {
		t.Errorf("it did not stop in time: %v", err)
	}
}

// TestLongValuesGoStraight: the memory for an answer grows with it.
func TestLongValuesGoStraight(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(1)
	conn := oneByOne(s)
	long := fmt.Sprintf("[%q, \"\"]", bytes.Repeat([]byte("x"), 12<<10))
	for range 2 {
		conn.send(&messages.RunRequest{Socket: "sample.add_two", Data: &long}, "")
		response, body := conn.receive()
		info := new(messages.CallInfo)
		if err := proto.Unmarshal(body, info); err != nil || response.StatusCode != http.StatusOK || len(info.GetResult()) < 12<<10 {
			t.Errorf("%d, %v, a result of %d bytes", response.StatusCode, err, len(info.GetResult()))
		}
	}
}
