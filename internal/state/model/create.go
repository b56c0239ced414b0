package model

import (
	"github.com/elasticcode/flow/internal/state/model/accounts"
	"github.com/elasticcode/flow/internal/state/model/apps"
	"github.com/elasticcode/flow/internal/state/model/capacity"
	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/internal/state/model/connectors"
	"github.com/elasticcode/flow/internal/state/model/evaluators"
	"github.com/elasticcode/flow/internal/state/model/expectations"
	"github.com/elasticcode/flow/internal/state/model/external"
	"github.com/elasticcode/flow/internal/state/model/mailboxes"
	"github.com/elasticcode/flow/internal/state/model/pools"
	"github.com/elasticcode/flow/internal/state/model/secrets"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/internal/state/model/wiring"
	"github.com/elasticcode/flow/messages"
)

// Create adds an object. The same object again, with its id, is no error: it
// is a proposal that was sent twice.
func (c *change) Create(m *messages.Create) *messages.Error {
	o := m.GetObject()
	if o == nil {
		return messages.Errorf(messages.Invalid, "add object", "", "the command contains no object")
	}
	op := "add " + o.Kind.Word()
	o = evaluators.WithSettings(c, o)
	check, refusal := c.checker(op, o)
	if refusal != nil {
		return refusal
	}
	if refusal := store.CheckName(op, o.Name); refusal != nil {
		return refusal
	}
	if refusal := evaluators.CheckName(c, op, o); refusal != nil {
		return refusal
	}
	if !store.IsID(o.Id) {
		return messages.Errorf(messages.Invalid, op, o.Name, "invalid ID %q", o.Id).WithHint("IDs are UUIDs")
	}
	if known := store.Load(c, o.Kind, o.Id); known != nil {
		if known.Name != o.Name {
			return messages.Errorf(messages.Conflict, op, o.Name, "ID %s already belongs to %s", o.Id, known.Name)
		}
		c.reply.Object = known
		return nil
	}
	displaced := expectations.DisplacedBy(c, o)
	if refusal := store.CheckFree(c, op, o); refusal != nil && displaced == nil {
		return refusal
	}
	fresh := &messages.Object{Id: o.Id, Name: o.Name, Kind: o.Kind, Owner: o.Owner, Spec: store.Clone(o).Spec,
		Status: Ready, RequestedStatus: Ready, Enabled: true}
	if evaluators.IsCopy(c, o) {
		fresh.Enabled = o.Enabled
	}
	if o.Kind == messages.Kind_KIND_PROCESSOR {
		fresh.RequestedStatus = o.RequestedStatus
		capacity.ChooseConcurrency(c, fresh.GetProcessor(), m.Functions)
	}
	if c.together != nil {
		fresh.Document = o.Document // what is added alone had none before LevelCompose
	}
	if refusal := check(fresh); refusal != nil {
		return refusal
	}
	if fresh.Kind == messages.Kind_KIND_PROCESSOR {
		pools.SetApart(c, nil, fresh, m.By)
		if fresh.GetProcessor().ManageSockets && len(m.Sockets) > 0 {
			refusal = apps.CreateManaged(c, op, fresh, m)
		} else {
			refusal = c.CreateProcessor(op, fresh, m.Functions)
		}
		if refusal == nil {
			topics.RecordDeployer(c, nil, fresh, m.By)
		}
		return refusal
	}
	if t := fresh.GetJoinToken(); t != nil {
		t.Parent = pools.ParentToken(c, m.By)
	}
	if displaced != nil {
		expectations.Abandon(c, displaced, expectations.TakenByOther)
		defer c.LeaveQueue(displaced.GetSocket().Queue) // the new socket may use the same queue
	}
	c.Save(fresh)
	c.Configure(fresh)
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
		check = func(o *messages.Object) *messages.Error { return c.CheckNewSocket(op, o) }
	case messages.Kind_KIND_PLUG:
		fits = o.GetPlug() != nil
		check = func(o *messages.Object) *messages.Error {
			o.GetPlug().Added, o.GetPlug().Place = c.index, c.nextPlace()
			return c.checkPlug(op, o)
		}
	case messages.Kind_KIND_USER:
		fits = o.GetUser() != nil
		check = func(o *messages.Object) *messages.Error { return accounts.CheckUser(c, op, o) }
	case messages.Kind_KIND_ROLE:
		fits = o.GetRole() != nil
		check = func(o *messages.Object) *messages.Error { return accounts.CheckRole(c, op, o) }
	case messages.Kind_KIND_TOKEN:
		fits = o.GetToken() != nil
		check = func(o *messages.Object) *messages.Error { return accounts.CheckToken(c, op, o) }
	case messages.Kind_KIND_SECRET:
		fits = o.GetSecret() != nil
		check = func(o *messages.Object) *messages.Error { return secrets.CheckSecret(c, op, o) }
	case messages.Kind_KIND_SINK:
		fits = o.GetSink() != nil
		check = func(o *messages.Object) *messages.Error { return connectors.CheckSink(c, op, o) }
	case messages.Kind_KIND_SOURCE:
		if refusal := connectors.KnowsSources(c, op, o.Name); refusal != nil {
			return nil, refusal
		}
		fits = o.GetSource() != nil
		check = func(o *messages.Object) *messages.Error { return connectors.CheckNewSource(c, op, o) }
	case messages.Kind_KIND_JOIN_TOKEN:
		if refusal := pools.KnowsRoles(c, op, o.Name); refusal != nil {
			return nil, refusal
		}
		fits = o.GetJoinToken() != nil
		check = func(o *messages.Object) *messages.Error { return external.CheckJoinToken(c, op, o) }
	case messages.Kind_KIND_QUOTA:
		if refusal := capacity.KnowsDemand(c, op, o.Name); refusal != nil {
			return nil, refusal
		}
		fits = o.GetQuota() != nil
		check = func(o *messages.Object) *messages.Error { return capacity.CheckQuota(c, op, o) }
	case messages.Kind_KIND_SCHEDULER:
		if refusal := pools.KnowsSchedulers(c, op, o.Name); refusal != nil {
			return nil, refusal
		}
		fits = o.GetScheduler() != nil
		check = func(o *messages.Object) *messages.Error { return pools.CheckNewScheduler(c, op, o) }
	default:
		return nil, messages.Errorf(messages.Invalid, op, o.Name, "%s", store.WhyNotAdded(o.Kind))
	}
	if !fits {
		return nil, messages.Errorf(messages.Invalid, op, o.Name, "the object's kind is %s, but it has no settings of that kind", o.Kind.Word())
	}
	return check, nil
}

// Configure tells the partition of a socket, or the partitions of a queue's or of
// all sockets, what has changed.
func (c *change) Configure(o *messages.Object) {
	switch o.Kind {
	case messages.Kind_KIND_SOCKET:
		c.ConfigureSocket(o)
		mailboxes.LinkStallSocket(c, o)
		classes.ShareExpiry(c, o)
		wiring.Regrouped(c, o)
		c.bind(o)
		c.configureQueue(o.GetSocket().Queue)
	case messages.Kind_KIND_PLUG:
		wiring.Rewired(c, nil, []*messages.Object{o})
		c.configureQueue(o.GetPlug().Queue)
	case messages.Kind_KIND_QUEUE:
		sockets := store.Referring(c, store.ReferenceTo(o), messages.Kind_KIND_SOCKET)
		for _, socket := range sockets {
			c.ConfigureSocket(socket)
		}
		wiring.Regrouped(c, sockets...)
		c.configureQueue(o.Id)
	case messages.Kind_KIND_QUOTA:
		capacity.QuotasChanged(c)
	case messages.Kind_KIND_SECRET:
		secrets.Renew(c, o.Name)
	case messages.Kind_KIND_SINK:
		for _, socket := range store.All(c, messages.Kind_KIND_SOCKET) {
			c.ConfigureSocket(socket)
		}
		connectors.ConfigureWorkflows(c)
	case messages.Kind_KIND_NETWORK:
		for _, socket := range store.All(c, messages.Kind_KIND_SOCKET) {
			c.ConfigureSocket(socket)
		}
		for _, queue := range store.All(c, messages.Kind_KIND_QUEUE) {
			c.configureQueue(queue.Id)
		}
		if FeatureLevel(c) >= messages.LevelWorkflowRetention {
			connectors.ConfigureWorkflows(c)
		}
	}
}
