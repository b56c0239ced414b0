package kafka

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/elasticcode/flow/internal/broker"
	"github.com/elasticcode/flow/messages"
)

// position is what a source stores with its calls. Partitions store its JSON form.
type position struct {
	Topic   [16]byte        `json:"topic"`   // the topic's ID, which is zero before Kafka 2.8
	Offsets map[int32]int64 `json:"offsets"` // of the next record, by partition
}

func (p position) encode() []byte {
	text, _ := json.Marshal(p) // a position always has a JSON form
	return text
}

// topicState is the current extent of a topic.
type topicState struct {
	id         [16]byte
	first, end map[int32]int64 // end excludes open transactions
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

// resume returns the position at which to read each partition, and the number of offsets that Kafka
// has deleted since the stored position.
func resume(ctx context.Context, admin *kadm.Client, to broker.Subscription) (at position, missed int64, err error) {
	t, err := describe(ctx, admin, to.Topic)
	if err != nil {
		return at, 0, err
	}
	var stored position
	if to.Position == nil {
		stored.Topic = t.id
		stored.Offsets, err = startOffsets(ctx, admin, to, t)
	} else {
		err = json.Unmarshal(to.Position, &stored)
	}
	if err != nil {
		return at, 0, err
	}
	// Only an offset beyond the high watermark shows that the log was truncated.
	high, err := offsets(admin.ListEndOffsets(ctx, to.Topic))
	if err != nil {
		return at, 0, err
	}
	recreated := stored.Topic != t.id && stored.Topic != [16]byte{}
	at = position{Topic: t.id, Offsets: map[int32]int64{}}
	for partition, first := range t.first {
		offset, known := stored.Offsets[partition]
		if !known || recreated {
			offset = first
		}
		missed += max(0, first-offset)
		at.Offsets[partition] = max(first, min(offset, high[partition]))
	}
	return at, missed, nil
}

// startOffsets returns the offsets of a start position. A partition without one is read from its first
// record.
func startOffsets(ctx context.Context, admin *kadm.Client, to broker.Subscription, t topicState) (map[int32]int64, error) {
	group, isGroup := strings.CutPrefix(to.Start, messages.StartGroupPrefix)
	switch {
	case to.Start == messages.StartEarliest:
		return nil, nil
	case to.Start == messages.StartLatest:
		return t.end, nil
	case isGroup:
		return groupOffsets(ctx, admin, group, to.Topic)
	}
	for _, layout := range []string{time.RFC3339, time.DateOnly} {
		if at, err := time.Parse(layout, to.Start); err == nil {
			return offsets(admin.ListOffsetsAfterMilli(ctx, max(at.UnixMilli(), 0), to.Topic))
		}
	}
	return nil, fmt.Errorf("the start position %s is not a valid time", to.Start)
}

func groupOffsets(ctx context.Context, admin *kadm.Client, group, topic string) (map[int32]int64, error) {
	committed, err := admin.FetchOffsets(ctx, group)
	if err == nil {
		err = committed.Error()
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the offsets of consumer group %s: %w", group, err)
	}
	all := map[int32]int64{}
	for partition, o := range committed[topic] {
		if o.At >= 0 {
			all[partition] = o.At
		}
	}
	if len(all) == 0 { // a misspelled name must not replay the whole topic
		return nil, fmt.Errorf("consumer group %s has no offsets for topic %s", group, topic)
	}
	return all, nil
}
