package model_test

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/internal/state/model"
	. "github.com/elasticcode/flow/internal/state/model/modeltest"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
)

func TestUpdateChangesTheNamedFieldsOnly(t *testing.T) {
	w := Founded(t, 4)
	w.Sample()
	before := w.Get(messages.Kind_KIND_SOCKET, "s")
	update := &messages.Update{Kind: messages.Kind_KIND_SOCKET, Name: "s", Fields: []string{"socket.retries"},
		Object: &messages.Object{Name: "other", Owner: "bob", Spec: &messages.Object_Socket{Socket: &messages.Socket{Retries: proto.Int32(0), Ordered: true, Partition: 2}}}}
	w.Do(update)
	after := w.Get(messages.Kind_KIND_SOCKET, "s")
	want := store.Clone(before)
	want.GetSocket().Retries = proto.Int32(0)
	want.Version, want.Lastupdated = w.Index, w.Now
	if !proto.Equal(after, want) {
		t.Errorf("after:  %v\nwanted: %v", after, want)
	}
	version := after.Version
	w.Do(update)
	if w.Get(messages.Kind_KIND_SOCKET, "s").Version != version {
		t.Error("an update that changes nothing raised the version")
	}
	update.Object.GetSocket().Retries = nil
	w.Do(update)
	if s := w.Get(messages.Kind_KIND_SOCKET, "s").GetSocket(); s.Retries != nil {
		t.Error("an absent value did not clear the override")
	}
}

func TestUpdateRefusesWhatIsNotSettable(t *testing.T) {
	w := Founded(t, 4)
	w.Sample()
	update := func(kind messages.Kind, name string, fields ...string) *messages.Update {
		return &messages.Update{Kind: kind, Name: name, Fields: fields, Object: &messages.Object{}}
	}
	for _, test := range []struct {
		kind  messages.Kind
		name  string
		field string
		words []string
	}{
		{messages.Kind_KIND_SOCKET, "s", "socket.partition", []string{"socket.partition", "socket.ordered"}},
		{messages.Kind_KIND_SOCKET, "s", "socket.function", []string{"socket.function"}},
		{messages.Kind_KIND_SOCKET, "s", "requested_status", []string{"requested_status"}},
		{messages.Kind_KIND_PROCESSOR, "p", "processor.partition", []string{"processor.concurrency"}},
		{messages.Kind_KIND_PROCESSOR, "p", "name", []string{"name"}},
		{messages.Kind_KIND_PROCESSOR, "p", "processor.retries", []string{"no processor"}},
		{messages.Kind_KIND_TASK, "p.f", "task.code", []string{"processor"}},
		{messages.Kind_KIND_DEPLOYMENT, "p@a", "deployment.cpus", []string{"concurrency"}},
	} {
		w.Refused(update(test.kind, test.name, test.field), messages.Invalid, test.words...)
	}
	w.Refused(update(messages.Kind_KIND_QUEUE, "q"), messages.Invalid, "no field", "queue.max_length")
	w.Refused(update(messages.Kind_KIND_QUEUE, "qq", "queue.expires"), messages.NotFound, "qq", "nearest: q")
	stale := update(messages.Kind_KIND_PROCESSOR, "p", "enabled")
	stale.Expect = 1
	w.Refused(stale, messages.Conflict, "version")
	bad := update(messages.Kind_KIND_PROCESSOR, "p", "processor.concurrency")
	bad.Object.Spec = &messages.Object_Processor{Processor: &messages.Processor{Concurrency: -2}}
	w.Refused(bad, messages.Invalid, "-2")
	bad.Fields = []string{"requested_status"}
	bad.Object.RequestedStatus = "dancing"
	w.Refused(bad, messages.Invalid, "dancing", "paused")
	strategy := update(messages.Kind_KIND_SCHEDULER, "default", "scheduler.strategy")
	strategy.Object.Spec = &messages.Object_Scheduler{Scheduler: &messages.Scheduler{Strategy: "LAZY"}}
	w.Refused(strategy, messages.Invalid, "LAZY", "EFFICIENT")
}

// Whoever adds a field to model.proto, or an option to one, is asked here: may people change it?
func TestWhatOnlyTheNetworkKnowsIsNotSettable(t *testing.T) {
	for kind, fields := range map[messages.Kind]string{
		messages.Kind_KIND_QUEUE:     "partition unused_since",
		messages.Kind_KIND_PROCESSOR: "partition shard_partitions open_shards requested_partition shortfall builtin_echo restarted serving proven given_up canary_run locked_by previous_commit commit_level commit_edition rolled_back secrets_changed manifest_revision manifest_digest warnings target concurrency_pending node_concurrency node_cpus call_target",
		messages.Kind_KIND_SOCKET:    "processor task function partition shard_partitions deleting kind batch expected subscriptions",
		messages.Kind_KIND_PLUG:      "processor added place",
		messages.Kind_KIND_USER:      "service inherits password oidc",
		messages.Kind_KIND_SECRET:    "value used_by",
		messages.Kind_KIND_SINK:      "behind since arrived missed reason error failing progress silent",
		messages.Kind_KIND_SOURCE:    "partition starts resumes report start_time declared_start",
		messages.Kind_KIND_NETWORK:   "network_id partitions feature_level former_ids recovered_from",
	} {
		spec := (&messages.Object{}).ProtoReflect().Descriptor().Fields().ByName(protoreflect.Name(kind.Word())).Message().Fields()
		may := store.Settable(kind)
		for i := range spec.Len() {
			name := string(spec.Get(i).Name())
			if slices.Contains(strings.Fields(fields), name) == slices.Contains(may, kind.Word()+"."+name) {
				t.Errorf("%s.%s: settable are %v", kind.Word(), name, may)
			}
		}
	}
}

// The commit is the same, and yet its environment is made and its workers start anew.
func TestRestartStartsTheSameCodeAgain(t *testing.T) {
	w := Founded(t, 4)
	w.Sample()
	w.Reports("a", "p", model.Running, 2, "")
	before := w.Processor("p").GetProcessor()
	again := &messages.Update{Kind: messages.Kind_KIND_PROCESSOR, Name: "p", Fields: []string{"requested_status", "processor.resolved_commit"}, Functions: FunctionsNamed("f", "g"),
		Object: &messages.Object{RequestedStatus: model.Running, Spec: &messages.Object_Processor{Processor: before}}}
	w.Do(again)
	o := w.Processor("p")
	if o.GetProcessor().Restarted <= before.Restarted || o.GetProcessor().ResolvedCommit != before.ResolvedCommit {
		t.Errorf("restarted at %d, before at %d, on %s", o.GetProcessor().Restarted, before.Restarted, o.GetProcessor().ResolvedCommit)
	}
	if o.Status != model.Running {
		t.Errorf("status %s, though its workers serve until others do", o.Status)
	}
}

func TestNewCommitBringsAndTakesTasks(t *testing.T) {
	w := Founded(t, 4)
	w.Sample()
	w.Acknowledge(1)
	w.Refused(Commit("c2", "f", "h"), messages.Conflict, "no longer has function g", "t", "f, h")
	w.Do(&messages.Delete{Kind: messages.Kind_KIND_SOCKET, Name: "t"})
	w.Acknowledge(1)

	more := Commit("c2", "f", "h")
	more.Functions[0].Parameters = more.Functions[0].Parameters[:1]
	w.Do(more)
	if names := w.Tasks("p"); names != "p.f p.h" {
		t.Errorf("tasks %v", names)
	}
	if arguments := model.TaskArguments(w.State, w.Get(messages.Kind_KIND_TASK, "p.f").Id); len(arguments) != 1 {
		t.Errorf("arguments of f: %v", store.NamesOf(arguments))
	}
	if o := w.Processor("p"); o.Status != model.Starting {
		t.Errorf("status %s until a worker of the new commit runs", o.Status)
	}
	sent := w.Sent(1)
	if len(sent) != 1 || sent[0].(*messages.ConfigureProcessor).Commit != "c2" {
		t.Errorf("sent %v, want the new commit", sent)
	}
	// The agent still tells of the old commit, then of the new one.
	o := w.Processor("p")
	w.Do(&messages.Report{Node: "node-a", Boot: 1, Deployments: []*messages.DeploymentReport{{Processor: o.Id, Commit: "c1", Status: model.Running, Running: 2, Epoch: w.Index}}})
	if w.Processor("p").Status != model.Starting {
		t.Error("workers of the old commit count for the new one")
	}
	w.Reports("a", "p", model.Running, 1, "")
	if w.Processor("p").Status != model.Running {
		t.Error("a worker of the new commit does not count")
	}
}

func TestRestartTriesAFailedBuildAgain(t *testing.T) {
	w := Founded(t, 4)
	w.Sample()
	w.Reports("a", "p", model.Failed, 0, "setup.py: boom")
	if o := w.Processor("p"); o.Status != model.Failed || o.Message != "setup.py: boom" {
		t.Fatalf("status %s, message %q", o.Status, o.Message)
	}
	old := w.Get(messages.Kind_KIND_DEPLOYMENT, "p@a").GetDeployment().Epoch
	w.Do(&messages.Update{Kind: messages.Kind_KIND_PROCESSOR, Name: "p", Fields: []string{"processor.resolved_commit"}, Functions: FunctionsNamed("f", "g"),
		Object: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{ResolvedCommit: "c1"}}}})
	d := w.Get(messages.Kind_KIND_DEPLOYMENT, "p@a")
	if w.Processor("p").Status != model.Starting || d.Status != model.Starting || d.GetDeployment().Epoch <= old {
		t.Errorf("after the restart the processor is %s, its deployment %v", w.Processor("p").Status, d)
	}
	late := &messages.Report{Node: "node-a", Boot: 1, Deployments: []*messages.DeploymentReport{{Processor: ID("processor p"), Commit: "c1", Status: model.Failed, Epoch: old}}}
	w.Do(late)
	if w.Processor("p").Status != model.Starting {
		t.Error("the failure from before the restart counts")
	}
	late.Deployments[0].Epoch = w.Index
	w.Do(late)
	if w.Processor("p").Status != model.Failed {
		t.Error("a new failure does not count")
	}
}

func TestStartForgetsFailuresFromBeforeTheStop(t *testing.T) {
	w := Founded(t, 4)
	w.Sample()
	old := w.Index
	w.Ask("p", model.Stopped)
	w.Ask("p", model.Running)
	w.Do(&messages.Report{Node: "node-a", Boot: 1, Deployments: []*messages.DeploymentReport{{Processor: ID("processor p"), Commit: "c1", Status: model.Failed, Epoch: old}}})
	if status := w.Processor("p").Status; status != model.Starting {
		t.Errorf("%s by a failure from before the stop", status)
	}
}

func TestRestartOfWhatRunsChangesNothing(t *testing.T) {
	w := Founded(t, 4)
	w.Sample()
	w.Reports("a", "p", model.Running, 2, "")
	before := w.State.Clone()
	restart := &messages.Update{Kind: messages.Kind_KIND_PROCESSOR, Name: "p", Fields: []string{"processor.resolved_commit"}, Functions: FunctionsNamed("f", "g"),
		Object: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{ResolvedCommit: "c1"}}}}
	w.Do(restart)
	// The first restart records that the code has replaced itself, which gives no warning.
	replaced := store.Path(store.ReplacedCodesPrefix, w.Processor("p").Id)
	record, _ := w.State.Get(replaced)
	before.Set(replaced, record)
	if difference := FirstDifference(before, w.State); difference != "" {
		t.Errorf("%s changed", difference)
	}
	w.Ignores(restart)
}

func TestStatusFollowsWhatIsRequestedAndWhatRuns(t *testing.T) {
	w := Founded(t, 4)
	w.Sample()
	status := func(want, message string) {
		t.Helper()
		if o := w.Processor("p"); o.Status != want || o.Message != message {
			t.Errorf("status %s (%s), want %s (%s)", o.Status, o.Message, want, message)
		}
		var told *messages.ConfigureProcessor
		for _, m := range w.Sent(1) {
			if p, ok := m.(*messages.ConfigureProcessor); ok {
				told = p
			}
		}
		if told.Message != message {
			t.Errorf("the partition was told %q, want %q", told.Message, message)
		}
	}
	status(model.Starting, "starting workers on a")
	w.Reports("a", "p", model.Building, 0, "Collecting numpy")
	status(model.Starting, "building environment on a")
	w.Reports("a", "p", model.Running, 1, "")
	status(model.Running, "")
	w.Ask("p", model.Paused)
	status(model.Paused, "")
	if w.Deployed() != "p@a=2" {
		t.Errorf("paused: %s, want the slots kept", w.Deployed())
	}
	w.Ask("p", model.Running)
	status(model.Running, "")
	w.Ask("p", model.Stopped)
	status(model.Stopped, "")
	if w.Deployed() != "" {
		t.Errorf("stopped: %s", w.Deployed())
	}
	w.Ask("p", model.Running)
	status(model.Starting, "starting workers on a")
	w.Set("p", &messages.Processor{Hostname: "node-a"}, "processor.hostname")
	if host := w.Processor("p").GetProcessor().Hostname; host != "a" {
		t.Errorf("pinned to %q, want the node's name", host)
	}
	w.Do(&messages.NodeDown{Node: "node-a", Boot: 1, Reason: "gone"})
	status(model.Starting, "pinned node a is down")
	w.Set("p", &messages.Processor{}, "processor.hostname")
	status(model.Starting, "all eligible nodes are down or drained: a")
}
