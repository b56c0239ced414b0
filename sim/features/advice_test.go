//go:build e2e

package features

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/repotest/advice"
	"github.com/elasticcode/flow/sim/chaos"
)

const adviceCode = `import time
from elasticcode import Socket, durable

def reserve(path): return path
def release(path): return path
def charge(path): return open(path).read()

@durable
async def order(path):
    await Socket("shop.reserve").submit(path)
    return await Socket("shop.charge").submit(path)

@durable
async def undone(path):
    await Socket("shop.reserve").submit(path)
    try:
        return await Socket("shop.charge").submit(path)
    except Exception:
        await Socket("shop.release").submit(path)
        raise

def zone(): return time.localtime(0).tm_min
`

func (l *lab) try(args ...string) chaos.Output {
	l.T.Helper()
	return chaos.TryCLI(l.T, l.Network, l.Network.Nodes[0].Address(), "", args...)
}

// recommended returns the command of a failure's hint that starts with the given words.
func (l *lab) recommended(failure chaos.Output, words ...string) []string {
	l.T.Helper()
	for _, a := range advice.Read(failure.Stderr) {
		if failure.Code != 0 && a.Program == "flowcli" && len(a.Words) > len(words) && slices.Equal(a.Words[:len(words)], words) {
			return a.Words
		}
	}
	l.T.Fatalf("no advice starts with %v: %+v", words, failure)
	return nil
}

func TestFollowingTheAdviceOfAFailureWorks(t *testing.T) {
	l := newLab(t, 1, "--cpus", "2")
	l.Commit(l.Repository, "shop.py", adviceCode)
	chaos.CLI(t, l.Network, l.Network.Nodes[0].Address(), "ODD-0:07", "add", "secret", "TZ")
	l.CLI("spawn", "-g", l.Repository, "-m", "shop", "-n", "shop", "--secrets", "TZ")
	l.WantResult("shop.zone", "[]", "7")

	flat, nested := l.file("pipeline: [shop.reserve, shop.charge]"), l.file("pipeline: [shop.reserve, shop.undone]")
	for name, test := range map[string]struct {
		run  []string
		then func(id string) []string // a second command, whose advice is followed
	}{
		"durable call":             {run: []string{"task", "run", "-s", "shop.order"}},
		"durable call that undoes": {run: []string{"task", "run", "-s", "shop.undone"}},
		"redrive of such a call":   {run: []string{"task", "run", "-s", "shop.undone"}, then: func(id string) []string { return []string{"dead", "redrive", id} }},
		"plain rerun of it":        {run: []string{"task", "run", "-s", "shop.undone"}, then: func(id string) []string { return []string{"rerun", id} }},
		"workflow":                 {run: []string{"workflow", "run", flat}},
		"durable step":             {run: []string{"workflow", "run", nested}},
	} {
		t.Run(name, func(t *testing.T) {
			l, path := l.in(t), t.TempDir()+"/card"
			rerun := l.recommended(l.try(append(test.run, "--data", `"`+path+`"`)...), "rerun")
			id := rerun[1]
			if test.then != nil {
				rerun = l.recommended(l.try(test.then(id)...), "rerun")
			}
			l.Must(os.WriteFile(path, []byte("paid"), 0o644))
			if got := l.CLI(append(rerun, "--wait")...); strings.TrimSpace(got) != "paid" {
				t.Errorf("%v printed %q", rerun, got)
			}
			// The old call's hint must not recommend a second rerun, which would be refused.
			if got := l.CLI(l.recommended(l.try("call", "result", id), "call", "result")...); strings.TrimSpace(got) != "paid" {
				t.Errorf("the rerun's result is %q", got)
			}
		})
	}
}
