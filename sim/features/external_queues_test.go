//go:build e2e && linux

package features

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

// celeryApp is the image of a Celery app whose tasks append "WHAT NODE" to a file.
type celeryApp struct {
	appImage
	python, records string
}

func (l *lab) celeryAppOf(folder, processor, python string) celeryApp {
	records := filepath.Join(l.T.TempDir(), "records")
	image := l.imageOf(folder, processor, "RECORDS="+records, "PYTHONDONTWRITEBYTECODE=1")
	return celeryApp{image, python, records}
}

func (l *lab) queuesApp(processor string) celeryApp {
	return l.celeryAppOf("external/queues", processor, installedCelery(l.T).Python)
}

// with returns the app with more variables.
func (a celeryApp) with(variables ...string) celeryApp {
	a.env = slices.Concat(a.env, variables)
	return a
}

// node starts a node, and waits until it is ready. Its name is its version's label, a dash and any text.
func (a celeryApp) node(name string, flags ...string) *appContainer {
	a.T.Helper()
	label, _, _ := strings.Cut(name, "-")
	return a.with("NODE="+name).release(label, append(flags, "--name", name, "--celery", "shop", "--python", a.python)...).ready()
}

// command returns a command that runs Python in the image.
func (a celeryApp) command(args ...string) *exec.Cmd {
	sdk, err := filepath.Abs("../../sdk/python")
	a.Must(err)
	cmd := exec.CommandContext(a.T.Context(), a.python, args...)
	cmd.Dir, cmd.Env = a.dir, slices.Concat(a.env, []string{"PYTHONPATH=" + sdk, "FLOW_API=" + strings.Join(a.Network.Addresses(), ",")})
	return cmd
}

func (a celeryApp) runPython(args ...string) {
	a.T.Helper()
	if out, err := a.command(args...).CombinedOutput(); err != nil {
		a.T.Fatalf("python %v: %v\n%s", args, err, out)
	}
}

// recorded returns the lines that tasks have written and that start with a prefix.
func (a celeryApp) recorded(prefix string) []string {
	text, _ := os.ReadFile(a.records) // no task may have run yet
	return slices.DeleteFunc(strings.Split(string(text), "\n"), func(line string) bool { return line == "" || !strings.HasPrefix(line, prefix) })
}

func (a celeryApp) awaitRecords(prefix string, n int) {
	a.T.Helper()
	a.Until(fmt.Sprintf("%d records of %q", n, prefix), 5*soon, func() bool { return len(a.recorded(prefix)) >= n })
}

func (l *lab) socket(name string) *messages.Socket {
	return l.Get(messages.Kind_KIND_SOCKET, name).GetSocket()
}

// demand returns the status and the CPUs of the demand endpoint.
func (l *lab) demand(query string) (status int, cpus float64) {
	response, err := http.Get("http://" + l.Network.Nodes[0].Address() + "/flow.v1/demand/default?" + query)
	l.Must(err)
	defer response.Body.Close()
	var body struct{ CPU float64 }
	l.Must(json.NewDecoder(response.Body).Decode(&body))
	return response.StatusCode, body.CPU
}

func TestNodesRunOnlyTheirQueues(t *testing.T) {
	t.Parallel()
	l := newFleet(t, 1).lab
	app := l.queuesApp("shop")
	main, mail := app.node("v1-main", "-Q", "celery"), app.node("v1-mail", "-Q", "mail")
	app.runPython("shop.py", "10", "celery", "mail")
	app.awaitRecords("celery v1-main", 10)
	app.awaitRecords("mail v1-mail", 10)
	if listed := l.CLI("ls", "commits", "shop"); strings.Count(listed, "v1~") != 1 || !strings.Contains(listed, "v1-mail, v1-main") {
		t.Errorf("ls commits prints:\n%s", listed)
	}

	main.drain()
	l.WantResult("shop.node", "", `"v1-mail"`) // marked functions run on every node
	app.node("v2-main", "-Q", "celery")
	app.runPython("shop.py", "1", "celery", "mail")
	app.awaitRecords("celery v2-main", 1)
	app.awaitRecords("mail v1-mail", 11)

	mail.drain()
	app.runPython("shop.py", "1", "mail")
	l.Until("demand for the queue", soon, func() bool {
		report, err := l.Client.Demand(t.Context())
		return err == nil && slices.ContainsFunc(report.Processors, func(p *messages.ProcessorDemand) bool {
			return slices.ContainsFunc(p.Queues, func(q *messages.QueueDemand) bool { return q.Queue == "mail" && q.NoNode && q.Runnable == 1 })
		})
	})
	for query, want := range map[string]int{"processor=shop&queue=mail": http.StatusOK, "processor=shop&queue=male": http.StatusNotFound, "queue=mail": http.StatusBadRequest} {
		if status, cpus := l.demand(query); status != want || want == http.StatusOK && cpus < 1 {
			t.Errorf("the demand for %s has the status %d and %v CPUs", query, status, cpus)
		}
	}
	app.node("v2-mail", "-Q", "mail")
	app.awaitRecords("mail v2-mail", 1)
	if audit := l.CLI("ls", "audit"); !strings.Contains(audit, "version v2~") || !strings.Contains(audit, "v2-main") {
		t.Errorf("ls audit prints:\n%s", audit)
	}
}

// These programs were correct on the last release. Without -short, they also run on it.
func TestProgramsOnExternalNodesKeepWorking(t *testing.T) {
	t.Parallel()
	for release, bin := range map[string]func(testing.TB) string{"this release": chaos.Bin, "last release": chaos.LastRelease} {
		for name, program := range map[string]func(*lab){"a processor for each queue": processorForEachQueue, "a drained queue": drainedQueue,
			"different variables": differentVariables, "celery beat replaces the flag": replacedBeat, "renamed code": renamedCode, "a listed commit": listedCommit} {
			t.Run(release+"/"+name, func(t *testing.T) {
				if release == "last release" {
					chaos.Long(t)
				}
				w, repository := chaos.StartNetworkFrom(t, bin(t), 1)
				l := &lab{chaos.NewLab(t, w, repository)}
				l.Until("the feature level to rise", soon, func() bool { return l.Level() >= messages.LevelExternal })
				program(l)
			})
		}
	}
}

func processorForEachQueue(l *lab) {
	main, mail := l.queuesApp("shop"), l.queuesApp("mail")
	mail.node("v1-mail", "-Q", "mail") // it must leave the marked function to the other processor
	main.node("v1-main", "-Q", "celery")
	main.runPython("shop.py", "1", "celery", "mail")
	main.awaitRecords("celery v1-main", 1)
	mail.awaitRecords("mail v1-mail", 1)
	l.WantResult("shop.node", "", `"v1-main"`)
}

func drainedQueue(l *lab) {
	app := l.queuesApp("shop")
	app.with("QUEUES=celery,old").node("v1-a").drain()
	app.runPython("shop.py", "2", "old")
	app.node("v2-a")
	app.awaitRecords("old v2-a", 2)
}

func differentVariables(l *lab) {
	app := l.queuesApp("shop")
	first := app.with("RATE=100/s").node("v1-a")
	l.CLI("update", "socket", "celery.shop.send", "--ratelimit", "50/s")
	app.with("RATE=200/s").node("v1-b")
	l.Until("both nodes to serve", 5*soon, func() bool {
		app.runPython("shop.py", "10", "celery")
		return len(app.recorded("celery v1-a")) > 0 && len(app.recorded("celery v1-b")) > 0
	})
	first.drain()
	l.WantResult("shop.node", "", `"v1-b"`)
	l.WantText("the rate limit", l.socket("celery.shop.send").Ratelimit, "50/s")
}

func replacedBeat(l *lab) {
	app := l.queuesApp("shop")
	first := app.node("v1-a", "--beat")
	app.awaitRecords("tick", 1)
	app.node("v2-a")
	first.drain()
	// Another schedule is the clock.
	l.CLI("update", "socket", "shop.node", "--interval", "1s", "--scheduled")
	count := func(socket string) int { return l.countCalls("socket = '" + socket + "'") }
	before, clock := count("beat.tick"), count("shop.node")
	l.Until("three seconds to pass", 3*soon, func() bool { return count("shop.node") >= clock+3 })
	if after := count("beat.tick"); after != before {
		l.T.Errorf("the ticks went from %d to %d", before, after)
	}
}

func (l *lab) countCalls(condition string) (n int) {
	l.T.Helper()
	rows := strings.Fields(l.CLI("-o", "csv", "sql", "SELECT count(*) FROM call WHERE "+condition))
	_, err := fmt.Sscan(rows[len(rows)-1], &n)
	l.Must(err)
	return n
}

// localProject starts a node without a token for a project with one task, which returns the label.
func (l *lab) localProject(label, project, function string) *appContainer {
	image := appImage{l, l.T.TempDir(), nil}
	l.Must(os.WriteFile(filepath.Join(image.dir, "pyproject.toml"), fmt.Appendf(nil, "[project]\nname = %q\n", project), 0o644))
	l.Must(os.WriteFile(filepath.Join(image.dir, "app.py"), fmt.Appendf(nil, "from elasticcode import task\n@task\ndef %s(): return %q\n", function, label), 0o644))
	for _, name := range []string{"HOME", "XDG_RUNTIME_DIR"} {
		image.env = append(image.env, name+"="+os.Getenv(name))
	}
	return image.release(label, "--app", "app", "--join", l.Network.Nodes[0].GossipAddress())
}

func renamedCode(l *lab) {
	for i, release := range [][2]string{{"billing", "charge"}, {"invoices", "charge"}, {"invoices", "bill"}} {
		label := fmt.Sprint("v", i+1)
		node := l.localProject(label, release[0], release[1]).ready()
		l.WantResult("app."+release[1], "", `"`+label+`"`)
		node.drain()
	}
}

func TestNodeWithADefaultNameLeavesAnotherProjectAlone(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1)
	l.Until("the feature level to rise", soon, func() bool { return l.Level() == messages.FeatureLevel })
	l.localProject("v1", "billing", "charge").ready()
	l.localProject("v2", "search", "find").exitsWith(1, "processor app belongs to the project billing, which shares no function with search")
	l.WantResult("app.charge", "", `"v1"`)
}

func listedCommit(l *lab) {
	repository := l.NewRepository("listed.py", "def f(): return 1\n")
	l.CLI("spawn", "-g", repository, "-m", "listed", "-n", "listed")
	l.Commit(repository, "listed.py", "def f(): return 2\n")
	l.CLI("spawn", "-n", "listed")
	var listed struct{ Commits []struct{ Commit string } }
	l.Must(json.Unmarshal([]byte(l.CLI("-o", "json", "ls", "commits", "listed")), &listed))
	if len(listed.Commits) != 2 {
		l.T.Fatalf("the commits are %v", listed.Commits)
	}
	l.CLI("spawn", "-n", "listed", "--commit", listed.Commits[1].Commit)
	l.WantResult("listed.f", "", "1")
}

func TestNodesKeepTheirVersionWhenTheLevelRises(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, "--feature-level", fmt.Sprint(messages.LevelNodeQueues-1))
	l.Until("the feature level to rise", soon, func() bool { return l.Level() == messages.LevelNodeQueues-1 })
	app := l.queuesApp("shop")
	all := app.node("v1-all", "-Q", "celery,mail", "--beat")
	l.CLI("update", "processor", "shop", "--lock", "upgrade")
	version := l.Get(messages.Kind_KIND_PROCESSOR, "shop").GetProcessor().ResolvedCommit
	server := l.Network.Nodes[0]
	l.Must(server.Stop())
	server.Flags = []string{}
	chaos.StartNodes(t, server)
	l.AwaitReady()
	l.CLI("upgrade", "finish", "--yes")
	l.Until("the node to report its own declaration", 3*soon, func() bool {
		d := l.Get(messages.Kind_KIND_NODE, "v1-all").GetNode().External.Declaration
		return d != nil && !d.Assumed
	})
	app.node("v1-mail", "-Q", "mail")
	l.WantText("the version", l.Get(messages.Kind_KIND_NODE, "v1-mail").GetNode().External.Version, version)
	app.awaitRecords("tick v1-all", len(app.recorded("tick"))+1)
	all.drain()
	app.runPython("shop.py", "1", "mail")
	app.awaitRecords("mail v1-mail", 1)
}

// The test logs the ratio of the rates, whose target is 0.95. It needs an idle machine.
func TestRateOfNodesWithTheirOwnQueues(t *testing.T) {
	chaos.Long(t)
	const rounds = 3
	tasks := cmp.Or(os.Getenv("TASKS"), "5000") // of each queue, in each round
	var each int
	_, err := fmt.Sscan(tasks, &each)
	chaos.Succeeds(t, err)
	l := newFleet(t, 1).lab
	app, best := l.queuesApp("shop"), map[string]float64{}
	for round := range rounds {
		for i, layout := range [][2]string{{"celery,mail", "celery,mail"}, {"celery", "mail"}} {
			nodes := []*appContainer{app.node(fmt.Sprint("v1-a", round, i), "-Q", layout[0]), app.node(fmt.Sprint("v1-b", round, i), "-Q", layout[1])}
			l.CLI("processor", "pause", "-n", "shop")
			l.Must(os.RemoveAll(app.records))
			app.runPython("shop.py", tasks, "celery", "mail")
			l.CLI("processor", "resume", "-n", "shop")
			app.awaitRecords("", 1)
			began, early := time.Now(), len(app.recorded(""))
			app.awaitRecords("", 2*each)
			best[layout[0]] = max(best[layout[0]], float64(2*each-early)/time.Since(began).Seconds())
			nodes[0].drain()
			nodes[1].drain()
		}
	}
	t.Logf("identical nodes: %.0f tasks/s, own queues: %.0f tasks/s, ratio %.2f", best["celery,mail"], best["celery"], best["celery"]/best["celery,mail"])
}
