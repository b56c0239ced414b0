package objects

import (
	"context"
	"errors"
	"slices"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/model/apps"
	"github.com/elasticcode/flow/messages"
)

// Review is a manifest that the model has staged.
type Review = apps.Review

// ReviewManifest asks the partitions what a staged manifest would lose, and proposes the verdict. It
// makes the checks of protectCode for code whose functions only a worker can list.
func (o *Service) ReviewManifest(ctx context.Context, review Review) error {
	if review.Values != nil {
		return o.reviewValues(ctx, review.Processor, review.Values)
	}
	ctx, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	functions := review.Staged.Manifest.Functions
	verdict := &messages.ReviewManifest{Processor: review.Processor.Id, Revision: review.Staged.Revision}
	retired, _, err := o.neededByPins(ctx, review.Processor, functions)
	if err != nil {
		return err
	}
	for _, f := range retired {
		verdict.Retired = append(verdict.Retired, f.Name)
	}
	if !review.Staged.Force && !review.KeepsAll {
		kept, err := o.keptFromPruning(ctx, review.Processor, functions)
		if err != nil {
			return err
		}
		verdict.Retired = append(verdict.Retired, kept...)
		var refusal *messages.Error
		if err = o.refuseStateLoss(ctx, "update", review.Processor, functions); err == nil {
			err = o.refuseBacklogLoss(ctx, review.Processor, functions, verdict.Retired)
		}
		err = o.withForcedLoss(ctx, err, review.Processor, slices.Concat(functions, retired))
		if errors.Is(err, messages.Conflict) && errors.As(err, &refusal) {
			verdict.Refusal = refusal.Info()
		} else if err != nil {
			return err
		}
	}
	if verdict.Refusal == nil {
		var refusal *messages.Error
		if err := o.checkClasses(ctx, verdict, review.Staged.Manifest); errors.Is(err, messages.Conflict) && errors.As(err, &refusal) {
			verdict.Refusal = refusal.Info()
		} else if err != nil {
			return err
		}
	}
	reply, _, err := o.cluster.Propose(ctx, messages.Meta, verdict)
	return rpc.Refusal(reply, err)
}
