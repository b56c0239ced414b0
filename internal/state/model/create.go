package model

import (
	"github.com/elasticcode/flow/messages"
)

// create adds an object. The same object again, with its id, is no error: it
// is a proposal that was sent twice.
func (c *change) create(m *messages.Create) *messages.Error {
	o := m.GetObject()
	if o == nil {
		return messages.Errorf(messages.Invalid, "add object", "", "the command contains no object")
	}
	op := "add " + o.Kind.Word()
	o = c.withEvaluatorSettings(o)
	check, refusal := c.checker(op, o)
	if refusal != nil {
		return refusal
	}
	if refusal := checkName(op, o.Name); refusal != nil {
		return refusal
	}
	if refusal := c.checkEvaluatorName(op, o); refusal != nil {
		return refusal
	}
	if !isID(o.Id) {
		return messages.Errorf(messages.Invalid, op, o.Name, "invalid ID %q", o.Id).WithHint("IDs are UUIDs")
	}
	if known := load(c, o.Kind, o.Id); known != nil {
		if known.Name != o.Name {
			return messages.Errorf(messages.Conflict, op, o.Name, "ID %s already belongs to %s", o.Id, known.Name)
		}
		c.reply.Object = known
		return nil
	}
	displaced := c.displacedBy(o)
	if refusal := checkFree(c, op, o); refusal != nil && displaced == nil {
		return refusal
	}
	fresh := &messages.Object{Id: o.Id, Name: o.Name, Kind: o.Kind, Owner: o.Owner, Spec: clone(o).Spec,
		Status: Ready, RequestedStatus: Ready, Enabled: true}
	if c.isEvaluatorCopy(o) {
		fresh.Enabled = o.Enabled
	}
	if o.Kind == messages.Kind_KIND_PROCESSOR {
		fresh.RequestedStatus = o.RequestedStatus
		c.chooseConcurrency(fresh.GetProcessor(), m.Functions)
	}
	if c.together != nil {
		fresh.Document = o.Document // what is added alone had none before LevelCompose
	}
	if refusal := check(fresh); refusal != nil {
		return refusal
	}
	if fresh.Kind == messages.Kind_KIND_PROCESSOR {
		c.setApart(nil, fresh, m.By)
		if fresh.GetProcessor().ManageSockets && len(m.Sockets) > 0 {
			return c.createManaged(op, fresh, m)
		}
		return c.createProcessor(op, fresh, m.Functions)
	}
	if displaced != nil {
		c.abandon(displaced, takenByOther)
		defer c.leaveQueue(displaced.GetSocket().Queue) // the new socket may use the same queue
	}
	c.save(fresh)
	c.configure(fresh)
	c.reply.Object = fresh
	return nil
}

// checker gives what validates and completes an object that people may add.
func (c *change) checker(op string, o *messages.Object) (check func(o *messages.Object) *messages.Error, refusal *messages.Error) {
	fits := false
	switch o.Kind {
	case messages.Kind_KIND_QUEUE:
		fits = o.GetQueue() != nil
		check = func(o *messages.Object) *messages.Error { return c.checkNewQueue(op, o) }
	case messages.Kind_KIND_PROCESSOR:
		fits = o.GetProcessor() != nil
		check = func(o *messages.Object) *messages.Error { return c.checkNewProcessor(op, o) }
	case messages.Kind_KIND_SOCKET:
		fits = o.GetSocket() != nil
		check = func(o *messages.Object) *messages.Error { return c.checkNewSocket(op, o) }
	case messages.Kind_KIND_PLUG:
		fits = o.GetPlug() != nil
		check = func(o *messages.Object) *messages.Error {
			o.GetPlug().Added, o.GetPlug().Place = c.index, c.nextPlace()
			return c.checkPlug(op, o)
		}
	case messages.Kind_KIND_USER:
		fits = o.GetUser() != nil
		check = func(o *messages.Object) *messages.Error { return c.checkUser(op, o) }
	case messages.Kind_KIND_ROLE:
		fits = o.GetRole() != nil
		check = func(o *messages.Object) *messages.Error { return c.checkRole(op, o) }
	case messages.Kind_KIND_TOKEN:
		fits = o.GetToken() != nil
		check = func(o *messages.Object) *messages.Error { return c.checkToken(op, o) }
	case messages.Kind_KIND_SECRET:
		fits = o.GetSecret() != nil
		check = func(o *messages.Object) *messages.Error { return c.checkSecret(op, o) }
	case messages.Kind_KIND_SINK:
		fits = o.GetSink() != nil
		check = func(o *messages.Object) *messages.Error { return c.checkSink(op, o) }
	case messages.Kind_KIND_SOURCE:
		if refusal := KnowsSources(c, op, o.Name); refusal != nil {
			return nil, refusal
		}
		fits = o.GetSource() != nil
		check = func(o *messages.Object) *messages.Error { return c.checkNewSource(op, o) }
	case messages.Kind_KIND_JOIN_TOKEN:
		if refusal := KnowsRoles(c, op, o.Name); refusal != nil {
			return nil, refusal
		}
		fits = o.GetJoinToken() != nil
		check = func(o *messages.Object) *messages.Error { return c.checkJoinToken(op, o) }
	case messages.Kind_KIND_QUOTA:
		if refusal := KnowsDemand(c, op, o.Name); refusal != nil {
			return nil, refusal
		}
		fits = o.GetQuota() != nil
		check = func(o *messages.Object) *messages.Error { return c.checkQuota(op, o) }
	case messages.Kind_KIND_SCHEDULER:
		if refusal := KnowsSchedulers(c, op, o.Name); refusal != nil {
			return nil, refusal
		}
		fits = o.GetScheduler() != nil
		check = func(o *messages.Object) *messages.Error { return c.checkNewScheduler(op, o) }
	default:
		return nil, messages.Errorf(messages.Invalid, op, o.Name, "%s", whyNotAdded(o.Kind))
	}
	if !fits {
		return nil, messages.Errorf(messages.Invalid, op, o.Name, "the object's kind is %s, but it has no settings of that kind", o.Kind.Word())
	}
	return check, nil
}

// whyNotAdded says where the objects of a kind come from that people do not
// add themselves.
func whyNotAdded(kind messages.Kind) string {
	switch kind {
	case messages.Kind_KIND_NODE, messages.Kind_KIND_AGENT:
		return "a node and its agent are added automatically when the node is started with --join"
	case messages.Kind_KIND_TASK, messages.Kind_KIND_ARGUMENT:
		return "tasks and their arguments are read from a processor's code; add a processor instead"
	case messages.Kind_KIND_WORKER, messages.Kind_KIND_DEPLOYMENT:
		return "deployments and workers are derived from a processor's concurrency; add a processor or update its concurrency"
	case messages.Kind_KIND_JOIN_TOKEN:
		return "add a new join token, and delete the old one"
	case messages.Kind_KIND_NETWORK:
		return "a network is created when its first node starts"
	}
	return "permissions are granted to users and roles: flowcli add privilege -u USER -n RIGHT"
}

// configure tells the partition of a socket, or the partitions of a queue's or of
// all sockets, what has changed.
func (c *change) configure(o *messages.Object) {
	switch o.Kind {
	case messages.Kind_KIND_SOCKET:
		c.configureSocket(o)
		linkStallSocket(c, o)
		c.shareExpiry(o)
		c.regrouped(o)
		c.bind(o)
		c.configureQueue(o.GetSocket().Queue)
	case messages.Kind_KIND_PLUG:
		c.rewired(nil, []*messages.Object{o})
		c.configureQueue(o.GetPlug().Queue)
	case messages.Kind_KIND_QUEUE:
		sockets := referring(c, reference{o.Kind, o.Id}, messages.Kind_KIND_SOCKET)
		for _, socket := range sockets {
			c.configureSocket(socket)
		}
		c.regrouped(sockets...)
		c.configureQueue(o.Id)
	case messages.Kind_KIND_QUOTA:
		c.quotasChanged()
	case messages.Kind_KIND_SECRET:
		c.renewSecret(o.Name)
	case messages.Kind_KIND_SINK:
		for _, socket := range all(c, messages.Kind_KIND_SOCKET) {
			c.configureSocket(socket)
		}
		c.configureWorkflows()
	case messages.Kind_KIND_NETWORK:
		for _, socket := range all(c, messages.Kind_KIND_SOCKET) {
			c.configureSocket(socket)
		}
		for _, queue := range all(c, messages.Kind_KIND_QUEUE) {
			c.configureQueue(queue.Id)
		}
		if FeatureLevel(c) >= messages.LevelWorkflowRetention {
			c.configureWorkflows()
		}
	}
}
