package flow

import (
	"context"
	"time"
)

// A Scope is what an end user can reach with a scoped token: one actor, one call, or one query of metrics.
type Scope struct {
	Class    string   // the name of the actor's methods without their last part, such as "chat.Room"
	Actor    string   // the actor's ID
	Methods  []string // the last parts of the methods that the holder can call
	Watch    bool     // whether the holder can read the actor's notifications
	History  bool     // with Watch, whether it can also read those from before its first watch
	Visit    bool     // whether the holder's subscriptions count as a [Visit]
	Presence bool     // with Visit, whether the holder can set its visit's presence

	Call CallID // instead of an actor, a call whose progress, items and result the holder can read

	// Metrics is a request of the API method Metrics/Watch that the holder can follow instead, such as
	// {"sockets": []string{"shop.pay"}}.
	Metrics map[string]any

	Subject string        // the end user's ID, which [Tx.Subject] returns; required with Methods and Visit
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
	for name, given := range map[string]bool{"history": s.History, "visit": s.Visit, "presence": s.Presence} {
		if given { // a node of 0.7.0 does not know these fields
			request[name] = true
		}
	}
	if s.Metrics != nil {
		request["metrics"] = s.Metrics
	}
	err := c.post(ctx, "Access/CreateScopedToken", request, &created)
	return created.Token, err
}

// Subject returns the end user whose scoped token called the method, or "" for any other caller.
func (tx *Tx) Subject() string {
	tx.attempt.hasAsked.Store(true)
	return tx.actor.subject
}

// Subject is like [Tx.Subject]. It returns "" outside a durable method.
func (d *Durable) Subject() string {
	if d.enter(); d.actor == nil {
		return ""
	}
	return d.actor.subject
}
