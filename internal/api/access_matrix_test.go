package api_test

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/internal/api"
	rights "github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// callers lists the callers, each with its column in the test data and its credentials.
var callers = []struct{ name, column, token string }{
	{"nobody", "nobody", ""},
	{"wrong", "wrong", "flow_admin_guessed"},
	{"ended", "wrong", tokenOf("ended")},
	{"deleted", "wrong", tokenOf("deleted")},
	{"revoked", "wrong", tokenOf("revoked")},
	{"none", "none", tokenOf("none")},
	{"other", "other", tokenOf("other")},
	{"taken", "taken", tokenOf("taken")},
	{"right", "right", tokenOf("right")},
	{"owner", "owner", tokenOf("owner")},
	{"admin", "admin", tokenOf("admin")},
	{"limited", "limited", tokenOf("limited")},
	{"narrow token of the owner", "narrow", tokenOf("narrow-owner")},
	{"narrow token of an admin", "narrow", tokenOf("narrow-admin")},
}

// row is a line of test data: the expected outcome for each caller, by column.
type row struct {
	method, request, rights string
	closed, open            map[string]string
}

func readRows(t *testing.T, name string) (rows []row) {
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var who []string
	for lines := bufio.NewScanner(file); lines.Scan(); {
		line := lines.Text()
		if strings.HasPrefix(line, "#") || line == "" {
			continue
		}
		columns := strings.Split(line, "|")
		for i := range columns {
			columns[i] = strings.TrimSpace(columns[i])
		}
		if who == nil {
			who = strings.Fields(columns[3])
			continue
		}
		byColumn := func(text string) map[string]string {
			words, want := strings.Fields(text), map[string]string{}
			if len(words) < len(who) {
				t.Fatalf("%s: %d outcomes for %d who ask", line, len(words), len(who))
			}
			for i, column := range who {
				want[column] = words[i]
			}
			want["limited"], want["narrow"] = want["right"], want["none"]
			for _, exception := range words[len(who):] {
				column, outcome, _ := strings.Cut(exception, "=")
				if column != "limited" && column != "narrow" {
					t.Fatalf("%s: %s is neither limited=OUTCOME nor narrow=OUTCOME", line, exception)
				}
				want[column] = outcome
			}
			return want
		}
		r := row{method: columns[0], request: columns[1], rights: columns[2], closed: byColumn(columns[3])}
		if len(columns) > 4 {
			r.open = byColumn(columns[4])
		} else {
			r.open = opened(r.closed)
		}
		rows = append(rows, r)
	}
	return rows
}

// opened returns a row's default outcomes on an open network. Everyone is treated as an admin, but a
// presented token must be valid.
func opened(closed map[string]string) map[string]string {
	open := map[string]string{}
	for column := range closed {
		open[column] = closed["admin"]
	}
	open["wrong"] = closed["wrong"]
	return open
}

// hold sends a request as every caller in every protocol, and compares the outcomes with a row. A
// denied request must change nothing.
//
// The race detector makes requests ten times as slow, and needs each code path rather than each
// combination. With it, the callers take turns with the protocols.
func (s *guarded) hold(want map[string]string, forms []string, ask func(form, token string) string) {
	rewind := s.Remember()
	for i, who := range callers {
		for j, form := range forms {
			if raceDetector && j != i%len(forms) {
				continue
			}
			before := s.proposals()
			got := ask(form, who.token)
			// For a user's own call, the error names the token's limit instead of hiding the call.
			if ownCall := who.column == "narrow" && got == "no" && want["narrow"] == "hidden"; got != want[who.column] && !ownCall {
				s.T.Errorf("%s as %s: %s, want %s", who.name, form, got, want[who.column])
			}
			if s.proposals() == before {
				continue
			}
			if got != "yes" {
				s.T.Errorf("%s as %s was refused, and has changed something", who.name, form)
			}
			rewind() // restore the state for the next caller
		}
	}
}

// inBoth checks a line on a closed and on an open network. With the race detector, it leaves out
// the open network if that only repeats the admin's outcome.
func (r row) inBoth(t *testing.T, check func(s *guarded, want map[string]string), more ...func(*api.Config)) {
	for network, want := range map[string]map[string]string{"closed": r.closed, "open": r.open} {
		if raceDetector && network == "open" && maps.Equal(want, opened(r.closed)) {
			continue
		}
		t.Run(r.method+" "+r.request+" "+network, func(t *testing.T) {
			t.Parallel()
			check(begin(t, network == "closed", strings.Split(r.rights, ","), more...), want)
		})
	}
}

// TestMethodAccessMatrix checks each API method against testdata/access.txt, for every caller and protocol,
// on a closed and an open network.
func TestMethodAccessMatrix(t *testing.T) {
	conditions.Skip(t, "the test rewinds the state, so its log cannot be replayed")
	tested := map[string]bool{}
	services := messages.File_messages_api_proto.Services()
	for _, row := range readRows(t, "testdata/access.txt") {
		service, name, _ := strings.Cut(row.method, "/")
		method := services.ByName(protoreflect.Name(service)).Methods().ByName(protoreflect.Name(name))
		if method == nil {
			t.Fatalf("there is no method %s", row.method)
		}
		tested[row.method] = true
		row.inBoth(t, func(s *guarded, want map[string]string) {
			request := strings.ReplaceAll(row.request, "CALL", s.call)
			s.hold(want, formsOf(method), func(form, token string) string { return outcome(s.requestAs(form, method, request, token)) })
		})
	}
	for i := range services.Len() {
		for j := range services.Get(i).Methods().Len() {
			if method := fmt.Sprintf("%s/%s", services.Get(i).Name(), services.Get(i).Methods().Get(j).Name()); !tested[method] {
				t.Errorf("%s has no line in testdata/access.txt", method)
			}
		}
	}
}

// TestPathAccessMatrix checks the paths that are not methods against testdata/paths.txt.
func TestPathAccessMatrix(t *testing.T) {
	const told = "flow_api" // node details, for callers who may read them
	tested := map[string]bool{}
	for _, row := range readRows(t, "testdata/paths.txt") {
		method, path, _ := strings.Cut(row.method, " ")
		withoutQuery, _, _ := strings.Cut(path, "?")
		tested[withoutQuery] = true
		row.inBoth(t, func(s *guarded, want map[string]string) {
			s.Must(messages.Meta, &messages.Update{Kind: messages.Kind_KIND_PROCESSOR, Name: "proc1", Fields: []string{"processor.endpoint"},
				Object: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Endpoint: "/orders"}}}})
			url := s.URL + strings.ReplaceAll(path, "CALL", s.call)
			if path == rights.Profiles {
				url = s.profiles() + path
			}
			s.hold(want, []string{"HTTP/1.1", "HTTP/2"}, func(form, token string) string {
				response := s.send(form, method, url, "application/json", []byte(row.request), token)
				defer response.Body.Close()
				if body, _ := io.ReadAll(response.Body); strings.Contains(string(body), told) {
					return "all"
				}
				return outcome(fmt.Sprint(response.StatusCode))
			})
		}, func(c *api.Config) {
			c.Metrics, c.Version, c.Ready = prometheus.NewRegistry(), told, func() (bool, any) { return true, told }
			c.UI = fstest.MapFS{"index.html.gz": {Data: gzipped("page")}}
		})
	}
	for _, path := range rights.Paths() {
		if !tested[path] {
			t.Errorf("%s has no line in testdata/paths.txt", path)
		}
	}
}

// profiles serves a page on its own address, behind the guard of a node's profiling endpoints.
func (s *guarded) profiles() (url string) {
	server := httptest.NewUnstartedServer(s.API.Guard().ForAdmins(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})))
	server.Config.ConnContext, server.Config.Protocols = s.API.Guard().Within, new(http.Protocols)
	server.Config.Protocols.SetHTTP1(true)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	s.T.Cleanup(server.Close)
	return server.URL
}
