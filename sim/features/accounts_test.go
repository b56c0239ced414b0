//go:build e2e

package features

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const asksItsNetwork = `import json, os, urllib.request as http
def one(): return 1
def token(): return os.environ["FLOW_TOKEN"]
def file(): return open(os.environ["CERT"]).read()
def ask(method, body):
    headers = {"Content-Type": "application/json", "Authorization": "Bearer " + token()}
    try:
        answer = json.load(http.urlopen(http.Request(f"http://{os.environ['FLOW_API']}/flow.v1.{method}", json.dumps(body).encode(), headers)))
        return answer.get("user", "yes")
    except http.HTTPError as refusal:
        return refusal.code
`

// A function's account may run what its privileges allow, or else what its owner may. It expires
// with its worker.
func TestFunctionsHaveAnAccount(t *testing.T) {
	l := newLab(t, 1, "--isolation", "none")
	code := t.TempDir()
	os.WriteFile(filepath.Join(code, "p.py"), []byte(asksItsNetwork), 0o600)
	repository, err := chaos.MakeRepository(t.Context(), code, filepath.Join(t.TempDir(), "r"))
	if err != nil {
		t.Fatal(err)
	}
	node := l.Network.Nodes[0]
	chaos.CLI(t, l.Network, node.Address(), "two\nlines", "add", "secret", "pem")
	l.CLI("add", "repository", repository)
	l.CLI("spawn", "-n", "p", "-g", repository, "-m", "p", "--secret-file", "CERT=pem")
	l.WantResult("p.file", "[]", `"two\nlines"`)
	const run, audit = `["Tasks/Submit", {"socket": "p.one"}]`, `["Access/ListAudit", {}]`
	l.WantResult("p.ask", audit, `"yes"`) // an admin's code, running as the node's user
	l.CLI("add", "privilege", "-p", "p", "-n", "LS_AUDIT")
	l.WantResult("p.ask", `["Access/WhoAmI", {}]`, `"processor p"`)
	l.WantResult("p.ask", audit, `"yes"`)
	l.WantResult("p.ask", run, "403")
	l.CLI("delete", "privilege", "-p", "p", "-n", "LS_AUDIT")
	l.CLI("update", "processor", "p", "--apart", "yes")
	l.WantResult("p.ask", run, `"yes"`)
	l.WantResult("p.ask", audit, "403")

	who := func(token string) (*messages.Identity, error) {
		c, err := client.New(client.Options{Addresses: l.Network.Addresses(), Token: strings.Trim(token, "\"\n")})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		return c.WhoAmI(t.Context())
	}
	leaked := l.Run("p.token", "[]", "finished").GetResult()
	l.CLI("proc", "stop", "p")
	l.Until("its token to end", soon, func() bool { _, err := who(leaked); return errors.Is(err, messages.Denied) })

	printed, err := exec.Command(filepath.Join(l.Network.Bin, "node"), "token", "--data", node.Data, "--api", node.Address(), "--user", "ann").Output()
	if admin, refusal := who(string(printed)); err != nil || admin.GetUser() != "ann" || !slices.Contains(admin.Roles, "admin") {
		t.Errorf("node token: %v %v %v", admin, err, refusal)
	}
}
