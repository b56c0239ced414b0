package model

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
)

// A sink exports calls with its owner's permissions, so it belongs to the user who last chose its address.

// adoptSink makes the user who sets a sink's address its owner. It ignores other objects.
func (c *change) adoptSink(o *messages.Object, m *messages.Update) {
	user := m.By.GetUser()
	if slices.Contains(m.Fields, "sink.to") && user != "" && user != o.Owner && FeatureLevel(c) >= messages.Level080 {
		o.Owner, o.Transferred = user, c.now
	}
}

// SinkOwner returns the user whose permissions a sink needs. It returns nil if the owner is no user.
func SinkOwner(view kv.View, sink *messages.Object) *messages.Object {
	user := store.Named(view, messages.Kind_KIND_USER, sink.GetOwner())
	if user == nil || FeatureLevel(view) < messages.Level080 || sink.OwnedSince() < OwnerSince(user) {
		return nil
	}
	return user
}
