package guard

import (
	"context"
	"time"

	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/internal/model"
	"github.com/elasticcode/flow/messages"
)

const (
	renewAfter  = 24 * time.Hour // the use of a token costs the log one entry in this time
	maxRenewals = 64             // that wait; a token that finds no room is noted at its next use
)

// renewable says whether the end of a token is due to move on.
func renewable(token *messages.Object, now int64) bool {
	t := token.GetToken()
	return t.GetSliding() && t.Ends-now < (tokenLife-renewAfter).Microseconds()
}

// noteUse has a token renewed if that is due. The request does not wait for it.
func (g *Guard) noteUse(token *messages.Object, now int64) {
	if renewable(token, now) {
		select {
		case g.used <- token.Name:
		default:
		}
	}
}

// renewTokens moves the ends of tokens on that were used, until ctx ends.
func (g *Guard) renewTokens(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case name := <-g.used:
			now := g.config.Now()
			if o := g.now().tokens[name]; renewable(o, now.UnixMicro()) {
				// If this fails, the next use tries again. With Expect, one of several nodes does it.
				_ = g.propose(ctx, &messages.Update{Kind: o.Kind, Name: o.Id, Expect: o.Version, Fields: []string{"token.ends"},
					Object: &messages.Object{Spec: &messages.Object_Token{Token: &messages.Token{Ends: now.Add(tokenLife).UnixMicro()}}}})
				g.catchUp(ctx)
			}
		}
	}
}

// level is the network's feature level; 0 where the model cannot be read.
func (g *Guard) level(ctx context.Context) (level uint32) {
	_ = g.config.Model.View(ctx, func(view kv.View, _ uint64) error { level = model.FeatureLevel(view); return nil })
	return level
}
