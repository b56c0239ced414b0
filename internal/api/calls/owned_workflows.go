package calls

import (
	"context"

	"github.com/elasticcode/flow/messages"
)

// RunningWorkflows returns the ids of the unfinished workflows that a user has started since a
// time, oldest first. The parts of a workflow are left out. The caller's permissions do not apply.
func (s *Service) RunningWorkflows(ctx context.Context, owner string, since int64) (ids []string, err error) {
	query := &messages.ListCallsRequest{Socket: messages.WorkflowSocket, Unfinished: true, Ascend: true, Sight: &messages.Sight{Owner: owner, Since: since}}
	pages, err := s.mergeAll(ctx, query, true)
	if err != nil {
		return nil, err
	}
	for {
		page, err := pages.take(ctx, messages.MaxPageRows, false)
		if err != nil {
			return nil, err
		}
		for _, c := range page {
			if c.Step == nil || c.Step.Answers {
				ids = append(ids, IDText(c.Id))
			}
		}
		if len(page) < messages.MaxPageRows {
			return ids, nil
		}
	}
}
