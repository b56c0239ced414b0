package topics

import (
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/wiring"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/setting"
	"github.com/elasticcode/flow/messages/topic"
)

// Deploy calls follow, which applies the rest of a manifest, and gives the sockets their subscriptions. m has the
// sockets' full names. It can refuse after writing, so c must be a fork.
func Deploy(c Context, op string, processor *messages.Object, m *messages.Manifest, follow func() *messages.Error) *messages.Error {
	if _, isBound := c.Get(bindingsKey(processor.Id)); !Enabled(c) || !isBound && !setting.UsesTopics(m.Functions) {
		return follow()
	}
	r := stored(c, processor.Id)
	r.Deploying = true
	save(c, processor.Id, r)
	created, refusal := createTopics(c, op, processor, m.Functions)
	if refusal != nil {
		return refusal
	}
	before := livingSockets(c, processor.Id)
	if refusal := follow(); refusal != nil {
		return refusal
	}
	subscribed, refusal := subscribe(c, op, processor, m)
	if refusal != nil {
		return refusal
	}
	announceRenames(c, before, livingSockets(c, processor.Id))
	r.Deploying = false
	if len(created) > 0 || subscribed {
		hold(c, processor, r, created)
	}
	bind(c, processor.Id, r)
	return nil
}

// createTopics creates the missing topics of some functions, and returns their partitions.
func createTopics(c Context, op string, processor *messages.Object, functions []*messages.Function) (partitions []messages.GroupID, _ *messages.Error) {
	names, err := setting.TopicNames(functions)
	if refusal, ok := errors.AsType[*messages.Error](err); ok {
		return nil, refusal
	}
	for _, name := range names {
		if o := store.Named(c, messages.Kind_KIND_QUEUE, name); Is(o) {
			continue
		} else if o != nil {
			return nil, messages.Errorf(messages.Conflict, op, processor.Name, "the code declares the topic %s, but a %s queue has that name", name, o.GetQueue().Qtype).
				WithHint("rename the topic")
		}
		if refusal := allow(c, op, processor, addQueue, "create", name); refusal != nil {
			return nil, refusal
		}
		q := &messages.Queue{Qtype: topic.PubSub, Durable: true, Reliable: true}
		if p := processor.GetProcessor(); !shard.IsSharded(p) { // its own messages then need no other partition
			q.Partition = uint32(shard.Home(p, shard.Identity))
		}
		o := &messages.Object{Id: store.Derive(processor.Id, "topic", name, fmt.Sprint(c.Index())), Name: name, Kind: messages.Kind_KIND_QUEUE, Spec: &messages.Object_Queue{Queue: q}}
		if refusal := c.Create(&messages.Create{Object: o}); refusal != nil { // it has no owner, who would get permissions on it
			return nil, refusal
		}
		partitions = append(partitions, partitionOf(Named(c, name)))
	}
	return partitions, nil
}

// subscribe gives each socket of a processor the subscriptions that a manifest declares for it. It reports
// whether one of them is new or has changed.
func subscribe(c Context, op string, processor *messages.Object, m *messages.Manifest) (added bool, _ *messages.Error) {
	declared := declaredSubscriptions(m)
	var grown []string
	for _, socket := range livingSockets(c, processor.Id) {
		s, wanted := socket.GetSocket(), declared[socket.Name]
		if areEqual(s.Subscriptions, wanted) {
			continue
		}
		for _, one := range wanted {
			if slices.ContainsFunc(s.Subscriptions, func(old *messages.Subscription) bool { return proto.Equal(old, one) }) {
				continue
			}
			if refusal := checkSubscriber(c, op, processor, socket, one.Topic); refusal != nil {
				return false, refusal
			}
			grown = append(grown, one.Topic)
		}
		s.Subscriptions = wanted
		c.Save(socket)
		c.ConfigureSocket(socket)
		wiring.Regrouped(c, socket)
	}
	slices.Sort(grown)
	for _, name := range slices.Compact(grown) {
		if n := len(Subscribers(c, name)); n > messages.MaxBindings {
			return false, messages.Errorf(messages.Exhausted, op, processor.Name, "topic %s would have too many subscribers: %d (limit %d)", name, n, messages.MaxBindings)
		}
	}
	return len(grown) > 0, nil
}

// declaredSubscriptions returns the subscriptions of a valid manifest by socket. If a function has several
// sockets, the first one gets them.
func declaredSubscriptions(m *messages.Manifest) map[string][]*messages.Subscription {
	byFunction, bySocket := map[string][]*messages.Subscription{}, map[string][]*messages.Subscription{}
	for _, f := range m.Functions {
		byFunction[f.Name], _ = setting.Subscriptions(f) // createTopics has returned the error
	}
	for _, s := range m.Sockets {
		bySocket[s.Name] = byFunction[s.Socket.GetFunction()]
		delete(byFunction, s.Socket.GetFunction())
	}
	return bySocket
}

func areEqual(a, b []*messages.Subscription) bool {
	return slices.EqualFunc(a, b, func(x, y *messages.Subscription) bool { return proto.Equal(x, y) })
}

// checkSubscriber rejects a new subscription that the deployment may not have, or whose calls could never run.
func checkSubscriber(c Context, op string, processor, socket *messages.Object, name string) *messages.Error {
	s := socket.GetSocket()
	parameters := store.Fillable(c, s.Task)
	passed := 1
	if s.Kind.Method() {
		passed++
	}
	for i, o := range parameters {
		a := o.GetArgument()
		isPassed := i < passed && a.Kind <= messages.ArgumentKind_POSITIONAL_OR_KEYWORD
		canOmit := a.HasDefault || a.DefaultText != "" // as for the fields of an input in Go and TypeScript
		if !isPassed && !canOmit && a.Kind != messages.ArgumentKind_VAR_POSITIONAL && a.Kind != messages.ArgumentKind_VAR_KEYWORD {
			return messages.Errorf(messages.Invalid, op, processor.Name, "%s subscribes to topic %s, so it receives only the message, but it also needs the argument %s", s.Function, name, o.Name)
		}
	}
	return allow(c, op, processor, readSocket, "subscribe to", name)
}

// CheckFunctions rejects a subscriber in a module whose sockets do not follow its code.
func CheckFunctions(view kv.View, op string, processor *messages.Object, functions []*messages.Function) *messages.Error {
	at := slices.IndexFunc(functions, setting.Subscribes)
	if at < 0 || processor.GetProcessor().HasManifest() || !Enabled(view) {
		return nil
	}
	return messages.Errorf(messages.Invalid, op, processor.Name, "%s subscribes to a topic, so the processor's sockets must follow its code", functions[at].Name).
		WithHint("deploy it with `flowcli spawn`, or set manage_sockets: true in its compose file")
}

// ChangedSubscriber returns a function whose subscriptions differ between two versions of some code, or "".
func ChangedSubscriber(view kv.View, serving, next []*messages.Function) string {
	if !Enabled(view) || !setting.UsesTopics(serving) && !setting.UsesTopics(next) {
		return ""
	}
	needsWorker := func(f *messages.Function) bool { return f.IsPlaceholder() || setting.IsComputed(f) }
	if len(next) == 0 || slices.ContainsFunc(next, needsWorker) { // the worker's manifest is compared later
		return ""
	}
	of := func(functions []*messages.Function) map[string][]*messages.Subscription {
		byFunction := map[string][]*messages.Subscription{}
		for _, f := range functions {
			if !f.Retired {
				byFunction[f.Name], _ = setting.Subscriptions(f) // Deploy reports the error
			}
		}
		return byFunction
	}
	before, after := of(serving), of(next)
	for _, f := range slices.Concat(next, serving) {
		if !areEqual(before[f.Name], after[f.Name]) {
			return f.Name
		}
	}
	return ""
}
