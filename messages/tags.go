package messages

import (
	"encoding/json"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Limits of a call's tags.
const (
	MaxTags = 8
	MaxTag  = 128 // bytes of KEY=VALUE
)

// DraftTag marks a call whose sender is trying out unfinished work, and watches the outcome. The call
// runs as usual, but never becomes a dead letter, and is left out of metrics and alerts.
const DraftTag = "flow.draft=true"

// IsDraft reports whether a call has DraftTag.
func (c *Call) IsDraft() bool { return slices.Contains(c.GetTags(), DraftTag) }

// SortedTags validates tags of the form KEY=VALUE, and returns them sorted and without duplicates.
func SortedTags(op, subject string, tags []string) ([]string, *Error) {
	if len(tags) == 0 {
		return nil, nil
	}
	tags = slices.Compact(slices.Sorted(slices.Values(tags)))
	if len(tags) > MaxTags {
		return nil, Errorf(Invalid, op, subject, "too many tags: %d (limit %d)", len(tags), MaxTags)
	}
	for _, tag := range tags {
		switch {
		case len(tag) > MaxTag:
			return nil, Errorf(Invalid, op, subject, "tag %.20q… is too long: %d bytes (limit %d)", tag, len(tag), MaxTag)
		case strings.Index(tag, "=") < 1:
			return nil, Errorf(Invalid, op, subject, "invalid tag %q", tag).WithHint("write KEY=VALUE, such as order=7")
		case !utf8.ValidString(tag) || strings.ContainsFunc(tag, unicode.IsControl):
			return nil, Errorf(Invalid, op, subject, "tag %q contains a control character or invalid UTF-8", tag)
		}
	}
	return tags, nil
}

// HasTags reports whether a call has all the tags, as ordinary tags, run tags or set tags.
func (c *Call) HasTags(tags []string) bool {
	return !slices.ContainsFunc(tags, func(tag string) bool { return !c.HasTag(tag) })
}

// HasTag reports whether AllTags contains a tag.
func (c *Call) HasTag(tag string) bool {
	return slices.Contains(c.GetTags(), tag) || slices.Contains(c.GetSetTags(), tag) ||
		slices.Contains(c.GetRunTags().GetPairs(), tag) && !HasTagKey(c.Tags, TagKey(tag))
}

// TagsJSON returns tags of the form KEY=VALUE as a JSON object, or nil if there are none.
func TagsJSON(tags []string) []byte {
	if len(tags) == 0 {
		return nil
	}
	object := make(map[string]string, len(tags))
	for _, tag := range tags {
		key, value, _ := strings.Cut(tag, "=")
		object[key] = value
	}
	text, _ := json.Marshal(object) // strings always have a JSON form
	return text
}
