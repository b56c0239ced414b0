package model

import (
	"cmp"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/internal/state/model/connectors"
	"github.com/elasticcode/flow/internal/state/model/mailboxes"
	"github.com/elasticcode/flow/internal/state/model/shards"
	"github.com/elasticcode/flow/internal/state/model/storage"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/internal/state/model/wiring"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
	codesetting "github.com/elasticcode/flow/messages/setting"
)

// CheckNewSocket refuses what cannot be a socket, and puts ids in the place of
// names.
func (c *change) CheckNewSocket(op string, o *messages.Object) *messages.Error {
	s := o.GetSocket()
	s.Deleting, s.Expected = false, s.Expected && !store.KnowsExpected(c)
	if topics.Enabled(c) {
		s.Subscriptions = nil
	}
	processor, refusal := store.Living(c, op, o.Name, messages.Kind_KIND_PROCESSOR, s.Processor)
	if refusal != nil {
		return refusal
	}
	wanted := s.Function
	if wanted == "" {
		wanted = s.Task
	}
	task, refusal := c.taskOf(op, o.Name, processor, wanted)
	if refusal != nil {
		return refusal
	}
	s.Processor, s.Task, s.Function = processor.Id, task.Id, task.GetTask().Function
	s.Partition = uint32(shard.Home(processor.GetProcessor(), shard.Identity))
	if shards.Enabled(c) {
		s.ShardPartitions = processor.GetProcessor().ShardPartitions
	}
	if FeatureLevel(c) >= messages.LevelDurable {
		s.Kind = task.GetTask().Kind
		classes.InheritExpiry(c, o)
	}
	mailboxes.FollowBatch(c, s)
	if refusal := c.checkSocket(op, o); refusal != nil {
		return refusal
	}
	if refusal := mailboxes.CheckPer(c, op, o); refusal != nil {
		return refusal
	}
	return c.checkSocketDelay(op, o)
}

// checkSocket refuses values that a socket cannot have.
func (c *change) checkSocket(op string, o *messages.Object) *messages.Error {
	s := o.GetSocket()
	queue, refusal := store.Living(c, op, o.Name, messages.Kind_KIND_QUEUE, s.Queue)
	if refusal != nil {
		return refusal
	}
	s.Queue = queue.Id
	invalid := func(format string, args ...any) *messages.Error {
		return messages.Errorf(messages.Invalid, op, o.Name, format, args...)
	}
	switch {
	case s.Correlate == wiring.ByNothing && FeatureLevel(c) < messages.LevelRuns:
		return invalid("cannot correlate by %q while a node runs an older version", s.Correlate).WithHint("leave it empty; gates do not join by run automatically until all nodes are upgraded")
	case s.Correlate != "" && s.Correlate != wiring.ByTracking && s.Correlate != wiring.ByNothing:
		return invalid("invalid correlate setting %q", s.Correlate).WithHint("leave it empty, or use %s or %s", wiring.ByTracking, wiring.ByNothing)
	case s.Overflow != "" && s.Overflow != "block" && s.Overflow != "dead_letter":
		return invalid("invalid overflow policy %q", s.Overflow).WithHint("use block or dead_letter")
	}
	if refusal := c.checkSocketQueue(op, o, queue); refusal != nil {
		return refusal
	}
	if refusal := cmp.Or(mailboxes.CheckMailbox(c, op, o), mailboxes.CheckStallSettings(c, op, o)); refusal != nil {
		return refusal
	}
	if refusal := checkSchedule(op, o); refusal != nil {
		return refusal
	}
	if refusal := store.CheckRate(op, o.Name, &s.Ratelimit); refusal != nil {
		return refusal
	}
	if refusal := store.CheckRetries(op, o.Name, int64(s.GetRetries()), s.GetRetrydelay(), s.NoRetry); refusal != nil {
		return refusal
	}
	return store.Within(op, o.Name, []store.Amount{
		{Name: "timelimit", Value: s.GetTimelimit(), Limit: store.MaxMillis}, {Name: "gate_timeout", Value: s.GateTimeout, Limit: store.MaxMillis}, {Name: "keep_bytes", Value: storage.KeepBytes(c, s), Limit: store.MaxAmount},
	}, storage.AmountsKept(s)...)
}

// checkSocketQueue refuses a binding that does not fit the queue, and a socket
// too many.
func (c *change) checkSocketQueue(op string, o, queue *messages.Object) *messages.Error {
	if refusal := topics.CheckMember(op, o.Name, queue); refusal != nil {
		return refusal
	}
	if err := checkBinding(queue.GetQueue().Qtype, o.GetSocket().Binding); err != nil {
		return messages.Errorf(messages.Invalid, op, o.Name, "binding to %s queue %s: %v", queue.GetQueue().Qtype, queue.Name, err)
	}
	if _, there := c.Get(store.ReferrerKey(store.ReferenceTo(queue), o)); !there && store.Counted(c, store.QueueCount(queue.Id)) >= messages.MaxBindings {
		return messages.Errorf(messages.Exhausted, op, o.Name, "queue %s has reached the limit of %d sockets", queue.Name, messages.MaxBindings).
			WithHint("add another queue")
	}
	return nil
}

// checkSocketDelay looks at a socket's delay together with the retries, which it
// may leave to its processor.
func (c *change) checkSocketDelay(op string, o *messages.Object) *messages.Error {
	s := o.GetSocket()
	retries := store.Load(c, messages.Kind_KIND_PROCESSOR, s.Processor).GetProcessor().GetRetries()
	if s.Retries != nil {
		retries = *s.Retries
	}
	return store.CheckDelay(op, o.Name, retries, s.GetRetrydelay())
}

// ConfigureSocket tells its partition what has changed of a socket.
func (c *change) ConfigureSocket(o *messages.Object) {
	if o.Status == Deleting {
		return
	}
	m := c.ConfigurationOf(o)
	rerouted := shards.Route(c, o, m)
	if c.IsNews(o, m) {
		shards.SendSocket(c, o, m)
	}
	if rerouted {
		shards.Announce(c, o)
		c.rebind(o)
	}
}

// rebind sends a socket's new route to its queue and its topics. A new socket is bound when it is configured.
func (c *change) rebind(o *messages.Object) {
	if _, isBound := c.Get(store.BoundKey(o.GetSocket().Queue, o.Id)); isBound {
		c.bind(o)
	}
	topics.Rebind(c, o)
}

// IsWebhook reports whether timeouts wait for a socket's calls, and its answers count from their acceptance.
func IsWebhook(view kv.View, o *messages.Object) bool {
	return FeatureLevel(view) >= messages.Level080 && store.Load(view, messages.Kind_KIND_TASK, o.GetSocket().GetTask()).GetTask().GetWebhook() != nil
}

// HookEvent returns the event for which a socket's method is its class's hook, or "".
func HookEvent(view kv.View, o *messages.Object) string {
	if !o.GetSocket().GetKind().Method() || FeatureLevel(view) < messages.Level080 {
		return ""
	}
	if task := store.Load(view, messages.Kind_KIND_TASK, o.GetSocket().Task).GetTask(); !task.GetRetired() {
		return codesetting.HookEvent(task.GetSettings())
	}
	return ""
}

// Hooks returns the socket IDs of a class's hooks, by the names of their methods.
func Hooks(view kv.View, processor *messages.Object, class string) map[string]string {
	hooks := map[string]string{}
	for _, method := range store.KeysBelow(view, store.NameKey(messages.Kind_KIND_TASK, processor.Name+"."+class+".")) {
		task := store.Reference{Kind: messages.Kind_KIND_TASK, ID: store.TaskID(processor.Id, class+"."+method)}
		for _, o := range store.Referring(view, task, messages.Kind_KIND_SOCKET) {
			if HookEvent(view, o) != "" {
				hooks[method] = o.Id
			}
		}
	}
	return hooks
}

// socketConfiguration is what a partition needs of a socket and its queue. The
// plugs of the network are asked for only if it has any.
func socketConfiguration(view kv.View, w func() *wiring.Graph, o *messages.Object, q *messages.Queue) *messages.ConfigureSocket {
	s := o.GetSocket()
	m := &messages.ConfigureSocket{
		Socket: o.Id, Name: o.Name, Processor: s.Processor, Function: s.Function, Ordered: s.Ordered,
		Retries: s.Retries, Retrydelay: s.Retrydelay, Timelimit: s.Timelimit,
		MaxLength: q.MaxLength, MaxLengthBytes: q.MaxLengthBytes, MessageTtl: q.MessageTtl,
		Wait: s.Wait, Correlate: s.Correlate, GateTimeout: s.GateTimeout, Overflow: s.Overflow,
		Ratelimit: s.Ratelimit, NoRetry: s.NoRetry, Retention: storage.Retention(view, s, q), Route: store.Route(view, o),
	}
	if bounded := q.MaxLength > 0 || q.MaxLengthBytes > 0; bounded {
		home := shard.Home(s, shard.Queues)
		if m.Topics = topics.Homes(view, s, home); messages.GroupID(q.Partition) != home {
			m.Queue, m.QueuePartition = s.Queue, q.Partition
		}
	}
	m.Paused = s.CallsPaused && FeatureLevel(view) >= messages.LevelSocketPause || IsExpected(view, o)
	if mailboxes.SocketUsesStalls(s) && mailboxes.HasStalls(view) {
		m.AfterRetries, m.Deadline = s.AfterRetries, s.Deadline
	}
	mailboxes.ConfigureMailbox(view, s, m)
	m.Webhook, m.On = IsWebhook(view, o), HookEvent(view, o)
	m.Schedule, m.Sinks = scheduleOf(view, o), connectors.SinksOf(view, o.Name)
	if store.Refers(view, store.ReferenceTo(o), messages.Kind_KIND_PLUG) {
		w().Wire(view, o, m)
	}
	return m
}
