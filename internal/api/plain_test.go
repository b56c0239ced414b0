package api_test

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/api/apitest"
)

func TestWhatIsNoRequestIsAnsweredInWords(t *testing.T) {
	s := apitest.Serve(t)
	large := `{"socket":"x","data":"` + strings.Repeat("1", 130<<20) + `"}`
	const run = "/flow.v1.Tasks/Run"
	for _, c := range []struct {
		method, path, kind, body string
		status                   int
		says                     string
	}{
		{"POST", run, "application/json", `{"socket":"x","data":[3]}`, 400, `data must be a string that contains JSON; for example, write "data": "[3]"`},
		{"POST", run, "application/json", `{"socket":"x","dta":"3"}`, 400, `line 1, column 15: unknown field "dta"; did you mean "data"?`},
		{"POST", run, "application/json", `{"socket":3}`, 400, `line 1, column 11: invalid value for string field socket: 3; expected {"socket": "…", "data": "[1, 2]", "positional": ["…"], …}`},
		{"POST", run, "application/json", "{\n'socket':'x'}", 400, `the body is not JSON: invalid character '\'' looking for beginning of object key string (line 2, column 1); expected {"socket": "…"`},
		{"POST", run, "application/json", `{"socket":"x","data":"["é"]"}`, 400, `(line 1, column 25, after {"socket":"x","data":"["); expected {"socket": "…", "data": "[1, 2]", "positional": ["…"], …}, with quotes inside strings escaped by a backslash`},
		{"POST", run, "application/json", `{"socket":"x"`, 400, `unexpected end of JSON input (line 1, column 14, after {"socket":"x"); `},
		{"POST", run, "application/json", ``, 400, "the body is empty"},
		{"POST", run, "application/json", large, 400, "(limit 135266304, or 129 MiB)"},
		{"POST", run, "application/x-www-form-urlencoded", `{}`, 415, "application/x-www-form-urlencoded"},
		{"POST", run, "", `{}`, 415, "Content-Type: application/json"},
		{"GET", run, "", ``, 405, "use POST; send a JSON body"},
		{"OPTIONS", run, "", ``, 405, "use POST"},
		{"DELETE", run, "application/json", `{}`, 405, "method DELETE is not allowed"},
		{"POST", "/flow.v1.Tasks/Runn", "application/json", `{}`, 404, "did you mean POST /flow.v1.Tasks/Run?"},
		{"POST", "/flow.v1.tasks/getcall", "", ``, 404, "did you mean POST /flow.v1.Tasks/GetCall?"},
		{"GET", "/static/0123456789abcdef.js", "", ``, 404, "serve /static/0123456789abcdef.js: path not found; see GET /"},
		{"GET", "/health", "", ``, 404, "did you mean GET /healthz?"},
		{"GET", "/" + strings.Repeat("é", 1000), "", ``, 404, "path not found"},
		{"POST", "/readyz", "application/json", `{}`, 405, "use GET"},
		{"PUT", "/", "", ``, 405, "use GET"},
		{"POST", run, "application/json; charset=utf-8", `{"socket":"x"}`, 404, "no such socket"},
	} {
		request, err := http.NewRequestWithContext(s.Within(), c.method, s.URL+c.path, bytes.NewBufferString(c.body))
		if err != nil {
			t.Fatal(err)
		}
		if c.kind != "" {
			request.Header.Set("Content-Type", c.kind)
		}
		status, answer, text := s.Send(request)
		if message, _ := answer["message"].(string); status != c.status || !strings.Contains(message, c.says) || answer["code"] == "" {
			t.Errorf("%s %s %q %.30s: %d %.300s", c.method, c.path, c.kind, c.body, status, text)
		}
	}
}

// TestMalformedBodyIsTheClientsMistake: it is no defect of the node.
func TestMalformedBodyIsTheClientsMistake(t *testing.T) {
	s := apitest.Serve(t)
	for _, body := range []string{
		"Transfer-Encoding: chunked\r\n\r\nzz\r\n{}\r\n0\r\n\r\n",
		"Transfer-Encoding: chunked\r\n\r\n2\r\n{}}\r\n0\r\n\r\n",
		"Content-Length: 10\r\n\r\n{}",
	} {
		conn, err := net.Dial("tcp", strings.TrimPrefix(s.URL, "http://"))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if _, err := io.WriteString(conn, "POST /flow.v1.Tasks/Run HTTP/1.1\r\nHost: node\r\nContent-Type: application/json\r\n"+body); err != nil {
			t.Fatal(err)
		}
		_ = conn.(*net.TCPConn).CloseWrite()
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Errorf("%q: %v", body, err)
			continue
		}
		text, _ := io.ReadAll(response.Body)
		if response.StatusCode != http.StatusBadRequest || !strings.Contains(string(text), "malformed HTTP request body") {
			t.Errorf("%q: %d %s", body, response.StatusCode, text)
		}
	}
}
