package guard

import (
	"context"

	"github.com/elasticcode/flow/messages"
)

// joins returns an error if the caller may not add calls to a run. Anyone who can see one of its calls
// may, so a function reached through plugs can continue a run that another user started. A run without
// calls has no owner.
func (g *Guard) joins(ctx context.Context, who *identity, run string) error {
	if _, err := messages.ParseCallID(run); err != nil {
		return nil // the handler rejects it
	}
	first, err := g.callOf(ctx, who, run)
	if err == nil && first.seen {
		return nil
	}
	user := *who
	user.Only = nil // joining reveals no call, so a token that may only run can join its user's runs
	// For the same reason, a function in a restricted pool can continue the runs of its processor.
	if who.bound != nil {
		anywhere := *who.bound
		anywhere.node, user.bound = "", &anywhere
	}
	sight, err := g.sightOf(ctx, &user)
	if err != nil {
		return err
	}
	if seen, err := g.config.InRun(ctx, run, sight); err != nil || seen {
		return err
	}
	if others, err := g.config.InRun(ctx, run, nil); err != nil || !others && !first.there {
		return err
	}
	return messages.Errorf(messages.Denied, "add calls to", "run "+run, "this tracking ID is already used by another user's calls, which %s is not allowed to see", who.Name).
		WithHint("omit the tracking ID to get a new one")
}
