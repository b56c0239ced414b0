package connections

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
)

// asked is a request as the Go client writes it, with more lines in its header.
func asked(t testing.TB, lines ...string) []byte {
	t.Helper()
	value := "[1]"
	body, err := proto.Marshal(&messages.RunRequest{Socket: "sample.add", Data: &value})
	if err != nil {
		t.Fatal(err)
	}
	head := append([]string{"Host: 127.0.0.1:7460", "Connect-Protocol-Version: 1", "Content-Type: application/proto", "Flow-User: ann"}, lines...)
	return fmt.Appendf(nil, "%s%s\r\nContent-Length: %d\r\n\r\n%s", runLine, strings.Join(head, "\r\n"), len(body), body)
}

func TestRequestOfOneCallIsRead(t *testing.T) {
	b := asked(t, "Authorization: Bearer flow_id_secret", "Connect-Timeout-Ms: 1500")
	for n := range len(b) {
		if _, f := new(singleCall).read(b[:n]); n > 0 && f != formPart {
			t.Fatalf("%q is %v, and not the beginning of a request", b[:n], f)
		}
	}
	r := new(singleCall)
	size, f := r.read(append(b, "more"...))
	if f != formWhole || size != len(b) || r.run.Socket != "sample.add" || r.run.GetData() != "[1]" || r.timeout.Milliseconds() != 1500 || r.header.Get(rpc.UserHeader) != "ann" || r.token != "flow_id_secret" {
		t.Errorf("%v, %d bytes of %d: %+v", f, size, len(b), r)
	}
}

func TestWhatIsNotWrittenByTheClientIsNotRead(t *testing.T) {
	b := string(asked(t))
	for name, change := range map[string][2]string{
		"another method":        {"POST", "GET"},
		"another path":          {"Tasks/Run", "Tasks/Submit"},
		"an older HTTP":         {"HTTP/1.1", "HTTP/1.0"},
		"JSON":                  {"application/proto", "application/json"},
		"an unknown field":      {"Flow-User: ann", "Expect: 100-continue"},
		"a page of a browser":   {"Flow-User: ann", "Origin: http://evil.example"},
		"another credential":    {"Flow-User: ann", "Authorization: Basic YTpi"},
		"no host":               {"Host: 127.0.0.1:7460\r\n", ""},
		"two hosts":             {"Flow-User: ann", "Host: other"},
		"two lengths":           {"Flow-User: ann", "Content-Length: 1"},
		"a signed length":       {"Content-Length: ", "Content-Length: +"},
		"a length with blanks":  {"Content-Length: ", "Content-Length:  "},
		"much content":          {"Content-Length: ", "Content-Length: 99999"},
		"chunks":                {"Flow-User: ann", "Transfer-Encoding: chunked"},
		"lines without return":  {"\r\n", "\n"},
		"a name in other case":  {"Content-Length", "content-length"},
		"a line that goes on":   {"Flow-User: ann", "Flow-User: ann\r\n b"},
		"what is no RunRequest": {"\r\n\r\n", "\r\n\r\n\xff"},
	} {
		t.Run(name, func(t *testing.T) {
			changed := strings.Replace(b, change[0], change[1], -1)
			if changed == b {
				t.Fatal("it is the same")
			}
			if _, f := new(singleCall).read([]byte(changed)); f != formOther {
				t.Errorf("%q is %v", changed, f)
			}
		})
	}
}

// FuzzSingle: what is read here, net/http would have read in the same way.
func FuzzSingle(f *testing.F) {
	f.Add(asked(f))
	f.Add(asked(f, "Connect-Timeout-Ms: 1500"))
	f.Add([]byte(strings.Replace(string(asked(f)), "ann", "\t a\x7f", 1)))
	f.Fuzz(func(t *testing.T, b []byte) {
		r := &singleCall{header: http.Header{rpc.UserHeader: {"bob"}}} // who sent the request before
		size, form := r.read(b)
		if form != formWhole {
			return
		}
		whole := bytes.NewReader(b)
		buffered := bufio.NewReader(whole)
		h, err := http.ReadRequest(buffered)
		if err != nil {
			t.Fatalf("net/http refuses %q: %v", b, err)
		}
		body, err := io.ReadAll(h.Body)
		var m messages.RunRequest
		if err != nil || proto.Unmarshal(body, &m) != nil || !proto.Equal(&m, &r.run) {
			t.Fatalf("net/http reads %q of %q: %v", body, b, err)
		}
		if end := len(b) - whole.Len() - buffered.Buffered(); end != size {
			t.Fatalf("net/http reads %d bytes of %q, and not %d", end, b, size)
		}
		if h.Header.Get(rpc.UserHeader) != r.header.Get(rpc.UserHeader) {
			t.Fatalf("net/http reads the user %q of %q, and not %q", h.Header.Get(rpc.UserHeader), b, r.header.Get(rpc.UserHeader))
		}
	})
}
