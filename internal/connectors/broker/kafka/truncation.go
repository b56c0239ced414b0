package kafka

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/elasticcode/flow/internal/connectors/broker"
)

// epochEnds returns the offsets at which a position's epochs end, for the partitions whose current epoch
// is another one. An offset is negative if the broker does not know the epoch.
func (r *reader) epochEnds(ctx context.Context, at position, current map[int32]int32) (map[int32]int64, error) {
	var request kadm.OffsetForLeaderEpochRequest
	for partition, now := range current {
		if epoch, ok := at.Epochs[partition]; ok && epoch != now && min(epoch, now) >= 0 {
			request.Add(r.to.Topic, partition, epoch)
		}
	}
	if len(request) == 0 {
		return nil, nil
	}
	response, err := r.admin.OffsetForLeaderEpoch(ctx, request)
	ends := map[int32]int64{}
	for partition, end := range response[r.to.Topic] {
		if ends[partition] = end.EndOffset; end.Err != nil {
			err = end.Err
		}
	}
	if err != nil {
		return nil, fmt.Errorf("cannot validate the source's offsets: %w", classify(r.to.Topic, err))
	}
	return ends, nil
}

// checkEpochs returns ErrReopen if a new leader lacks records before the reader's position.
func (r *reader) checkEpochs(ctx context.Context, current map[int32]int32) error {
	ends, err := r.epochEnds(ctx, r.at, current)
	for partition, end := range ends {
		if end >= 0 && end < r.at.Offsets[partition] {
			return broker.ErrReopen
		}
	}
	return err
}

// validOffsets returns a position's offsets. Each is moved back to where the partition's log differs from
// the one that was read.
func (r *reader) validOffsets(ctx context.Context, at position, t topicState) (map[int32]int64, error) {
	ends, err := r.epochEnds(ctx, at, t.epochs)
	if err != nil {
		return nil, err
	}
	high, err := offsets(r.admin.ListEndOffsets(ctx, r.to.Topic))
	if err != nil {
		return nil, err
	}
	valid := map[int32]int64{}
	for partition, offset := range at.Offsets {
		end, changed := ends[partition]
		if changed && end >= 0 {
			offset = min(offset, end)
		}
		// A cluster that was restored from a backup has lost epochs too, which leaves only the timestamps.
		if last := at.Times[partition]; last > 0 && (end < 0 || offset > high[partition]) {
			newer, err := offsets(r.admin.ListOffsetsAfterMilli(ctx, last+1, r.to.Topic))
			if err != nil {
				return nil, err
			}
			offset = min(offset, newer[partition])
		}
		valid[partition] = min(offset, high[partition])
	}
	return valid, nil
}
