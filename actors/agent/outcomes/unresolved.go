package outcomes

import (
	"context"
	"errors"
	"fmt"

	"github.com/elasticcode/flow/actors/agent/transfer"
	"github.com/elasticcode/flow/messages"
)

// A worker node has no model, and servers do not trust it to check permissions. Its agent has no
// Trees and no Resolver, and sends workflows and requests as the function wrote them. The server
// that receives such an outcome resolves it before it proposes it.

// maxUnresolvedBytes limits the large values that a server reads back to resolve one outcome.
const maxUnresolvedBytes = 2 * messages.MaxValue

// isUnresolved reports whether an outcome starts a workflow or requests calls.
func isUnresolved(c *messages.Complete) bool {
	return len(c.Workflow) > 0 || len(c.Changes.GetRequests()) > 0
}

// unresolvedValues returns pointers to the values that are read to resolve an outcome.
func unresolvedValues(c *messages.Complete) (all []*[]byte) {
	if len(c.Workflow) > 0 {
		all = append(all, &c.Workflow, &c.Result)
	}
	for _, r := range c.Changes.GetRequests() {
		all = append(append(all, &r.Workflow), r.Arguments.Places()...)
	}
	return all
}

// takeApartUnresolved is transfer.TakeApart for an outcome that a server will resolve.
func takeApartUnresolved(c *messages.Complete) []messages.Large {
	return append(transfer.TakeOut(unresolvedValues(c), messages.MaxInline), transfer.TakeApart(c)...)
}

// ReadsLargeValues reports whether a server must read large values to resolve any of the outcomes.
func ReadsLargeValues(all ...*messages.Complete) bool {
	for _, c := range all {
		for _, place := range unresolvedValues(c) {
			if _, ok := messages.ReadReference(*place); ok {
				return true
			}
		}
	}
	return false
}

// Resolve does for the outcome of a worker node what this node does for its own outcomes.
// processor and commit are those of the attempt. An error is temporary.
func (o *Sender) Resolve(ctx context.Context, group messages.GroupID, c *messages.Complete, processor, commit string) error {
	for _, r := range c.Changes.GetRequests() {
		r.Socket, r.Name, r.Partition, r.Shards, r.Rejected, r.Call, r.AnyOwner = "", "", 0, nil, nil, nil, false // only the resolver sets these
		if r.Kind != messages.RequestKind_REQUEST_WORKFLOW {
			r.Workflow = nil
		}
	}
	// replace drops everything that the outcome would have started.
	replace := func(outcome messages.Outcome, why *messages.Failure) error {
		c.Outcome, c.Failure, c.Result, c.Output, c.Routed, c.Members, c.Workflow, c.Changes = outcome, why, nil, nil, nil, nil, nil, nil
		return nil
	}
	var bytes uint64
	for _, place := range unresolvedValues(c) {
		ref, ok := messages.ReadReference(*place)
		if !ok {
			continue
		}
		if bytes += ref.Size; ref.Size > messages.MaxValue || bytes > maxUnresolvedBytes {
			return replace(messages.Outcome_BAD_RESULT, &messages.Failure{Type: transfer.FailureTooLarge, Message: fmt.Sprintf("the workflows and calls that the function submitted are too large (limit %d bytes)", maxUnresolvedBytes)})
		}
		text, err := o.config.Values.Fetch(ctx, group, ref)
		if errors.Is(err, messages.NotFound) {
			return replace(messages.Outcome_RELEASED, &messages.Failure{Message: "a large value in the call's result expired before the result could be saved"})
		} else if err != nil {
			return messages.Errorf(messages.Unavailable, "resolve outcome", "", "%v", err)
		}
		*place = text
	}
	// A workflow's input becomes the argument of its steps, and nothing checks it later.
	for _, place := range unresolvedValues(c) {
		if len(*place) == 0 {
			*place = nil
		} else if !messages.IsJSON(*place) {
			return replace(messages.Outcome_BAD_RESULT, &messages.Failure{Type: messages.FailureBadResult, Message: "the function submitted a workflow or a call that contains invalid JSON"})
		}
	}
	err := o.To(group).resolve(&Outcome{Ctx: ctx, Complete: c, Processor: processor, Commit: commit})
	if err == nil {
		err = o.To(group).Importer.BringTexts(ctx, transfer.TakeApart(c))
	}
	if err != nil && !transfer.ReplaceIfBlobMissing(c, err) {
		return messages.Errorf(messages.Unavailable, "resolve outcome", "", "%v", err)
	}
	return nil
}
