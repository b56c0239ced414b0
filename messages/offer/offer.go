// Package offer builds the turn that a step's lease offers to its slot.
package offer

import "github.com/elasticcode/flow/messages"

// Of returns the offer in a start, or nil.
func Of(start *messages.Start) *messages.TurnOffer { return start.GetTurn().GetStep().GetOffer() }

// Turn returns the start that the partition creates if it accepts the claim in a step's outcome. Only
// the order differs. It is the step's, so a fence that covers the step also covers the turn.
func Turn(step *messages.Start, outcome *messages.Complete) *messages.Start {
	t, offer := step.Turn, Of(step)
	input := &messages.TurnInput{Number: offer.Input, Time: outcome.Claim, Request: t.Step.Request, State: messages.CallState_FINISHED, Value: outcome.Result}
	return &messages.Start{
		Session: step.Session, Slot: step.Slot, Group: step.Group, Order: step.Order, Claimed: true,
		Call: t.Step.Parent, Attempt: t.Tag + 1, Kind: t.Step.Kind, Arguments: step.Arguments, Tracking: step.Tracking,
		Socket: messages.OwnerSocket(step.Socket), SocketName: step.SocketName, Processor: step.Processor, Function: step.Function, Commit: step.Commit,
		Timelimit: offer.Timelimit, MaxRetries: offer.MaxRetries, Trace: offer.Trace, Tags: step.Tags, RunTags: step.RunTags,
		Turn: &messages.TurnStart{
			Seed: t.Seed, Salt: t.Salt, Round: t.Round, Tag: t.Tag, Runtime: t.Runtime, Version: t.Version, Rewinds: t.Rewinds, RecordsPatches: t.RecordsPatches, Matches: t.Matches,
			Turn: &messages.Turn{Number: t.Turn.Number, Time: outcome.Claim, Inputs: []*messages.TurnInput{input}},
		},
	}
}
