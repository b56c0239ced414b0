package moves

import (
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/actordata"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// When a class's route changes, every partition switches its own calls to the new route, and sends a marker
// to the shards. A former owner runs the calls that precede the markers. A new owner holds an actor's calls
// until the actor has arrived. An actor visits the owners of all routes in order, and leaves each only when it
// has no call there. Each sender's calls therefore run in the order in which they were sent.

// ConfigureClass applies a class's route from the model, or another partition's marker.
func ConfigureClass(ctx *apply.Context, m *messages.ConfigureClass) *messages.Reply {
	name := move.Name{Processor: m.Processor, Class: m.Class}
	c := move.Load(ctx.Tx, name)
	isMarker, version := m.MarkerOf != 0, uint32(len(m.Route.GetWidths()))
	switch {
	case version == 0: // the processor was deleted
		if c != nil {
			c.Delete(ctx.Tx)
		}
		return &messages.Reply{}
	case c == nil:
		c = &move.Class{Name: name, Here: ctx.Group, ClassMove: new(messages.ClassMove)}
	case version < c.Version():
		return ctx.Unchanged(&messages.Reply{})
	}
	if isMarker {
		noteSpace(ctx, messages.GroupID(m.MarkerOf), m.LowSpace)
	}
	c.Removals = max(c.Removals, m.Removals) // it differs only in a partition that is new or was emptied
	isNew := version > c.Version()
	if isNew {
		adoptRoute(ctx, c, m)
	}
	if isNew || !isMarker { // the model's message also repeats the markers, which a recovered shard has lost
		c.Route = m.Route
		c.SetSockets(ctx.Tx, m.Sockets)
		sendMarkers(ctx, c, m)
	}
	if isMarker {
		noteMarker(ctx, c, messages.GroupID(m.MarkerOf))
	}
	c.Save(ctx.Tx)
	return &messages.Reply{}
}

// adoptRoute starts the move to a new route. The model has waited for the previous move to finish.
func adoptRoute(ctx *apply.Context, c *move.Class, m *messages.ConfigureClass) {
	c.Route, c.MissingMarkers, c.Unfinished, c.LatestKey = m.Route, 0, 0, ctx.Partition.Latest
	c.Advanced = ctx.Now
	if !c.IsKeys() {
		actordata.AllChanged(ctx) // an actor without state changes its owner without moving
	}
	if m.Senders == 0 || !slices.Contains(c.Shards(), ctx.Group) {
		return
	}
	for sender := messages.GroupID(1); sender <= messages.GroupID(m.Senders) && !plant.On(plant.MarkerMissing); sender++ {
		c.MissingMarkers |= move.Bit(sender)
	}
	c.Unfinished = c.FormerOwners()
	if c.Unfinished&move.Bit(ctx.Group) != 0 {
		c.Stage, c.Cursor = messages.MoveStage_MOVE_CALLS, nil
		wakeDepartures(ctx, c.Name)
	}
}

// sendMarkers tells the shards that this partition sends no more calls under an earlier route. A marker also
// has the route, so a shard knows that before it gets any message that depends on it.
func sendMarkers(ctx *apply.Context, c *move.Class, m *messages.ConfigureClass) {
	if m.Senders == 0 {
		return
	}
	marker := &messages.ConfigureClass{Processor: m.Processor, Class: m.Class, Sockets: m.Sockets, Route: m.Route, Senders: m.Senders, MarkerOf: uint32(ctx.Group),
		LowSpace: move.IsLowOnSpace(ctx.Tx, ctx.Group)}
	for _, to := range c.Shards() {
		if to == ctx.Group {
			noteMarker(ctx, c, to)
		} else {
			values.Mail(ctx, to, marker)
		}
	}
}

func noteMarker(ctx *apply.Context, c *move.Class, sender messages.GroupID) {
	if c.MissingMarkers&move.Bit(sender) == 0 {
		return
	}
	c.MissingMarkers &^= move.Bit(sender)
	if c.Fenced() {
		c.LatestKey = ctx.Partition.Latest
		wakeDepartures(ctx, c.Name)
	}
}
