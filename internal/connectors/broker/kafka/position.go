package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"

	"github.com/twmb/franz-go/pkg/kadm"
)

// position is what a source stores with its calls. Partitions store its JSON form.
type position struct {
	Topic   [16]byte        `json:"topic"`   // the topic's ID, which is zero before Kafka 2.8
	Offsets map[int32]int64 `json:"offsets"` // of the next record, by partition

	// Kafka reuses offsets after it has lost the end of a log. These fields locate the loss.
	Epochs map[int32]int32 `json:"epochs,omitempty"` // a leader epoch whose log reached the offset
	Times  map[int32]int64 `json:"times,omitempty"`  // the highest timestamp that was read, in Unix milliseconds
}

// place is the position that follows a record in its partition.
type place struct {
	partition, epoch int32
	next, time       int64
}

func (p position) advance(to place) {
	p.Offsets[to.partition], p.Epochs[to.partition] = to.next, to.epoch
	p.Times[to.partition] = max(p.Times[to.partition], to.time)
}

func (p position) clone() position {
	return position{p.Topic, maps.Clone(p.Offsets), maps.Clone(p.Epochs), maps.Clone(p.Times)}
}

func (p position) encode() []byte {
	text, _ := json.Marshal(p) // a position always has a JSON form
	return text
}

// topicState is the current extent of a topic.
type topicState struct {
	id         [16]byte
	first, end map[int32]int64 // end excludes open transactions
	epochs     map[int32]int32 // of the current leaders; negative before Kafka 2.1
}

func describe(ctx context.Context, admin *kadm.Client, topic string) (t topicState, err error) {
	topics, err := admin.ListTopics(ctx, topic)
	if err == nil {
		err = topics[topic].Err
	}
	if t.id = topics[topic].ID; err == nil {
		t.first, err = offsets(admin.ListStartOffsets(ctx, topic))
	}
	if err == nil {
		t.end, err = offsets(admin.ListCommittedOffsets(ctx, topic))
	}
	t.epochs = map[int32]int32{}
	for partition, detail := range topics[topic].Partitions {
		t.epochs[partition] = detail.LeaderEpoch
	}
	return t, classify(topic, err)
}

func offsets(listed kadm.ListedOffsets, err error) (map[int32]int64, error) {
	if err != nil {
		return nil, err
	}
	all := map[int32]int64{}
	listed.Each(func(o kadm.ListedOffset) { all[o.Partition] = o.Offset })
	return all, listed.Error()
}

// requested returns the stored position, or else the start position.
func (r *reader) requested(ctx context.Context, t topicState) (at position, err error) {
	stored := r.to.Position
	if stored == nil {
		start, err := startOffsets(ctx, r.admin, r.to, t)
		if !errors.Is(err, errInvalidStart) || r.to.Previous == nil {
			return position{Topic: t.id, Offsets: start}, err
		}
		stored, r.warning = r.to.Previous, "the source was not moved: "+err.Error()
	}
	err = json.Unmarshal(stored, &at)
	return at, err
}

// resume validates the requested position against the topic, and sets the reader's position.
func (r *reader) resume(ctx context.Context) error {
	t, err := describe(ctx, r.admin, r.to.Topic)
	if err != nil {
		return err
	}
	stored, err := r.requested(ctx, t)
	if err != nil {
		return err
	}
	if stored.Topic != t.id && stored.Topic != [16]byte{} {
		stored, r.warning = position{}, "the topic was created again, so the source has started at its first record"
	}
	valid, err := r.validOffsets(ctx, stored, t)
	if err != nil {
		return err
	}
	r.at = position{t.id, map[int32]int64{}, map[int32]int32{}, map[int32]int64{}}
	for partition, first := range t.first {
		offset, known := valid[partition]
		if known {
			r.missed += max(0, first-offset)
		}
		epoch, hasEpoch := stored.Epochs[partition]
		if !hasEpoch || max(first, offset) != stored.Offsets[partition] || epoch > t.epochs[partition] {
			epoch = t.epochs[partition]
		}
		if offset < stored.Offsets[partition] {
			r.warning = fmt.Sprintf("Kafka has truncated partition %d, so the source went back from offset %d to %d", partition, stored.Offsets[partition], offset)
		}
		r.at.advance(place{partition, epoch, max(first, offset), stored.Times[partition]})
	}
	return nil
}
