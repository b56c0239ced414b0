package audit

import "github.com/elasticcode/flow/messages"

// PromiseMarkers is what keeps each sender's order during a move. Calls rarely overtake each other without it, so
// it has its own check.
const PromiseMarkers = "a former owner sends no actor or key while calls under the earlier route can still arrive"

// markers checks that a former owner has a marker from every other partition before it sends actors.
type markers struct {
	*timeline
	senders  map[routeName]uint32 // the number of partitions when the route changed
	received map[marker]bool
}

// routeName identifies a route of a class, or of a socket's keys.
type routeName struct {
	processor string
	class     string
	version   uint32
}

type marker struct {
	routeName
	from, to uint32
}

func newMarkers(t *timeline) *markers { return &markers{t, map[routeName]uint32{}, map[marker]bool{}} }

func (ms *markers) observe(*tracked) {
	switch m := ms.What.(type) {
	case *messages.ConfigureClass:
		route := routeName{m.Processor, m.Class, uint32(len(m.Route.GetWidths()))}
		ms.senders[route] = max(ms.senders[route], m.Senders)
		ms.received[marker{route, m.MarkerOf, uint32(ms.Partition)}] = true
	case *messages.MoveActors:
		for _, a := range m.Actors {
			route := routeName{m.Processor, m.Class, a.Version}
			for sender := uint32(1); sender <= ms.senders[route]; sender++ {
				if sender != m.From && !ms.received[marker{route, sender, m.From}] {
					ms.report(PromiseMarkers, "partition %d has sent actor %s under route %d without the marker of partition %d", m.From, a.Data.ActorId, a.Version, sender)
				}
			}
		}
	}
}

func (*markers) finish() {}
