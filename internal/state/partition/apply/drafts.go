package apply

import (
	"slices"

	"github.com/elasticcode/flow/messages"
)

// IsDraft reports whether a call is kept out of dead letters, metrics and a canary's verdict.
func (ctx *Context) IsDraft(c *messages.Call) bool {
	return ctx.Partition.Level >= messages.LevelDrafts && c.IsDraft() || ctx.IsLiveRead(c)
}

// IsLiveRead reports whether a call replaces a run of a live read.
func (ctx *Context) IsLiveRead(c *messages.Call) bool {
	return ctx.Partition.Level >= messages.Level080 && messages.IsLiveRead(c.GetKind(), c.GetTags())
}

// ChildTags returns the sorted tags of a call that is part of its parent's work. These are the
// call's own tags, and the draft tag if the parent has it.
func (ctx *Context) ChildTags(parent *messages.Call, own []string) []string {
	if !ctx.IsDraft(parent) {
		return own
	}
	tags := append(slices.Clone(own), messages.DraftTag)
	slices.Sort(tags)
	return slices.Compact(tags)
}
