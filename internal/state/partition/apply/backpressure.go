package apply

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// signalFull notifies a socket's sources when it becomes full and when it has capacity again. It
// runs after every change to a socket.
func (ctx *Context) signalFull(k *socket.Socket) {
	full, stuffed := k.Crowded()
	if full == k.Full && slices.Equal(stuffed, k.Stuffed) {
		return
	}
	before := Throttled(k, k.Config)
	k.Full, k.Stuffed = full, stuffed
	ctx.notifyChanges(k, before, Throttled(k, k.Config))
}

// Source is a socket with a plug to another socket.
type Source struct {
	Socket    string
	Partition messages.GroupID
}

// Throttled returns the sockets that a socket would throttle under the given configuration, and its
// queue and topics if it cannot accept publishes. It omits sockets in a cycle with it, which could deadlock,
// and sockets that feed a gate input that is not full, because the gate needs their messages.
func Throttled(k *socket.Socket, c *messages.ConfigureSocket) (all []Source) {
	for _, p := range c.GetIncoming() {
		from := Source{p.Source, messages.GroupID(p.Partition)}
		if !p.Cyclic && !slices.Contains(all, from) && (k.Full || len(k.Stuffed) > 0 && feedsOnly(c, from, k.Stuffed)) {
			all = append(all, from)
			for _, other := range p.Shards {
				all = append(all, Source{p.Source, messages.GroupID(other)})
			}
		}
	}
	if c.GetQueue() != "" && k.Full {
		all = append(all, Source{c.Queue, messages.GroupID(c.QueuePartition)})
	}
	for _, t := range c.GetTopics() {
		if k.Full {
			all = append(all, Source{t.Queue, messages.GroupID(t.Partition)})
		}
	}
	return all
}

// feedsOnly reports whether a source feeds some of the given gate inputs and no others.
func feedsOnly(c *messages.ConfigureSocket, from Source, stuffed []string) (feeds bool) {
	inputs := gate.Inputs(c)
	for _, p := range c.Incoming {
		if p.Source != from.Socket {
			continue
		}
		in, ok := gate.ForPlug(c, inputs, p.Plug, p.Argument)
		if ok && !slices.Contains(stuffed, in.Key) {
			return false
		}
		feeds = feeds || ok
	}
	return feeds
}

// notifyChanges notifies the sources whose throttling starts or stops.
func (ctx *Context) notifyChanges(k *socket.Socket, before, after []Source) {
	in := func(all []Source) func(Source) bool {
		return func(from Source) bool { return slices.Contains(all, from) }
	}
	released := slices.DeleteFunc(slices.Clone(before), in(after))
	added := slices.DeleteFunc(slices.Clone(after), in(before))
	for _, from := range slices.Concat(released, added) { // a source's new shard needs all grants
		ctx.forgetGrants(k, from.Socket)
	}
	ctx.ReviewAllRuns(k)
	ctx.tellSources(k, released, false)
	ctx.tellSources(k, added, true)
}

func (ctx *Context) tellSources(k *socket.Socket, sources []Source, full bool) {
	var far []messages.GroupID
	for _, from := range sources {
		if from.Partition == ctx.Group {
			ctx.Throttle(from.Socket, k.ID, full)
		} else if !slices.Contains(far, from.Partition) {
			far = append(far, from.Partition)
		}
	}
	for _, partition := range far {
		m := &messages.Throttle{Target: k.ID, Full: full}
		for _, from := range sources {
			if from.Partition == partition {
				m.Sources = append(m.Sources, from.Socket)
			}
		}
		ctx.sendThrottle(partition, m)
	}
}

func (ctx *Context) sendThrottle(to messages.GroupID, m *messages.Throttle) {
	command, err := messages.NewCommand(m)
	if err != nil {
		Fail("cannot encode backpressure signal of socket %s: %v", m.Target, err)
	}
	outbox.Put(ctx.Tx, to, command)
}

// Throttle records whether a target of a socket is full.
func (ctx *Context) Throttle(id, target string, full bool) {
	k, ok := ctx.Socket(id)
	if !ok {
		return
	}
	at := slices.Index(k.Blocked, target)
	switch {
	case full && at < 0:
		k.Blocked = append(k.Blocked, target)
	case !full && at >= 0:
		ctx.dropExemptions(k, target)
		k.Blocked = slices.Delete(k.Blocked, at, at+1)
	default:
		return
	}
	ctx.Settle(k)
}

// Rewire updates the throttling of a full socket's sources after its plugs change. If the limits
// changed, it checks again whether the socket is full, so a raised limit throttles nobody until it
// is reached.
func (ctx *Context) Rewire(k *socket.Socket, c *messages.ConfigureSocket) {
	before := Throttled(k, k.Config)
	if c.MaxLength != k.Config.MaxLength || c.MaxLengthBytes != k.Config.MaxLengthBytes {
		k.Full, k.Stuffed = k.CrowdedAnew(c)
	}
	ctx.notifyChanges(k, before, Throttled(k, c))
}

// LearnFullTargets notifies a socket that is new to this partition of its full targets.
func (ctx *Context) LearnFullTargets(k *socket.Socket) {
	for _, p := range k.Config.Plugs {
		target, ok := ctx.Socket(p.Target)
		if ok && slices.Contains(Throttled(target, target.Config), Source{k.ID, ctx.Group}) && !slices.Contains(k.Blocked, p.Target) {
			k.Blocked = append(k.Blocked, p.Target)
			ctx.forgetGrants(target, k.ID) // the grants never reached this socket
			ctx.ReviewAllRuns(target)
		}
	}
}
