package messages

import (
	"slices"
	"strings"
)

// TagKey returns the key of a tag of the form KEY=VALUE.
func TagKey(tag string) string {
	key, _, _ := strings.Cut(tag, "=")
	return key
}

// HasTagKey reports whether one of the tags has a key.
func HasTagKey(tags []string, key string) bool {
	return slices.ContainsFunc(tags, func(tag string) bool { return TagKey(tag) == key })
}

// AllTags returns the sorted tags by which a call can be found. The caller must not modify them.
func (c *Call) AllTags() []string {
	return mergeTags(mergeTags(c.GetTags(), c.GetRunTags().GetPairs()), c.GetSetTags())
}

// SentTags returns the sorted ordinary tags and run tags that a call was sent with. An ordinary tag
// hides a run tag with the same key. A step has its parent's, as changed by the enclosing blocks. The
// caller must not modify them.
func (c *Call) SentTags() []string { return mergeTags(c.ordinaryTags(), c.GetRunTags().GetPairs()) }

// SentTag returns the value of a key in SentTags. If the key is repeated, the last value wins.
func (c *Call) SentTag(key string) (value string, ok bool) {
	for _, tags := range [...][]string{c.GetRunTags().GetPairs(), c.ordinaryTags()} {
		for _, tag := range tags {
			if k, v, _ := strings.Cut(tag, "="); k == key {
				value, ok = v, true
			}
		}
	}
	return value, ok
}

func (c *Call) ordinaryTags() []string {
	if closure := c.GetStep().GetClosure(); closure != nil {
		return closure.Tags
	}
	return c.GetTags()
}

// mergeTags merges two sorted lists. It skips the tags of second whose keys are in first.
func mergeTags(first, second []string) []string {
	switch {
	case len(second) == 0:
		return first
	case len(first) == 0:
		return second
	}
	all := append(make([]string, 0, len(first)+len(second)), first...)
	for _, tag := range second {
		if !HasTagKey(first, TagKey(tag)) {
			all = append(all, tag)
		}
	}
	slices.Sort(all)
	return all
}

// Equal reports whether two calls have the same run tags, with the same protection.
func (r *RunTags) Equal(other *RunTags) bool {
	return r.GetProtected() == other.GetProtected() && slices.Equal(r.GetPairs(), other.GetPairs())
}

// Protects reports whether a tag is a run tag that bulk cancellation ignores.
func (r *RunTags) Protects(tag string) bool {
	i := slices.Index(r.GetPairs(), tag)
	return i >= 0 && r.Protected>>i&1 != 0
}
