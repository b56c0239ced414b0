//go:build e2e

package features

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestEachClientReadsOnGitAndExternalNodes(t *testing.T) {
	t.Run("git", func(t *testing.T) {
		f := newFleet(t, 1)
		f.join(1)
		code, err := os.ReadFile(filepath.Join("testdata", "reads", "python", "tally.py"))
		f.Must(err)
		f.Commit(f.Repository, "tally.py", string(code))
		f.CLI("spawn", "-g", f.Repository, "-m", "tally", "-n", "tally", "-w", "2")
		readTallies(f.lab, "Tally.count")
	})
	for _, language := range []string{"python", "nodejs"} {
		t.Run("external "+language, func(t *testing.T) {
			f := newFleet(t, 1)
			f.imageOf("reads/"+language, "tally").release("v1").ready()
			readTallies(f.lab, "tally.Tally.count")
		})
	}
}

// readTallies expects that each client reads the latest write of the app in testdata/reads.
func readTallies(l *lab, function string) {
	l.CLI("update", "processor", "tally", "--endpoint", "/tally")
	token := regexp.MustCompile(`flow_scoped_\S+`).FindString(l.CLI("token", "add", "--actor", "tally.Tally/ada", "--methods", "count", "--subject", "ada"))
	post := func(path string, header http.Header) string {
		request, err := http.NewRequestWithContext(l.T.Context(), http.MethodPost, "http://"+l.Network.Nodes[0].Address()+path, nil)
		l.Must(err)
		request.Header = header
		request.Header.Set("Prefer", "read")
		response, err := http.DefaultClient.Do(request)
		l.Must(err)
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		l.Must(err)
		return strings.TrimSpace(string(body))
	}
	stored := func() int {
		page, err := l.Client.ListCalls(l.T.Context(), &messages.ListCallsRequest{Socket: "tally.Tally.count", Rows: 1000})
		l.Must(err)
		return len(page.Calls)
	}
	writes := 0
	for client, read := range map[string]func() string{
		"the SDK":        func() string { return l.Run("tally.read", "", "finished").GetResult() },
		"HTTP":           func() string { return post("/tally/"+function+"?actor_id=ada", http.Header{}) },
		"a scoped token": func() string { return post("/flow.v1/scoped/count", http.Header{"Authorization": {"Bearer " + token}}) },
	} {
		// A read becomes a call while a worker starts.
		l.Until(client+" to read without a call", 3*soon, func() bool {
			writes++
			want, before := strconv.Itoa(writes), stored()
			l.Run("tally.Tally.put", `["ada", `+want+`]`, "finished")
			l.WantText(client, read(), want)
			return before < 1000 && stored() == before
		})
	}
}
