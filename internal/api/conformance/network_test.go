package conformance

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// A network has two processors with the functions of newFunctions. The processor shop is in partition 1
// and has slots. The processor idle is in partition 2 and has none, so its calls stay queued.
type network struct {
	*apitest.Server
	responses map[string]*response
	constants map[string]string
	socketIDs map[string]string
	parent    string
	user      string
	config    *api.Config
	node      fakeNode
}

// onNetwork runs a subtest with a new network and a fake clock.
func onNetwork(t *testing.T, name string, test func(*network)) {
	t.Run(name, func(t *testing.T) {
		for prefix, reason := range casesWithoutShards {
			if strings.HasPrefix(name, prefix) {
				conditions.Skip(t, reason, conditions.Sharded)
				avoided := shard.AvoidsHome // the case may add shards itself, and expect calls at home
				shard.AvoidsHome = false
				t.Cleanup(func() { shard.AvoidsHome = avoided })
			}
		}
		if strings.HasPrefix(name, "An export") { // it fails if its processor gets a shard meanwhile
			conditions.Skip(t, conditions.CannotHaveShards, conditions.Raised)
		}
		if strings.HasPrefix(name, "An erasure removes its keys from the audit log") { // each raise is an entry of that log
			conditions.Skip(t, conditions.CountsPerShard, conditions.Raised)
		}
		synctest.Test(t, func(t *testing.T) { test(newNetwork(t)) })
	})
}

func newNetwork(t *testing.T) *network {
	slots := ""
	if conditions.IsSharded() {
		conditions.Skip(t, "a case rewinds the state, but not the log", conditions.Leaks)
		if slices.Contains(conditions.Selected(t), conditions.Sharded) {
			slots = ", concurrency: 3" // for each shard, because the condition prevents the default of auto
		}
	} else {
		t.Setenv("CONDITIONS", "none") // Replaying hundreds of similar networks would add only time.
	}
	n := &network{responses: map[string]*response{}, socketIDs: map[string]string{}, user: "tester"}
	n.Server = apitest.Serve(t, addFakes, func(c *api.Config) { n.config = c })
	n.Stop() // The fake clock cannot advance while a goroutine waits for connections.
	n.check(<-n.Stopped)
	n.constants = map[string]string{"old": strings.Repeat("a", 40), "new": strings.Repeat("b", 40), "large": strings.Repeat("x", storedSize),
		"medium": strings.Repeat("x", 40_000), "blob": `{"$flow.blob":"data:;base64,aGk=","type":"","size":2}`}
	n.Commit, n.Functions, n.Finish, n.Live = n.constants["old"], newFunctions(), n.work, liveOutput
	n.OnQuery = func(q *messages.QueryRequest, view kv.View) (kv.View, error) {
		if q.GetNotifications().GetTimeout() > 0 { // The API relies on the replica to wait.
			time.Sleep(100 * time.Millisecond)
		}
		return view, nil
	}
	for i, name := range []string{"shop", "idle"} {
		n.do(`Objects/Create {object: {kind: KIND_QUEUE, name: %s-queue, queue: {qtype: direct}}}`, name)
		n.do(`Objects/Create {object: {kind: KIND_PROCESSOR, name: %s, processor: {gitrepo: "file:///repo", module: pyfi.processors.sample, requested_partition: %d%s}}}`, name, i+1, slots)
	}
	n.control("sockets shop.echo idle.echo")
	n.control("slots shop")
	return n
}

func (n *network) check(err error) {
	n.T.Helper()
	if err != nil {
		n.T.Fatal(err)
	}
}

// control runs a step that is not a request.
func (n *network) control(line string) {
	switch words := strings.Fields(line); words[0] {
	case "sockets": // creates sockets, each named PROCESSOR.FUNCTION
		for _, name := range words[1:] {
			processor, function, _ := strings.Cut(name, ".")
			r := n.do(`Objects/Create {object: {kind: KIND_SOCKET, name: %s, socket: {processor: %s, queue: %[2]s-queue, function: %s}}}`, name, processor, function)
			n.socketIDs[name] = n.text(r, "object.id")
		}
	case "slots": // gives a processor slots for its current code
		n.Grant(words[1], 3)
	case "healthy": // reports that a processor's code runs
		n.report(words[1], nil)
	case "push": // adds the commit $new, which lacks the named functions
		n.Commit = n.constants["new"]
		n.Functions = slices.DeleteFunc(newFunctions(), func(f *messages.Function) bool { return slices.Contains(words[1:], f.Name) })
	case "declare": // gives a function of the pushed code a setting, as FUNCTION NAME VALUE
		f := n.Functions[slices.IndexFunc(n.Functions, func(f *messages.Function) bool { return f.Name == words[1] })]
		f.Settings = []*messages.Setting{{Name: words[2], Value: words[3]}}
	case "wait": // advances the clock, and fires the partitions' timers
		duration, err := time.ParseDuration(words[1])
		n.check(err)
		time.Sleep(duration)
		for partition := 1; partition < len(n.Groups); partition++ {
			n.Must(messages.GroupID(partition), &messages.Tick{})
		}
	case "backlog": // submits 1,000 calls to each socket
		for _, name := range words[1:] {
			n.do(`Tasks/SubmitBatch {socket: %s, data: [%s]}`, name, strings.Repeat(`"[]", `, 1000))
		}
	case "outage": // leaves all later proposals without a response
		n.Stalled = true
	case "result-store": // deploys the Celery result store app.result-store
		const method = messages.CeleryResultsClass + ".get"
		n.Functions = nil
		n.do(`Objects/Create {object: {kind: KIND_PROCESSOR, name: app, processor: {gitrepo: "file:///repo", module: pyfi.processors.sample, app: celery}}}`)
		n.report("app", &messages.Manifest{Digest: "1", Sockets: []*messages.AppSocket{{Name: "app.result-store", Socket: &messages.Socket{Function: method}}},
			Functions: []*messages.Function{{Name: method, Kind: messages.FunctionKind_FUNCTION_METHOD}}})
	case "external": // creates an external processor that waits for code
		n.Must(messages.Meta, &messages.Create{Functions: n.Functions[:1], Object: &messages.Object{Id: uuid.NewString(), Name: words[1], Kind: messages.Kind_KIND_PROCESSOR,
			Spec: &messages.Object_Processor{Processor: &messages.Processor{External: true, WaitForCode: time.Hour.Milliseconds()}}}})
	case "edition-3": // deploys third.echo, which has edition 3
		for _, f := range n.Functions {
			f.Edition = 3
		}
		n.do(`Objects/Create {object: {kind: KIND_PROCESSOR, name: third, processor: {gitrepo: "file:///repo", module: pyfi.processors.sample}}}`)
		n.do(`Objects/Create {object: {kind: KIND_SOCKET, name: third.echo, socket: {processor: third, queue: shop-queue, function: echo}}}`)
		n.control("slots third")
	case "busy": // makes the node report a slot for each processor ID
		for id := range strings.SplitSeq(words[1], ",") {
			n.Busy = append(n.Busy, &messages.SlotInfo{ProcessorId: id})
		}
	case "parent": // sends later requests from a call's function
		n.parent = words[1]
	case "invalid-row": // rejects an outbox row for shop.echo, as KEY DIGEST
		letter := messages.RowLetterID("shop.echo", words[1], []byte(words[2]), 1).Bytes()
		n.Must(1, &messages.Ingest{Source: "outbox", Items: []*messages.IngestItem{{Name: "shop.echo", Invalid: "bad row", Letter: letter,
			Call: &messages.Enqueue{Id: letter, Socket: n.socketIDs["shop.echo"], Arguments: &messages.Arguments{}}}}})
	case "hub": // gives the node a hub for live reads, because the first one has stopped with the listener
		n.restart()
		n.T.Cleanup(func() { time.Sleep(time.Minute) }) // its goroutines end once they are unused
	case "history": // makes the node report rates and commits
		n.API = api.New(api.Config{}, n.Server, n.Server, fakeHistory{n.Server}, fakeHistory{n.Server})
	case "no-quorum": // makes the node report that partition 2 has no quorum
		n.API = api.New(api.Config{}, n.Server, n.Server, n.Server, lostQuorum{n.Server})
	default:
		n.controlNode(words[0], strings.TrimSpace(line[len(words[0]):]))
	}
	synctest.Wait()
}

// report sends an agent's report that a processor's code runs, and that its next code is ready.
func (n *network) report(processor string, manifest *messages.Manifest) {
	n.check(n.View(n.T.Context(), func(view kv.View, index uint64) error {
		o, _ := model.Get(view, messages.Kind_KIND_PROCESSOR, processor)
		p := o.GetProcessor()
		if manifest != nil {
			manifest.Revision = p.AppRevision()
		}
		n.Must(messages.Meta, &messages.Report{Node: apitest.NodeID, Boot: 1, Deployments: []*messages.DeploymentReport{{
			Processor: o.Id, Commit: cmp.Or(p.Serving.GetCommit(), p.ResolvedCommit), Status: model.Running, Running: 1, Epoch: index,
			NextCommit: p.ResolvedCommit, NextStatus: model.Ready, Manifest: manifest, ManifestDigest: manifest.GetDigest()}}})
		return nil
	}))
}
