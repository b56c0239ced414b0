package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/messages"
)

// maxClockSkew is how far a producer's clock may be ahead of the node's.
const maxClockSkew = 5 * time.Second

var errInvalidStart = errors.New("invalid start position")

// startOffsets returns the offsets of a start position. A partition without one is read from its first
// record.
func startOffsets(ctx context.Context, admin *kadm.Client, to broker.Subscription, t topicState) (map[int32]int64, error) {
	group, isGroup := strings.CutPrefix(to.Start, messages.StartGroupPrefix)
	at, isTime := messages.ParseStartTime(to.Start)
	switch {
	case to.Start == messages.StartEarliest:
		return nil, nil
	case to.Start == messages.StartLatest:
		return latestOffsets(ctx, admin, to, t)
	case isGroup:
		return groupOffsets(ctx, admin, group, to.Topic)
	case isTime:
		return offsets(admin.ListOffsetsAfterMilli(ctx, max(at.UnixMilli(), 0), to.Topic))
	}
	return nil, broker.Errorf(errInvalidStart, "the start position %s is not a valid time", to.Start)
}

// latestOffsets returns where the partitions ended when the user asked for "latest", which can be long
// before the first connection.
func latestOffsets(ctx context.Context, admin *kadm.Client, to broker.Subscription, t topicState) (map[int32]int64, error) {
	if to.StartTime.IsZero() {
		return t.end, nil
	}
	since, err := admin.ListOffsetsAfterMilli(ctx, to.StartTime.UnixMilli(), to.Topic)
	if err != nil {
		return nil, err
	}
	all := maps.Clone(t.end)
	since.Each(func(o kadm.ListedOffset) {
		if time.Until(time.UnixMilli(o.Timestamp)) < maxClockSkew { // an old record with a future timestamp must not cause a replay
			all[o.Partition] = min(all[o.Partition], o.Offset)
		}
	})
	return all, since.Error()
}

func groupOffsets(ctx context.Context, admin *kadm.Client, group, topic string) (map[int32]int64, error) {
	committed, err := admin.FetchOffsets(ctx, group)
	if err == nil {
		err = committed.Error()
	}
	if errors.Is(err, kerr.GroupAuthorizationFailed) {
		return nil, broker.Errorf(errInvalidStart, "the connection has no permission to read consumer group %s", group)
	}
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return nil, fmt.Errorf("cannot read the offsets of consumer group %s: %w", group, err)
	}
	all := map[int32]int64{}
	for partition, o := range committed[topic] {
		if o.At >= 0 {
			all[partition] = o.At
		}
	}
	if len(all) == 0 { // a misspelled name must not replay the whole topic
		return nil, broker.Errorf(errInvalidStart, "consumer group %s has no offsets for topic %s", group, topic)
	}
	return all, nil
}
