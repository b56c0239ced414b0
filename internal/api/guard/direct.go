package guard

import "context"

// IdentifyDirect is Identify for a request with a worker token that has no connection. It returns the
// request's context and user. It calls cancel if the token is revoked before end is called.
//
// end is nil if the request must pass through Identify, which explains a refusal, waits for a node that
// is behind, and can tell whether an account is also the node's OS user.
func (g *Guard) IdentifyDirect(ctx context.Context, cancel context.CancelCauseFunc, token string) (_ context.Context, user string, end func()) {
	p, c := g.now(), &caller{token: token}
	if name, _ := splitToken(token); name != workerToken || p.behind {
		return ctx, "", nil
	}
	who, err := g.identify(p, c)
	if err != nil || who.bound.runsAs != nil {
		return ctx, "", nil
	}
	watched := &watch{guard: g, caller: c, ctx: context.WithValue(ctx, callerKey{}, c), cancel: cancel}
	watched.look(p)
	return watched.ctx, who.Name, watched.end
}
