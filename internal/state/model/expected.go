package model

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/gap"
	"github.com/elasticcode/flow/messages"
)

// An expected socket holds the calls of a function that no version declares yet. It is paused, and its
// task is retired unless the function exists already. A version's declaration adopts it. Otherwise it
// is abandoned, and its calls become dead letters. expected_route.go chooses its processor.

const (
	waitForCodeField = "processor.wait_for_code"
	opExpect         = "wait for"
	takenByOther     = "another processor has declared the socket"

	// MaxExpectedSockets is the number of sockets that one processor can expect.
	MaxExpectedSockets = 100
	// maxAbandonedNames limits the names that a processor refuses until its next takeover.
	maxAbandonedNames = 1000
	// firstExpectedAudit keeps these audit records apart from the others of their log entry.
	firstExpectedAudit = 1 << 24
)

func knowsExpected(view kv.View) bool { return FeatureLevel(view) >= messages.LevelExpectedSockets }

// KnowsWaitForCode returns an error below LevelExpectedSockets.
func KnowsWaitForCode(view kv.View, op, subject string) *messages.Error {
	if level := FeatureLevel(view); level < messages.LevelExpectedSockets {
		return messages.Errorf(LowLevelKind(level), op, subject, "upgrade required: the network is at feature level %d, but --wait-for-code needs level %d", level, messages.LevelExpectedSockets).
			WithHint("flowcli upgrade check lists the nodes that need an upgrade")
	}
	return nil
}

func (c *change) checkWaitForCode(op string, o *messages.Object) *messages.Error {
	p := o.GetProcessor()
	if !knowsExpected(c) {
		return nil
	}
	if p.WaitForCode > 0 && !p.External {
		return messages.Errorf(messages.Invalid, op, o.Name, "--wait-for-code applies only to a processor on external nodes").
			WithHint("deploy the code before you call it")
	}
	return within(op, o.Name, []amount{{waitForCodeField, p.WaitForCode, maxMillis}})
}

// IsExpected reports whether a socket waits for a version that declares it. The socket can be nil.
func IsExpected(view kv.View, socket *messages.Object) bool {
	return socket.GetSocket().GetExpected() && knowsExpected(view)
}

// ExpectedUntil returns when the calls of an expected socket become dead letters. Time during which the
// network was down does not count.
func ExpectedUntil(view kv.View, socket *messages.Object) int64 {
	p := load(view, messages.Kind_KIND_PROCESSOR, socket.GetSocket().Processor).GetProcessor()
	return socket.Created + gap.Load(view).After(socket.Created) + 1000*p.GetWaitForCode()
}

// OverdueProcessor returns a processor that has expected a socket for too long. If there is none, it
// returns when there will be one, or 0.
func OverdueProcessor(view kv.View, now int64) (id string, next int64) {
	for _, processor := range keysBelow(view, []byte(expectations)) {
		if sockets := storedExpectations(view, processor).Sockets; len(sockets) > 0 {
			until := ExpectedUntil(view, load(view, messages.Kind_KIND_SOCKET, sockets[0]))
			if until <= now {
				return processor, now
			}
			next = min(cmp.Or(next, until), until)
		}
	}
	return "", next
}

func storedExpectations(view kv.View, processor string) *messages.StoredExpectations {
	return readRecord(view, path(expectations, processor), new(messages.StoredExpectations))
}

func (c *change) editExpectations(processor string, edit func(*messages.StoredExpectations)) {
	e := storedExpectations(c, processor)
	if edit(e); len(e.Sockets)+len(e.Abandoned) == 0 {
		c.dropRecord(path(expectations, processor))
	} else {
		c.Set(path(expectations, processor), encode(e))
	}
}

// expectSocket creates an expected socket, or changes nothing. If the name exists, it returns that socket.
func (c *change) expectSocket(m *messages.ExpectSocket) *messages.Error {
	subject := "socket " + m.Name
	if refusal := cmp.Or(KnowsWaitForCode(c, opExpect, subject), checkName(opExpect, m.Name)); refusal != nil {
		return refusal
	}
	if c.reply.Object = named(c, messages.Kind_KIND_SOCKET, m.Name); c.reply.Object != nil {
		return nil
	}
	processor := load(c, messages.Kind_KIND_PROCESSOR, m.Processor)
	if !waitsForName(c, processor, m.Name) || m.Function == "" {
		return NobodyWaits(m.Name)
	}
	switch e := storedExpectations(c, processor.Id); {
	case slices.Contains(e.Abandoned, m.Name):
		return messages.Errorf(messages.NotFound, opExpect, subject, "processor %s has already waited too long for its code", processor.Name).
			WithHint("deploy a version that declares it")
	case len(e.Sockets) >= MaxExpectedSockets:
		return messages.Errorf(messages.NotFound, opExpect, subject, "processor %s already waits for the code of too many sockets (limit %d)", processor.Name, MaxExpectedSockets).
			WithHint("flowcli status lists them")
	}
	over := kv.NewOverlay(c.Tx)
	draft := &change{Tx: over, index: c.index, now: c.now}
	if refusal := draft.createExpected(processor, m); refusal != nil {
		return refusal
	}
	c.commit(over)
	c.reply.Object, c.reply.Deliveries = draft.reply.Object, draft.reply.Deliveries
	c.editExpectations(processor.Id, func(e *messages.StoredExpectations) { e.Sockets = append(e.Sockets, c.reply.Object.Id) })
	c.auditExpected(m.By, "add", c.reply.Object, "expected by processor "+processor.Name)
	return nil
}

func (c *change) createExpected(processor *messages.Object, m *messages.ExpectSocket) *messages.Error {
	id := taskID(processor.Id, m.Function)
	switch task := named(c, messages.Kind_KIND_TASK, processor.Name+"."+m.Function); {
	case task == nil:
		f := &messages.Function{Name: m.Function, Retired: true, Edition: m.Edition}
		if m.Durable {
			f.Kind = messages.FunctionKind_FUNCTION_DURABLE
		}
		for _, other := range c.tasks(processor.Id) {
			if !other.GetTask().Retired {
				f.Edition = other.GetTask().Edition
			}
		}
		c.setFunction(processor, f)
	case task.Id != id || task.GetTask().Kind.Method():
		return NobodyWaits(m.Name)
	}
	queue, refusal := c.appQueue(processor)
	if refusal != nil {
		return refusal
	}
	o := c.made(processor, messages.Kind_KIND_SOCKET, derive(processor.Id, "socket", m.Name, fmt.Sprint(c.index)), m.Name)
	o.Transferred, o.Spec = 0, &messages.Object_Socket{Socket: &messages.Socket{Processor: processor.Id, Task: id, Queue: queue}}
	if refusal := c.checkNewSocket(opExpect, o); refusal != nil {
		return refusal
	}
	o.GetSocket().Expected = true
	c.save(o)
	c.updateMissing(processor)
	c.configure(o)
	c.reply.Object = o
	return nil
}

// updateMissing notifies a processor's partition of the functions that its versions lack. A takeover
// resumes an expected socket before the partition has the new version, and the old one must not get its calls.
func (c *change) updateMissing(processor *messages.Object) {
	if hasVersions(c, processor.Id) {
		s := readVersions(c, processor).countNodes(c)
		s.Missing = missingFunctions(c, processor.Id)
		c.saveVersions(s)
		c.saveRouting(s)
		c.configureProcessor(processor)
	}
}

// routeExpected notifies a processor's partition of its queues before a version adopts an expected socket.
// Otherwise, the calls that waited for a new queue could start on the nodes of other queues.
func (c *change) routeExpected(s *versionSet) {
	if len(storedExpectations(c, s.processor.Id).Sockets) > 0 {
		c.saveVersions(s)
		c.saveRouting(s)
		c.configureProcessor(s.processor)
	}
}

// adoptExpected lets an expected socket run the function that a version declares for it. The caller's
// idea of that function does not count.
func (c *change) adoptExpected(o *messages.Object, function string) {
	s := o.GetSocket()
	guessed := s.Task
	if task := load(c, messages.Kind_KIND_TASK, taskID(s.Processor, function)); task != nil {
		s.Task, s.Function, s.Kind = task.Id, function, task.GetTask().Kind
	}
	c.stopExpecting(o)
	c.save(o)
	c.configure(o)
	c.dropUnusedTask(guessed)
	c.auditExpected(nil, "update", o, "declared")
}

// stopExpecting takes a socket off its processor's record. The caller saves or removes the socket.
func (c *change) stopExpecting(o *messages.Object) {
	if IsExpected(c, o) {
		o.GetSocket().Expected = false
		c.editExpectations(o.GetSocket().Processor, func(e *messages.StoredExpectations) {
			e.Sockets = slices.DeleteFunc(e.Sockets, func(id string) bool { return id == o.Id })
		})
	}
}

func (c *change) dropUnusedTask(id string) {
	if task := load(c, messages.Kind_KIND_TASK, id); task.GetTask().GetRetired() && !refers(c, reference{task.Kind, task.Id}, messages.Kind_KIND_SOCKET) {
		c.removeTask(task)
		c.dropDeclarations(task.GetTask().Processor, task.GetTask().Function)
	}
}

// abandonSockets abandons the expected sockets of a processor whose time is over.
func (c *change) abandonSockets(m *messages.AbandonSockets) {
	processor := load(c, messages.Kind_KIND_PROCESSOR, m.Processor)
	for _, o := range loadAll(c, messages.Kind_KIND_SOCKET, storedExpectations(c, m.Processor).Sockets) {
		if ExpectedUntil(c, o) > c.now {
			continue
		}
		limit := time.Duration(processor.GetProcessor().WaitForCode) * time.Millisecond
		c.abandon(o, fmt.Sprintf("no version of processor %s declared the socket in time (--wait-for-code %v)", processor.Name, limit))
		c.leaveQueue(o.GetSocket().Queue)
		c.editExpectations(processor.Id, func(e *messages.StoredExpectations) {
			e.Abandoned = append(e.Abandoned[max(len(e.Abandoned)+1-maxAbandonedNames, 0):], o.Name)
		})
		c.updateMissing(processor)
	}
}

// abandon turns the calls of an expected socket into dead letters. The name is free immediately, because
// another processor may be declaring it. The caller must call leaveQueue.
func (c *change) abandon(o *messages.Object, reason string) {
	s := o.GetSocket()
	c.deletePlugs(c.plugsOf(o))
	last := socketConfiguration(c, c.wires, o, load(c, messages.Kind_KIND_QUEUE, s.Queue).GetQueue())
	last.Abandoned = reason
	c.send(messages.GroupID(s.Partition), last)
	c.send(messages.GroupID(s.Partition), &messages.RemoveSocket{Socket: o.Id, Force: true})
	c.unbind(s.Queue, o.Id)
	c.stopExpecting(o)
	c.remove(o)
	c.dropUnusedTask(s.Task)
	c.auditExpected(nil, "delete", o, reason)
}

// displacedBy returns the socket that another processor expects under a new socket's name, or nil.
func (c *change) displacedBy(o *messages.Object) *messages.Object {
	if o.Kind != messages.Kind_KIND_SOCKET {
		return nil
	}
	if there := named(c, o.Kind, o.Name); IsExpected(c, there) && there.GetSocket().Processor != find(c, messages.Kind_KIND_PROCESSOR, o.GetSocket().Processor).GetId() {
		return there
	}
	return nil
}

// forgetAbandoned lets calls wait again for the names that a processor has abandoned.
func (c *change) forgetAbandoned(processor string) {
	if len(storedExpectations(c, processor).Abandoned) > 0 {
		c.editExpectations(processor, func(e *messages.StoredExpectations) { e.Abandoned = nil })
	}
}

func (c *change) auditExpected(by *messages.By, verb string, o *messages.Object, detail string) {
	r := &messages.Audited{Index: c.index, Place: firstExpectedAudit, Time: c.now, User: by.GetUser(), Token: by.GetToken(), Address: by.GetAddress(), Node: by.GetNode(),
		Verb: verb, Kind: o.Kind, Name: o.Name, Id: o.Id, Detail: detail}
	for range c.Scan(auditKey(c.index, firstExpectedAudit), auditKey(c.index+1, 0)) {
		r.Place++
	}
	c.Set(auditKey(r.Index, r.Place), encode(r))
	c.trimAudit()
}
