package calls

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/messages"
)

// rowAgeMargin allows for the request's latency, and for the difference between the nodes' clocks.
const rowAgeMargin = 2 * time.Second

// checkRow returns the reason why an outbox row cannot become a call, or nil. found contains the calls
// that have its key.
func (s *Service) checkRow(ctx context.Context, key string, row *messages.OutboxRow, found []*messages.Call) error {
	inserted := time.Now().Add(-time.Duration(row.Age)*time.Millisecond - rowAgeMargin)
	var to *target.Socket
	var level uint32
	err := s.reads.View(ctx, func(view kv.View, _ uint64) error {
		to, level = target.Read(view, row.Socket), model.FeatureLevel(view)
		return nil
	})
	if err != nil || to == nil {
		return err
	}
	if at := slices.IndexFunc(found, func(c *messages.Call) bool { return c.Socket == to.ID }); at >= 0 {
		// The row may still be in its table, so the dead letter could come too late.
		if content := found[at].Content; row.Call != nil && !bytes.Equal(content, row.Digest) && !to.HasContent(row.Call, content) {
			return messages.Errorf(messages.Conflict, "call", "socket "+to.Name, "the idempotency key was already used with other arguments")
		}
		if level >= messages.Level080 && hasOtherRunTags(to, row.Call, found[at]) {
			return messages.Errorf(messages.Conflict, "call", "socket "+to.Name, idempotency.ReasonOtherRunTags)
		}
		return nil
	}
	letter, err := s.rowLetter(ctx, to, key, row)
	if err != nil || letter == nil || letter.Received < inserted.UnixMicro() {
		return err
	}
	sight, err := s.guard.Sight(ctx)
	if err != nil || !guard.InSight(sight, letter) {
		return err
	}
	return messages.Errorf(messages.Invalid, "call", "socket "+to.Name, "%s", letter.Error.GetMessage()).
		WithHint("flowcli dead show %s", messages.CallIDFrom(letter.Id))
}

// hasOtherRunTags reports whether a row names run tags that the call with its key does not have.
func hasOtherRunTags(to *target.Socket, row *messages.RunRequest, c *messages.Call) bool {
	sent, err := to.RunTags("call", row.GetRunTags(), nil)
	return err == nil && sent != nil && !slices.Equal(sent.Pairs, c.RunTags.GetPairs())
}

// rowLetter returns the newest dead letter of equal rows in any shard, or nil.
func (s *Service) rowLetter(ctx context.Context, to *target.Socket, key string, row *messages.OutboxRow) (newest *messages.Call, err error) {
	for _, partition := range to.Shards() {
		query := &messages.KeyQuery{Id: messages.RowLetterID(to.Name, key, row.Digest, partition).Bytes(), RowLetters: true}
		response, err := s.cluster.Query(ctx, &messages.QueryRequest{Group: uint32(partition), Query: &messages.QueryRequest_Key{Key: query}})
		if err != nil {
			return nil, err
		}
		if response.Call.GetReceived() > newest.GetReceived() {
			newest = response.Call
		}
	}
	return newest, nil
}
