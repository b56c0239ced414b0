package letters

import (
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// readConcurrency limits the letters read concurrently.
const readConcurrency = 16

// withoutSkipping redrives a partition's letters, except reruns that skipped parts, because a redrive
// would run those parts. It returns a reply for each ID.
func (s *Service) withoutSkipping(ctx context.Context, op string, group messages.GroupID, ids [][]byte, send func([][]byte) (*messages.Replies, error)) (*messages.Replies, error) {
	index, err := s.cluster.ReadIndex(ctx, group)
	if err != nil {
		return nil, err
	}
	replies := make([]*messages.Reply, len(ids))
	reads, readCtx := errgroup.WithContext(ctx)
	reads.SetLimit(readConcurrency)
	for i, id := range ids {
		reads.Go(func() error {
			skipped, err := s.firstSkipped(readCtx, id, index)
			if text := messages.CallIDFrom(id).String(); skipped != "" {
				replies[i] = messages.Refused(messages.Errorf(messages.Conflict, op, "dead letter "+text, "retrying would run the whole workflow, including part %s, which a user chose to skip earlier", skipped).
					WithHint("use this command instead: flowcli workflow rerun %s", text)).Reply
			}
			return err
		})
	}
	if err := reads.Wait(); err != nil {
		return nil, err
	}
	var others [][]byte
	for i, id := range ids {
		if replies[i] == nil {
			others = append(others, id)
		}
	}
	if len(others) > 0 {
		sent, err := send(others)
		if err != nil {
			return nil, err
		}
		next := sent.GetReplies()
		for i := range replies {
			if replies[i] == nil {
				replies[i], next = next[0], next[1:]
			}
		}
	}
	return &messages.Replies{Replies: replies}, nil
}

// firstSkipped returns the path of the first part that a letter's workflow skipped. It returns "" if
// there is none or the letter was edited, which requests a full run.
func (s *Service) firstSkipped(ctx context.Context, id []byte, index uint64) (string, error) {
	group := uint32(messages.CallIDFrom(id).Partition())
	response, err := s.cluster.Query(ctx, &messages.QueryRequest{Group: group, Index: index, Query: &messages.QueryRequest_Dead{Dead: &messages.DeadQuery{Id: id}}})
	found := response.GetDead().GetLetters()
	if err != nil || len(found) != 1 || found[0].Edited || found[0].Call.Socket != messages.WorkflowSocket || len(found[0].Call.Parent) == 0 {
		return "", err
	}
	call, _, err := s.calls.Whole(ctx, &messages.CallQuery{Id: id, Arguments: true}, nil)
	if err != nil || call.GetRerun().GetInput() == nil {
		return "", err
	}
	root, err := tree.Read(call.Arguments.Positional[0])
	if err != nil {
		return "", err
	}
	parts, _ := root.Numbered()
	if skipped := tree.Skipped(parts, call.Rerun); len(skipped) > 0 {
		return tree.PathOf(parts, skipped[0]), nil
	}
	return "", nil
}
