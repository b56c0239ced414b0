package letters

import (
	"context"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/internal/api/calls"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/messages"
)

// An audited letter has only what its audit record needs. Its arguments must not reach the record.
type audited struct{ id, socket string }

func auditedOf(letter *messages.DeadLetter) audited {
	return audited{calls.IDText(letter.Call.Id), letter.Call.Socket}
}

// recordEdits adds audit records that name every edited letter.
func (s *Service) recordEdits(ctx context.Context, letters ...audited) error {
	return s.record(ctx, letters, func(ids []string) (fields []string) {
		for some := range slices.Chunk(ids, guard.MaxAuditedIDs) {
			fields = append(fields, guard.DescribeCalls("edited", "dead letter", some))
		}
		return fields
	})
}

// recordDrops adds one audit record for each socket, so that dropping a million letters does not push
// all other records out of the log.
func (s *Service) recordDrops(ctx context.Context, letters []audited) error {
	return s.record(ctx, letters, func(ids []string) []string { return []string{guard.DescribeCalls("dropped", "dead letter", ids)} })
}

// record adds an audit record for each text that fields returns for a socket's letters. It skips zero values.
func (s *Service) record(ctx context.Context, letters []audited, fields func(ids []string) []string) error {
	ids := map[string][]string{}
	for _, letter := range letters {
		if letter.id != "" {
			ids[letter.socket] = append(ids[letter.socket], letter.id)
		}
	}
	var group errgroup.Group
	group.SetLimit(patchConcurrency)
	for _, socket := range slices.Sorted(maps.Keys(ids)) {
		for _, field := range fields(ids[socket]) {
			group.Go(func() error { return s.guard.RecordEdit(ctx, socket, field) })
		}
	}
	return group.Wait()
}

// beforeDrop finds the sockets of a partition's letters. A letter that cannot be read has no socket.
func (s *Service) beforeDrop(ctx context.Context, partition messages.GroupID, ids [][]byte) ([]audited, error) {
	index, err := s.cluster.ReadIndex(ctx, partition)
	if err != nil {
		return nil, err
	}
	letters := make([]audited, len(ids))
	var group errgroup.Group
	group.SetLimit(patchConcurrency)
	for i, id := range ids {
		group.Go(func() error {
			letters[i].id = calls.IDText(id)
			response, _ := s.cluster.Query(ctx, &messages.QueryRequest{Group: uint32(partition), Index: index, Query: &messages.QueryRequest_Dead{Dead: &messages.DeadQuery{Id: id}}})
			for _, letter := range response.GetDead().GetLetters() {
				letters[i] = auditedOf(letter)
			}
			return nil
		})
	}
	return letters, group.Wait()
}
