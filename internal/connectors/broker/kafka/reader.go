package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/elasticcode/flow/internal/connectors/broker"
)

const (
	pollTime      = time.Second
	fetchBytes    = 4 << 20   // of one response, unless its first batch is larger
	maxBatchBytes = 256 << 20 // of one batch of records, after decompression
)

// reader reads all partitions of a topic. It belongs to no consumer group.
type reader struct {
	client  *kgo.Client
	admin   *kadm.Client
	to      broker.Subscription
	at      position // after the last batch
	missed  int64    // not reported yet
	warning string

	committed  atomic.Pointer[map[int32]int64] // the offsets that the consumer group has
	committing atomic.Bool
}

// Subscribe opens a reader at the stored position, or else at the start position.
func Subscribe(ctx context.Context, s broker.Settings, to broker.Subscription) (broker.Reader, error) {
	client, err := connect(ctx, s,
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(), // the position must pass transaction markers
		kgo.ConsumeResetOffset(kgo.NoResetOffset()), kgo.FetchMaxWait(pollTime), kgo.FetchMaxBytes(fetchBytes),
		kgo.MaxDecompressBatchBytes(maxBatchBytes), kgo.BrokerMaxReadBytes(maxBatchBytes+fetchBytes))
	if err != nil {
		return nil, err
	}
	r := &reader{client: client, admin: kadm.NewClient(client), to: to}
	if err := r.resume(ctx); err != nil {
		client.Close()
		return nil, err
	}
	partitions := map[int32]kgo.Offset{}
	for partition, offset := range r.at.Offsets {
		partitions[partition] = kgo.NoResetOffset().At(offset)
	}
	client.AddConsumePartitions(map[string]map[int32]kgo.Offset{to.Topic: partitions})
	return r, nil
}

func (r *reader) Fetch(ctx context.Context, request broker.Request) (broker.Batch, error) {
	before := r.at.clone()
	var all []broker.Message
	var places []place
	if request.Limit > 0 {
		polling, cancel := context.WithTimeout(ctx, pollTime)
		fetches := r.client.PollRecords(polling, request.Limit)
		cancel()
		err := r.read(ctx, fetches, func(m broker.Message, p place) { all, places = append(all, m), append(places, p) })
		if err != nil {
			return broker.Batch{}, err
		}
	}
	batch := broker.Batch{Messages: all, Missed: r.missed, Position: func(n int) []byte {
		if n == len(all) {
			return r.at.encode()
		}
		for _, p := range places[:n] {
			before.advance(p)
		}
		return before.encode()
	}}
	r.missed = 0
	return batch, nil
}

// read passes on the records of a poll, and moves the position past them.
func (r *reader) read(ctx context.Context, fetches kgo.Fetches, add func(broker.Message, place)) error {
	for _, fetch := range fetches {
		for _, topic := range fetch.Topics {
			if none := [16]byte{}; topic.TopicID != r.at.Topic && topic.TopicID != none && r.at.Topic != none {
				return broker.ErrReopen
			}
			for _, p := range topic.Partitions {
				if err := r.readPartition(ctx, p, add); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (r *reader) readPartition(ctx context.Context, p kgo.FetchPartition, add func(broker.Message, place)) error {
	for _, record := range p.Records {
		if record.Offset < r.at.Offsets[p.Partition] { // the log was truncated
			return broker.ErrReopen
		}
		if record.LeaderEpoch > r.at.Epochs[p.Partition] {
			if err := r.checkEpochs(ctx, map[int32]int32{p.Partition: record.LeaderEpoch}); err != nil {
				return err
			}
		}
		after := place{p.Partition, record.LeaderEpoch, record.Offset + 1, record.Timestamp.UnixMilli()}
		r.at.advance(after)
		if !record.Attrs.IsControl() {
			add(message(record), after)
		}
	}
	if large, ok := errors.AsType[*kgo.ErrDecompressTooLarge](p.Err); ok {
		after := place{partition: p.Partition, epoch: large.Epoch, next: large.NextOffset}
		r.at.advance(after)
		r.client.SetOffsets(map[string]map[int32]kgo.EpochOffset{r.to.Topic: {p.Partition: {Epoch: large.Epoch, Offset: large.NextOffset}}})
		reason := fmt.Sprintf("the batch with offsets %d to %d is too large after decompression (limit %d bytes)", large.Offset, large.NextOffset-1, maxBatchBytes)
		add(broker.Message{ID: recordID(p.Partition, large.Offset), Invalid: reason}, after)
		return nil
	}
	_, lost := errors.AsType[*kgo.ErrDataLoss](p.Err)
	switch {
	case errors.Is(p.Err, context.DeadlineExceeded): // no record arrived
		return nil
	case lost, errors.Is(p.Err, kerr.OffsetOutOfRange), errors.Is(p.Err, kerr.UnknownTopicID):
		return broker.ErrReopen
	}
	return classify(r.to.Topic, p.Err)
}

func recordID(partition int32, offset int64) string {
	return strconv.Itoa(int(partition)) + "-" + strconv.FormatInt(offset, 10)
}

func message(r *kgo.Record) broker.Message {
	m := broker.Message{ID: recordID(r.Partition, r.Offset), Key: r.Key, Time: r.Timestamp, Body: r.Value, Tombstone: r.Value == nil}
	for _, h := range r.Headers {
		m.Headers = append(m.Headers, broker.Header{Name: h.Key, Value: h.Value})
	}
	return m
}

// Ack does nothing, because the position is stored with the calls.
func (r *reader) Ack(context.Context, []broker.Message) error { return nil }

func (r *reader) Lag(ctx context.Context) (lag broker.Lag, err error) {
	t, err := describe(ctx, r.admin, r.to.Topic)
	if err != nil {
		return lag, err
	}
	if t.id != r.at.Topic || len(t.end) != len(r.at.Offsets) {
		return lag, broker.ErrReopen
	}
	if err := r.checkEpochs(ctx, t.epochs); err != nil {
		return lag, err
	}
	high, err := offsets(r.admin.ListEndOffsets(ctx, r.to.Topic))
	if err != nil {
		return lag, classify(r.to.Topic, err)
	}
	lag.Warning = r.warning
	for _, partition := range slices.Sorted(maps.Keys(t.end)) {
		offset := r.at.Offsets[partition]
		behind := max(0, t.end[partition]-max(offset, t.first[partition]))
		lag.Total += behind
		lag.Uncommitted += max(0, high[partition]-t.end[partition])
		lag.Parts = append(lag.Parts, broker.PartLag{Name: strconv.Itoa(int(partition)), Lag: behind, Offset: offset})
	}
	r.commit()
	return lag, nil
}

// commit copies the offsets to a consumer group in the background, for monitoring tools. Flow never
// reads them back, so a failure does not stop the source.
func (r *reader) commit() {
	if last := r.committed.Load(); last != nil && maps.Equal(*last, r.at.Offsets) || !r.committing.CompareAndSwap(false, true) {
		return
	}
	current, all := maps.Clone(r.at.Offsets), kadm.Offsets{}
	for partition, offset := range current {
		all.AddOffset(r.to.Topic, partition, offset, -1)
	}
	go func() {
		defer r.committing.Store(false)
		if r.admin.CommitAllOffsets(r.client.Context(), "flow-"+r.to.Source, all) == nil {
			r.committed.Store(&current)
		}
	}()
}

func (r *reader) Close() { r.client.Close() }
