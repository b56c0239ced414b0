package flow

import (
	"context"
	"time"
)

// A Scope is what an end user can reach with a scoped token: one actor, or one call.
type Scope struct {
	Class   string   // the name of the actor's methods without their last part, such as "chat.Room"
	Actor   string   // the actor's ID
	Methods []string // the last parts of the methods that the holder can call
	Watch   bool     // whether the holder can read the actor's notifications
	History bool     // with Watch, whether it can also read those from before its first watch

	Call CallID // instead of an actor, a call whose progress, items and result the holder can read

	Subject string        // the end user's ID, which [Tx.Subject] returns; required with Methods
	Expire  time.Duration // the token's lifetime; the default is 15 minutes, and the maximum is one day
}

// ScopedToken creates a token for an end user's browser. The token works only while the client's own
// credentials allow the same requests.
func (c *Client) ScopedToken(ctx context.Context, s Scope) (string, error) {
	var created struct{ Token string }
	lifetime := s.Expire.Milliseconds()
	if s.Expire != 0 && lifetime == 0 { // 0 would select the default
		lifetime = 1
	}
	request := object{"class": s.Class, "actorId": s.Actor, "methods": s.Methods, "watch": s.Watch, "call": s.Call, "subject": s.Subject, "lifetime": lifetime}
	if s.History { // a node of 0.7.0 does not know the field
		request["history"] = true
	}
	err := c.post(ctx, "Access/CreateScopedToken", request, &created)
	return created.Token, err
}

// Subject returns the end user whose scoped token called the method, or "" for any other caller.
func (tx *Tx) Subject() string { return tx.actor.subject }

// Subject is like [Tx.Subject]. It returns "" outside a durable method.
func (d *Durable) Subject() string {
	if d.enter(); d.actor == nil {
		return ""
	}
	return d.actor.subject
}
