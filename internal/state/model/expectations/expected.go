package expectations

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/apply"
	"github.com/elasticcode/flow/internal/state/model/apps"
	"github.com/elasticcode/flow/internal/state/model/auditlog"
	"github.com/elasticcode/flow/internal/state/model/deployed"
	"github.com/elasticcode/flow/internal/state/model/external"
	"github.com/elasticcode/flow/internal/state/model/mailboxes"
	"github.com/elasticcode/flow/internal/state/model/shards"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/partition/state/gap"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// An expected socket holds the calls of a function that no version declares yet. It is paused, and its
// task is retired unless the function exists already. A version's declaration adopts it. Otherwise it
// is abandoned, and its calls become dead letters. expected_route.go chooses its processor.

const (
	opExpect     = "wait for"
	TakenByOther = "another processor has declared the socket"

	// MaxExpectedSockets is the number of sockets that one processor can expect.
	MaxExpectedSockets = 100
	// MaxAbandonedNames limits the names that a processor refuses until its next takeover.
	MaxAbandonedNames = 1000
	// firstExpectedAudit keeps these audit records apart from the others of their log entry.
	firstExpectedAudit = 1 << 24
)

// KnowsWaitForCode returns an error below LevelExpectedSockets.
func KnowsWaitForCode(view kv.View, op, subject string) *messages.Error {
	if level := store.FeatureLevel(view); level < messages.LevelExpectedSockets {
		return messages.Errorf(store.LowLevelKind(level), op, subject, "upgrade required: the network is at feature level %d, but --wait-for-code needs level %d", level, messages.LevelExpectedSockets).
			WithHint("flowcli upgrade check lists the nodes that need an upgrade")
	}
	return nil
}

func CheckWaitForCode(c Context, op string, o *messages.Object) *messages.Error {
	p := o.GetProcessor()
	if !store.KnowsExpected(c) {
		return nil
	}
	if p.WaitForCode > 0 && !p.External {
		return messages.Errorf(messages.Invalid, op, o.Name, "--wait-for-code applies only to a processor on external nodes").
			WithHint("deploy the code before you call it")
	}
	return store.Within(op, o.Name, []store.Amount{{Name: store.WaitForCodeField, Value: p.WaitForCode, Limit: store.MaxMillis}})
}

// ExpectedUntil returns when the calls of an expected socket become dead letters. Time during which the
// network was down does not count.
func ExpectedUntil(view kv.View, socket *messages.Object) int64 {
	p := store.Load(view, messages.Kind_KIND_PROCESSOR, socket.GetSocket().Processor).GetProcessor()
	return socket.Created + gap.Load(view).After(socket.Created) + 1000*p.GetWaitForCode()
}

// OverdueProcessor returns a processor that has expected a socket for too long. If there is none, it
// returns when there will be one, or 0.
func OverdueProcessor(view kv.View, now int64) (id string, next int64) {
	for _, processor := range store.KeysBelow(view, []byte(store.ExpectationsPrefix)) {
		if sockets := deployed.StoredExpectations(view, processor).Sockets; len(sockets) > 0 {
			until := ExpectedUntil(view, store.Load(view, messages.Kind_KIND_SOCKET, sockets[0]))
			if until <= now {
				return processor, now
			}
			next = min(cmp.Or(next, until), until)
		}
	}
	return "", next
}

// ExpectSocket creates an expected socket, or changes nothing. If the name exists, it returns that socket.
func ExpectSocket(c Context, m *messages.ExpectSocket) *messages.Error {
	subject := "socket " + m.Name
	if refusal := cmp.Or(KnowsWaitForCode(c, opExpect, subject), store.CheckName(opExpect, m.Name)); refusal != nil {
		return refusal
	}
	if c.Reply().Object = store.Named(c, messages.Kind_KIND_SOCKET, m.Name); c.Reply().Object != nil {
		return nil
	}
	processor := store.Load(c, messages.Kind_KIND_PROCESSOR, m.Processor)
	if !WaitsForName(c, processor, m.Name) || m.Function == "" {
		return NobodyWaits(m.Name)
	}
	switch e := deployed.StoredExpectations(c, processor.Id); {
	case slices.Contains(e.Abandoned, m.Name):
		return messages.Errorf(messages.NotFound, opExpect, subject, "processor %s has already waited too long for its code", processor.Name).
			WithHint("deploy a version that declares it")
	case len(e.Sockets) >= MaxExpectedSockets:
		return messages.Errorf(messages.NotFound, opExpect, subject, "processor %s already waits for the code of too many sockets (limit %d)", processor.Name, MaxExpectedSockets).
			WithHint("flowcli status lists them")
	}
	over := kv.NewOverlay(c)
	draft := apply.Fork(c, over, nil)
	if refusal := createExpected(draft, processor, m); refusal != nil {
		return refusal
	}
	apply.Commit(c, over)
	c.Reply().Object, c.Reply().Deliveries = draft.Reply().Object, draft.Reply().Deliveries
	deployed.EditExpectations(c, processor.Id, func(e *messages.StoredExpectations) { e.Sockets = append(e.Sockets, c.Reply().Object.Id) })
	auditExpected(c, m.By, "add", c.Reply().Object, "expected by processor "+processor.Name)
	return nil
}

func createExpected(c Context, processor *messages.Object, m *messages.ExpectSocket) *messages.Error {
	id := store.TaskID(processor.Id, m.Function)
	switch task := store.Named(c, messages.Kind_KIND_TASK, processor.Name+"."+m.Function); {
	case task == nil:
		f := &messages.Function{Name: m.Function, Retired: true, Edition: m.Edition}
		if f.Edition == 0 {
			f.Edition = cmp.Or(processor.GetProcessor().Edition, deployed.DefaultEdition(c))
		}
		if m.Durable {
			f.Kind = messages.FunctionKind_FUNCTION_DURABLE
		}
		for _, other := range store.Tasks(c, processor.Id) {
			if !other.GetTask().Retired {
				f.Edition = other.GetTask().Edition
			}
		}
		c.SetFunction(processor, f)
	case task.Id != id || task.GetTask().Kind.Method():
		return NobodyWaits(m.Name)
	}
	queue, refusal := apps.AppQueue(c, processor)
	if refusal != nil {
		return refusal
	}
	o := store.Made(processor, messages.Kind_KIND_SOCKET, store.Derive(processor.Id, "socket", m.Name, fmt.Sprint(c.Index())), m.Name)
	o.Transferred, o.Spec = 0, &messages.Object_Socket{Socket: &messages.Socket{Processor: processor.Id, Task: id, Queue: queue}}
	if refusal := c.CheckNewSocket(opExpect, o); refusal != nil {
		return refusal
	}
	o.GetSocket().Expected = true
	c.Save(o)
	updateMissing(c, processor)
	c.Configure(o)
	c.Reply().Object = o
	return nil
}

// updateMissing notifies a processor's partition of the functions that its versions lack. A takeover
// resumes an expected socket before the partition has the new version, and the old one must not get its calls.
func updateMissing(c Context, processor *messages.Object) {
	if store.HasVersions(c, processor.Id) {
		s := external.ReadVersions(c, processor).CountNodes(c)
		s.Missing = external.MissingFunctions(c, processor.Id)
		external.SaveVersions(c, s)
		external.SaveRouting(c, s)
		c.ConfigureProcessor(processor)
	}
}

// AdoptExpected lets an expected socket run the function that a version declares for it. The caller's
// idea of that function does not count.
func AdoptExpected(c Context, o *messages.Object, function string) {
	s := o.GetSocket()
	guessed := s.Task
	if task := store.Load(c, messages.Kind_KIND_TASK, store.TaskID(s.Processor, function)); task != nil {
		s.Task, s.Function, s.Kind = task.Id, function, task.GetTask().Kind
		mailboxes.FollowBatch(c, s)
	}
	Stop(c, o)
	c.Save(o)
	c.Configure(o)
	dropUnusedTask(c, guessed)
	auditExpected(c, nil, "update", o, "declared")
}

// Stop takes a socket off its processor's record. The caller saves or removes the socket.
func Stop(c Context, o *messages.Object) {
	if store.IsExpected(c, o) {
		o.GetSocket().Expected = false
		deployed.EditExpectations(c, o.GetSocket().Processor, func(e *messages.StoredExpectations) {
			e.Sockets = slices.DeleteFunc(e.Sockets, func(id string) bool { return id == o.Id })
		})
	}
}

func dropUnusedTask(c Context, id string) {
	if task := store.Load(c, messages.Kind_KIND_TASK, id); task.GetTask().GetRetired() && !store.Refers(c, store.ReferenceTo(task), messages.Kind_KIND_SOCKET) {
		c.RemoveTask(task)
		apps.DropDeclarations(c, task.GetTask().Processor, task.GetTask().Function)
	}
}

// AbandonSockets abandons the expected sockets of a processor whose time is over.
func AbandonSockets(c Context, m *messages.AbandonSockets) {
	processor := store.Load(c, messages.Kind_KIND_PROCESSOR, m.Processor)
	for _, o := range store.LoadAll(c, messages.Kind_KIND_SOCKET, deployed.StoredExpectations(c, m.Processor).Sockets) {
		if ExpectedUntil(c, o) > c.Now() {
			continue
		}
		limit := time.Duration(processor.GetProcessor().WaitForCode) * time.Millisecond
		Abandon(c, o, fmt.Sprintf("no version of processor %s declared the socket in time (--wait-for-code %v)", processor.Name, limit))
		c.LeaveQueue(o.GetSocket().Queue)
		deployed.EditExpectations(c, processor.Id, func(e *messages.StoredExpectations) {
			e.Abandoned = append(e.Abandoned[max(len(e.Abandoned)+1-MaxAbandonedNames, 0):], o.Name)
		})
		updateMissing(c, processor)
	}
}

// Abandon turns the calls of an expected socket into dead letters. The name is free immediately, because
// another processor may be declaring it. The caller must call LeaveQueue.
func Abandon(c Context, o *messages.Object, reason string) {
	s := o.GetSocket()
	c.DeletePlugs(c.PlugsOf(o))
	last := c.ConfigurationOf(o)
	last.Abandoned = reason
	shards.SendSocket(c, o, last)
	for _, to := range shard.All(s) {
		c.Send(to, &messages.RemoveSocket{Socket: o.Id, Force: true})
	}
	c.Unbind(s.Queue, o.Id)
	Stop(c, o)
	c.Remove(o)
	dropUnusedTask(c, s.Task)
	auditExpected(c, nil, "delete", o, reason)
}

// DisplacedBy returns the socket that another processor expects under a new socket's name, or nil.
func DisplacedBy(c Context, o *messages.Object) *messages.Object {
	if o.Kind != messages.Kind_KIND_SOCKET {
		return nil
	}
	if there := store.Named(c, o.Kind, o.Name); store.IsExpected(c, there) && there.GetSocket().Processor != store.Find(c, messages.Kind_KIND_PROCESSOR, o.GetSocket().Processor).GetId() {
		return there
	}
	return nil
}

func auditExpected(c Context, by *messages.By, verb string, o *messages.Object, detail string) {
	r := &messages.Audited{Index: c.Index(), Place: firstExpectedAudit, Time: c.Now(), User: by.GetUser(), Token: by.GetToken(), Address: by.GetAddress(), Node: by.GetNode(),
		Verb: verb, Kind: o.Kind, Name: o.Name, Id: o.Id, Detail: detail}
	for range c.Scan(store.AuditKey(c.Index(), firstExpectedAudit), store.AuditKey(c.Index()+1, 0)) {
		r.Place++
	}
	c.Set(store.AuditKey(r.Index, r.Place), store.Encode(r))
	auditlog.Trim(c)
}
