//go:build e2e

package features

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

// Each test here runs a correct program of the last release that an upgrade step concerns. After the upgrade, the
// program must work, or be refused with a remedy that works.

// newReleasedLab starts nodes of the last release as users do, so that they need the local secret after an upgrade.
func newReleasedLab(t *testing.T, nodes int) *lab {
	conditions.Skip(t, conditions.CannotHaveShards, conditions.Sharded)
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	w, _ := chaos.StartNetworkFrom(t, chaos.LastRelease(t), nodes, "--runtime=")
	return &lab{chaos.NewLab(t, w, "")}
}

// upgrade restarts all nodes together with this build, and raises the feature level.
func (l *lab) upgrade() {
	l.T.Helper()
	w := l.Network
	w.Bin = chaos.Bin(l.T)
	for _, n := range w.Nodes {
		l.Must(n.Stop())
		n.Bin = w.Bin
	}
	l.Must(w.Start())
	l.Until("the latest level", chaos.Soon, func() bool {
		return l.tryWith(w.Bin, "upgrade", "finish", "--yes").Code == 0 &&
			!slices.ContainsFunc(w.Nodes, func(n *chaos.Node) bool { return chaos.NetworkOf(l.T, n).FeatureLevel != messages.FeatureLevel })
	})
}

// tryWith runs the flowcli in a directory of programs.
func (l *lab) tryWith(bin string, args ...string) chaos.Output {
	l.T.Helper()
	return chaos.TryCLI(l.T, &chaos.Network{Bin: bin}, strings.Join(l.Network.Addresses(), ","), "", args...)
}

// wantMentions fails the test unless a text contains all parts.
func wantMentions(t *testing.T, what, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%s lacks %q:\n%s", what, part, text)
		}
	}
}

const revokedTasks = `from celery import Celery

app = Celery("jobs")
app.conf.update(broker_transport="elasticcode.celery:Transport", result_backend="elasticcode.celery:Backend")

@app.task
def work(*_):
    return 1
`

// revokingProgram does what its first argument says. It prints a refusal, a task's ID or a task's state.
const revokingProgram = revokedTasks + `
import sys
from elasticcode import FlowError

step = app.signature("jobs.work")
if sys.argv[1] == "revoke":
    try:
        app.control.revoke(sys.argv[2:])
    except FlowError as error:
        print(error)
elif sys.argv[1] == "chain":
    print((step.clone() | step.clone()).delay().id)
elif sys.argv[1] == "wait":
    app.AsyncResult(sys.argv[2]).get(120, propagate=False)
    print(app.AsyncResult(sys.argv[2]).state)
else:
    print(step.apply_async(countdown=3600).id)
`

func TestRevokeWithThePermissionsOfTheLastReleaseWorksOrNamesWhatIsMissing(t *testing.T) {
	celery, l := installedCelery(t), newReleasedLab(t, 1)
	l.CLI(append([]string{"spawn", "-g", l.NewRepository("jobs.py", revokedTasks), "--celery", "jobs"}, celery.SpawnFlags...)...)
	tokens := map[string]string{}
	for _, user := range []string{"web", "other"} {
		l.CLI("add", "user", "-n", user, "--service")
		for _, permission := range []string{"RUN_TASK", "CANCEL_TASK"} {
			l.CLI("add", "privilege", "-u", user, "-n", permission, "--on", "celery.*")
		}
		tokens[user] = strings.TrimSpace(l.CLI("token", "add", "-u", user))
	}
	released, current := chaos.LastRelease(t), chaos.Bin(t)
	run := func(bin, user string, args ...string) string {
		t.Helper()
		c := exec.CommandContext(t.Context(), celery.Python, append([]string{"-Bc", revokingProgram}, args...)...)
		c.Env = append(os.Environ(), "PYTHONPATH="+filepath.Join(bin, "../sdk/python"), "FLOW_API="+l.Network.Nodes[0].Address(), "FLOW_TOKEN="+tokens[user])
		c.Stderr = t.Output()
		out, err := c.Output()
		l.Must(err)
		return strings.TrimSpace(string(out))
	}
	wantState := func(what, task, state string) {
		t.Helper()
		list, err := l.Client.ListCalls(t.Context(), &messages.ListCallsRequest{Tags: []string{"celery_id=" + task}, Ascend: true})
		l.Must(err)
		l.WantText(what, list.Calls[0].State, state)
	}
	revokeOwn := func(bin string) {
		t.Helper()
		own := run(bin, "web", "delay")
		l.WantText("the refusal for an own task", run(bin, "web", "revoke", own), "")
		wantState("an own task", own, "cancelled")
	}
	revokeOwn(released)
	l.WantText("the refusal for a task that is no longer stored", run(released, "web", "revoke", "dropped"), "")

	l.upgrade()
	revokeOwn(released)
	revokeOwn(current)
	// The program cannot tell another user's task from one that is not published or no longer stored.
	own, foreign := run(current, "web", "delay"), run(current, "other", "delay")
	wantMentions(t, "the refusal", run(current, "web", "revoke", "dropped", own), "dropped", "READ_PROCESSOR", "READ_SOCKET")
	wantState("an own task beside a refused one", own, "cancelled")
	l.CLI("add", "privilege", "-u", "web", "-n", "READ_PROCESSOR", "--on", "jobs")
	wantMentions(t, "the refusal for a hidden task", run(current, "web", "revoke", foreign), foreign, "READ_SOCKET")
	wantState("a hidden task", foreign, "queued")

	l.CLI("add", "privilege", "-u", "web", "-n", "READ_SOCKET", "--on", "celery.*")
	l.CLI("proc", "pause", "jobs")
	later := run(current, "web", "chain")
	l.WantText("the refusal after the remedy", run(current, "web", "revoke", "dropped", foreign, later), "")
	l.CLI("proc", "resume", "jobs")
	wantState("another user's task", foreign, "cancelled")
	l.WantText("the later step of a chain", run(current, "web", "wait", later), "REVOKED")
}

const trialsWithReminders = `from elasticcode import actor, this_call

@actor
class Trial:
    days: int = 0

    def start(self):
        self.days = 14
        this_call().remind(self.end, after="14d")

    def end(self):
        self.days = 0
`

func TestTheLastReleasesImportRefusesOnlyTaggedReminders(t *testing.T) {
	l, released := newReleasedLab(t, 1), chaos.LastRelease(t)
	l.CLI("spawn", "-g", l.NewRepository("trials.py", trialsWithReminders), "-m", "trials")
	// export returns a directory with the actors, and deletes them.
	export := func(bin string, ids ...string) (dir string) {
		t.Helper()
		dir = t.TempDir()
		args := []string{"export", "--to", dir}
		for _, id := range ids {
			args = append(args, "--actor", "trials.Trial/"+id)
		}
		if out := l.tryWith(bin, args...); out.Code != 0 {
			t.Fatalf("flowcli %v: %+v", args, out)
		}
		for _, id := range ids {
			l.CLI("actor", "delete", "trials.Trial", id)
		}
		return dir
	}
	wantActors := func(what string, want int) {
		t.Helper()
		page, err := l.Client.ListActors(t.Context(), &messages.ListActorsRequest{Class: "trials.Trial"})
		l.Must(err)
		l.WantText("the number of actors "+what, fmt.Sprint(page.Total), fmt.Sprint(want))
	}
	l.CLI("run", "trials.Trial.start", "old", "--run-tag", "tenant=a")
	l.CLI("import", export(released, "old"))
	wantActors("in the last release", 1)

	l.upgrade()
	if out := l.tryWith(released, "import", export(released, "old")); out.Code != 0 {
		t.Errorf("a reminder from before the upgrade is refused: %+v", out)
	}
	l.CLI("run", "trials.Trial.start", "tagged", "--run-tag", "tenant=a")
	for _, exporter := range []string{chaos.Bin(t), released} {
		dir := export(exporter, "old", "tagged")
		out := l.tryWith(released, "import", dir)
		if out.Code == 0 || !strings.Contains(out.Stderr, "run_tags") {
			t.Errorf("the last release imports the export of %s: %+v", exporter, out)
		} else {
			wantActors("after the refusal", 0)
		}
		l.CLI("import", dir)
		wantActors("after the remedy", 2)
		reminders, err := l.Client.ListCalls(t.Context(), &messages.ListCallsRequest{Socket: "trials.Trial.end", Unfinished: true, Tags: []string{"tenant=a"}})
		l.Must(err)
		l.WantText("the number of tagged reminders from "+exporter, fmt.Sprint(len(reminders.Calls)), "1")
	}
}

// The last release's sink posts a record to the endpoint as named arguments.
const exportedCalls = `
def work(n):
    return n

def posted(**record):
    return record["id"]

def received(record):
    return record["id"]
`

func TestASinkAndAConnectionToTheOwnAPIFailUntilTheirRemedy(t *testing.T) {
	l := newReleasedLab(t, 1)
	api := "http://" + l.Network.Nodes[0].Address()
	l.CLI("spawn", "-g", l.NewRepository("app.py", exportedCalls), "-m", "app", "--endpoint", "/app")
	l.CLI("add", "sink", "own", "-s", "app.work", "--to", api+"/app/posted")
	l.CLI("spawn", "-g", "builtin:http", "-n", "local", "--env", "URL="+api)
	const request = `{"method": "POST", "path": "/flow.v1.Objects/List", "body": {"kind": "KIND_SINK"}}`
	sink := func() *messages.Sink { return l.List(messages.Kind_KIND_SINK, "")[0].GetSink() }
	wantRecord := func(socket, id string) {
		t.Helper()
		l.Until("a record at "+socket, chaos.Soon, func() bool {
			list, err := l.Client.ListCalls(t.Context(), &messages.ListCallsRequest{Socket: socket, Results: true})
			return err == nil && slices.ContainsFunc(list.Calls, func(c *messages.CallInfo) bool { return c.GetResult() == `"`+id+`"` })
		})
	}
	wantRecord("app.posted", l.Run("app.work", "1", "finished").Id)
	wantMentions(t, "the response", l.Run("local.request", request, "finished").GetResult(), `"own"`)
	l.Until("the sink to record its delivery", chaos.Soon, func() bool { return sink().Behind == 0 })

	l.upgrade()
	waiting := l.Run("app.work", "2", "finished").Id
	l.Until("the sink's error", chaos.Soon, func() bool { return strings.Contains(l.CLI("explain", "sink", "own"), "401") })
	wantMentions(t, "the sink's error", l.CLI("explain", "sink", "own"), "socket:NAME")
	l.CLI("update", "sink", "own", "--to", "socket:app.received")
	wantRecord("app.received", waiting)
	l.WantText("the number of missed records", fmt.Sprint(sink().Missed), "0")

	wantMentions(t, "the connection's error", l.Run("local.request", request, "failed").GetError().GetMessage(), "401", "flowcli token")
	chaos.CLI(t, l.Network, api, strings.TrimSpace(l.CLI("token")), "add", "secret", "API_TOKEN")
	l.CLI("spawn", "-n", "local", "--secrets", "TOKEN=API_TOKEN")
	wantMentions(t, "the response", l.Run("local.request", request, "finished").GetResult(), `"own"`)
}

// Each program prints whether a node has accepted its request, or else the refusal. The last argument is the address.
const (
	pythonByName = `import sys
sys.path.insert(0, sys.argv[1])
from elasticcode import connect
print(bool(connect(sys.argv[2]).ask("Objects/GetNetwork", {})["nodes"]) and "accepted")`
	nodeByName = `const { connect } = require(process.argv[1])
connect(process.argv[2]).socket("app.run").enqueue("true").then(() => console.log("accepted"))`
	goByName = `package main

import ("context"; "fmt"; "log"; "os"; "github.com/elasticcode/flow/sdk/go/flow")

func main() {
	client, _ := flow.NewClient(flow.Config{Addresses: os.Args[1:]})
	if _, err := flow.Socket[string, string]("app.run").Enqueue(context.Background(), client, "true"); err != nil { log.Fatal(err) }
	fmt.Println("accepted")
}`
)

// runsAProgram starts a program, which has the function's token and its own SDK.
const runsAProgram = `import os, subprocess

def run(*command):
    command = [os.environ["FLOW_API"] if word == "$FLOW_API" else word for word in command]
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout
`

func TestTheLastReleasesSDKsReachALocalNodeByAnotherNameOrAreRefused(t *testing.T) {
	l := newReleasedLab(t, 2)
	own, other := l.Network.Nodes[0], l.Network.Nodes[1]
	l.CLI("spawn", "-g", l.NewRepository("app.py", runsAProgram), "-m", "app", "--hostname", own.Name)
	sdk, alias := filepath.Join(chaos.LastRelease(t), "../sdk"), fmt.Sprint("localhost:", own.Port)
	programs := map[string][]string{
		"Python":  {"python3", "-Bc", pythonByName, sdk + "/python"},
		"Node.js": {"node", "-e", nodeByName, sdk + "/typescript/elasticcode"},
		"Go":      {buildWithSDK(t, sdk, goByName)},
	}
	inFunction := func(address, want string, variables ...string) {
		t.Helper()
		for language, program := range programs {
			words, err := json.Marshal(slices.Concat([]string{"env"}, variables, program, []string{address}))
			l.Must(err)
			wantMentions(t, language+" in a function with "+address, l.Run("app.run", string(words), "finished").GetResult(), want)
		}
	}
	inFunction(alias, "accepted")
	inFunction(other.Address(), "accepted")

	l.upgrade()
	for language, program := range programs {
		for _, address := range []string{alias, other.Address()} {
			out, _ := exec.CommandContext(t.Context(), program[0], append(program[1:], address)...).CombinedOutput()
			l.WantText(language+" outside a function with "+address, string(out), "accepted\n")
		}
	}
	// A worker does not have the node's XDG_CONFIG_HOME, so these programs cannot find the local secret.
	inFunction(alias, "authentication required")
	inFunction("$FLOW_API", "accepted")
	inFunction(other.Address(), "authentication required")
	inFunction(other.Address(), "accepted", "FLOW_TOKEN="+strings.TrimSpace(l.CLI("token")))
}

// Five servers let one partition lose its quorum, while the model and another partition keep theirs. Nodes of the last
// release answered these commands only if the remaining server was the first that they asked.
func TestFiltersAndSQLFailWhileAnotherPartitionIsLost(t *testing.T) {
	conditions.Skip(t, conditions.CannotHaveShards, conditions.Sharded)
	released, current, l := chaos.LastRelease(t), chaos.Bin(t), newLab(t, 5, "--partitions", "3")
	var victims []*chaos.Node
	var lost []uint32
	l.Until("two servers that share only some partitions", chaos.Soon, func() bool {
		victims, lost = l.Network.PairWithQuorums(chaos.NetworkOf(t, l.Network.Nodes[0]).Groups, func(lost []uint32) bool { return len(lost) < 3 })
		return victims != nil
	})
	healthy := slices.DeleteFunc([]uint32{1, 2, 3}, func(p uint32) bool { return slices.Contains(lost, p) })[0]
	l.CLI("spawn", "-g", l.NewRepository("app.py", exportedCalls), "-m", "app", "--partition", fmt.Sprint(healthy))
	l.CLI("proc", "pause", "app")
	byID, byOldFilter := l.Submit("app.work", "1"), l.Submit("app.work", "2")
	chaos.KillAll(victims)
	l.Until("each server to notice the outage", chaos.Soon, func() bool {
		return !slices.ContainsFunc(l.Network.Nodes, func(n *chaos.Node) bool {
			return !slices.Contains(victims, n) && slices.ContainsFunc(chaos.NetworkOf(t, n).Groups, func(g *messages.GroupInfo) bool {
				isLost := slices.Contains(lost, g.Group)
				return isLost != (g.Leader == "") || isLost && g.Problem == ""
			})
		})
	})
	wantRefusal := func(bin string, command []string) {
		t.Helper()
		out := l.tryWith(bin, command...)
		wantMentions(t, fmt.Sprint("the outcome of ", command), fmt.Sprint("exit ", out.Code, ": ", out.Stderr), "exit 5", "no quorum", "restart")
	}
	count := []string{"sql", "select 'n=' || count(*) from call where socket = 'app.work' and state = 'cancelled'"}
	cancel := []string{"call", "cancel", "-s", "app.work", "--yes"}
	wantRefusal(released, count)
	l.CLI("call", "cancel", byID)
	l.WantText("the calls that the last release's flowcli cancels", l.tryWith(released, cancel...).Stdout, byOldFilter+"\n")
	byFilter := l.Submit("app.work", "3")
	wantRefusal(current, cancel)
	l.WantText("the state of the reachable call", l.Call(byFilter).State, "cancelled")
	wantRefusal(current, cancel) // it now finds no call

	l.Must(l.Network.Start())
	l.AwaitReady()
	l.Until("the command to succeed again", chaos.Soon, func() bool { return l.tryWith(current, cancel...).Code == 0 })
	wantMentions(t, "the count after the remedy", l.CLI(count...), "n=3")
}
