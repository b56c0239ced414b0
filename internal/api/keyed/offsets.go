package keyed

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// offsetPrefix starts the offsets that clients see. A partition's own offsets are not unique, because a
// restore rewinds them, and a recreated processor can be in another partition.
func (c class) offsetPrefix() string {
	return fmt.Sprintf("%08x-", crc32.ChecksumIEEE([]byte(c.network+" "+c.processor.Id+c.stay)))
}

// during returns the class with the offsets that an actor has during a stay. An actor that has never left home has
// those of a class without shards.
func (c class) during(s *messages.Stay) class {
	if s.Arrived > 0 || messages.GroupID(s.Partition) != shard.Home(c.processor.GetProcessor(), shard.Identity) {
		c.stay = fmt.Sprint(" ", s.Partition, " ", s.Arrived)
	}
	return c
}

// stays returns an actor's stays under all routes of its class, in order.
func (c class) stays(id string) (all []*messages.Stay) {
	for i, width := range c.route.GetWidths() {
		if owner := uint32(shard.ForActor(c.route.Partitions[:width], id)); i == 0 || owner != all[len(all)-1].Partition {
			all = append(all, &messages.Stay{Partition: owner, Arrived: uint32(i)})
		}
	}
	if len(all) == 0 {
		return []*messages.Stay{{Partition: uint32(shard.Home(c.processor.GetProcessor(), shard.Identity))}}
	}
	return all
}

// lastStay returns an actor's latest stay in a partition.
func (c class) lastStay(partition messages.GroupID, id string) *messages.Stay {
	for _, s := range slices.Backward(c.stays(id)) {
		if s.Partition == uint32(partition) {
			return s
		}
	}
	return &messages.Stay{Partition: uint32(partition)}
}

// position is an offset as a partition knows it.
type position struct {
	offset string
	stay   *messages.Stay // nil for the offsets "" and "0"
}

// parseOffset converts a client's offset for an actor.
func (c class) parseOffset(id, offset string) (p position, err error) {
	if offset == "" || offset == "0" {
		return position{offset: offset}, nil
	}
	for _, p.stay = range c.stays(id) {
		if p.offset, err = c.during(p.stay).importOffset(offset); err == nil {
			break
		}
	}
	return p, err
}

// importOffset converts a client's offset to the partition's.
func (c class) importOffset(offset string) (string, error) {
	rest, current := strings.CutPrefix(offset, c.offsetPrefix())
	switch {
	case offset == "" || offset == "0":
		return offset, nil
	case strings.Count(offset, "-") != 2:
		return "", messages.Errorf(messages.Invalid, "", "", "invalid offset %.60q", offset).
			WithHint("use the offset of a notification, or 0 for the oldest stored one")
	case !current:
		return "", messages.Errorf(messages.Gone, "", "", "the network was restored or the processor was deleted after offset %.60s", offset).
			WithHint("watch without an offset, and then read the actor's state again")
	}
	return rest, nil
}

// exportOffsets converts the offsets of a partition's page, which may be nil.
func (c class) exportOffsets(page *messages.WatchActorResponse) *messages.WatchActorResponse {
	prefix := c.offsetPrefix()
	exported := &messages.WatchActorResponse{NextOffset: prefix + page.GetNextOffset()}
	for _, n := range page.GetNotifications() {
		exported.Notifications = append(exported.Notifications, &messages.Notification{Value: n.Value, Offset: prefix + n.Offset})
	}
	return exported
}
