package schedules

import (
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/schedule"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// maxPageBytes keeps a page within a peer's frame.
const maxPageBytes = 512 << 10

// ListNamed returns a page of named schedules, in order of socket creation and then of name.
func ListNamed(view kv.View, q *messages.NamedSchedulesQuery) *messages.NamedSchedules {
	page := &messages.NamedSchedules{}
	first, from := uint32(0), q.Name
	if len(q.From) >= 4 {
		first, from = binary.BigEndian.Uint32(q.From), string(q.From[4:])
	}
	sockets := listed(view, q.Sockets)
	if len(q.Sockets) > 0 {
		for _, k := range sockets {
			page.Total += schedule.LoadHead(view, k.Number).Count
		}
	}
	size := 0
	for _, k := range sockets {
		if k.Number < first {
			continue
		}
		if k.Number > first {
			from = q.Name
		}
		for s := range schedule.Named(view, k.Number, from) {
			if q.Name != "" && s.Name != q.Name {
				break
			}
			if q.User != "" && !s.OwnedBy(q.User, q.UserId) {
				continue
			}
			if len(page.Schedules) >= int(q.Rows) || size > maxPageBytes {
				page.Next = append(binary.BigEndian.AppendUint32(nil, k.Number), s.Name...)
				return page
			}
			s.Socket = k.ID
			page.Schedules, size = append(page.Schedules, s), size+proto.Size(s)
		}
	}
	return page
}

// listed returns the open sockets with the given IDs, or all that have named schedules.
func listed(view kv.View, ids []string) (sockets []*socket.Socket) {
	if len(ids) == 0 {
		for _, number := range schedule.WithNamed(view) {
			ids = append(ids, socket.ID(view, number))
		}
	}
	for _, id := range ids {
		if k, ok := socket.Load(view, id, nil); ok && k.Stage == socket.Open {
			sockets = append(sockets, k)
		}
	}
	slices.SortFunc(sockets, func(a, b *socket.Socket) int { return int(a.Number) - int(b.Number) })
	return sockets
}
