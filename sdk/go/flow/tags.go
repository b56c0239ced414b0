package flow

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/elasticcode/flow/sdk/go/internal/api"
	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

// These limits are those of package messages.
const (
	maxTags       = 8   // run tags, and also set tags
	maxTag        = 128 // bytes of KEY=VALUE
	maxTagChanges = 64  // keys that one attempt sets or deletes
)

// Tag returns the value of one of [Attempt.Tags], or "".
func (a Attempt) Tag(key string) string { return a.Tags()[key] }

// Tags returns a copy of the tags that the call was sent with, and of those that this attempt has set.
// A function with [Cache] receives none, because other callers get its result.
func (a Attempt) Tags() map[string]string {
	if a.running == nil {
		return map[string]string{}
	}
	a.running.hasAsked.Store(true)
	a.running.mu.Lock()
	defer a.running.mu.Unlock()
	return a.running.tags.all()
}

// SetTag adds a tag by which the call can be found. It is stored when the attempt ends, even if that
// fails. Children do not inherit it. A step tags its durable call.
//
// It logs and returns [ErrInvalid] for an invalid tag, a ninth one, or a change of a tag that the call
// was sent with.
func (a Attempt) SetTag(key, value string) error {
	return a.running.changeTag(tagChange{key: key, value: value})
}

// DeleteTag removes a tag that the call has set. Its errors are those of [Attempt.SetTag].
func (a Attempt) DeleteTag(key string) error {
	return a.running.changeTag(tagChange{key: key, removes: true})
}

// Tag is like [Attempt.Tag].
func (tx *Tx) Tag(key string) string { return ThisCall(tx).Tag(key) }

// Tags is like [Attempt.Tags]. The tags belong to the call, and not to the actor.
func (tx *Tx) Tags() map[string]string { return ThisCall(tx).Tags() }

// SetTag is like [Attempt.SetTag]. The tag is stored even if the method fails.
func (tx *Tx) SetTag(key, value string) error { return ThisCall(tx).SetTag(key, value) }

// DeleteTag is like [Attempt.DeleteTag].
func (tx *Tx) DeleteTag(key string) error { return ThisCall(tx).DeleteTag(key) }

// Tag is like [Attempt.Tag].
func (d *Durable) Tag(key string) string { return d.Tags()[key] }

// Tags is like [Attempt.Tags], and is the same in every replay. It omits the tags that were set in steps,
// or before the function continued as new.
func (d *Durable) Tags() map[string]string {
	d.enter()
	return d.tags.all()
}

// SetTag is like [Attempt.SetTag]. The tag is stored when the function next waits or returns. Replays do
// not compare tags, so adding one needs no patch.
func (d *Durable) SetTag(key, value string) error {
	return d.changeTag(tagChange{key: key, value: value})
}

// DeleteTag is like [Attempt.DeleteTag].
func (d *Durable) DeleteTag(key string) error { return d.changeTag(tagChange{key: key, removes: true}) }

func (d *Durable) changeTag(c tagChange) error {
	d.enter()
	if a := d.live.Load(); a != nil {
		return a.sendTag(&d.tags, c)
	}
	return d.tags.change(c)
}

func (a *attempt) changeTag(c tagChange) error {
	if a == nil {
		return new(callTags).change(c)
	}
	a.hasAsked.Store(true) // a sent tag cannot be changed
	return a.sendTag(&a.tags, c)
}

// sendTag changes a tag, and notifies the node immediately, so that the tag survives a kill at the time
// limit.
func (a *attempt) sendTag(t *callTags, c tagChange) error {
	a.mu.Lock()
	err := errEnded
	if !a.ended {
		err = t.change(c)
	}
	if err == nil && len(t.changes) > 0 {
		a.runner.link.Send(wire.FrameTags, a.seq(), mustMarshal(t.changes.texts()))
	}
	a.mu.Unlock()
	if err != nil { // most callers ignore it
		a.logWarning(err.Error())
	}
	return err
}

// sentTags has the members of a context that describe a call's tags. They never change.
type sentTags struct {
	Tags          map[string]string
	RunTags       map[string]string `json:"run_tags"`
	ProtectedTags []string          `json:"protected_tags"`
}

// callTags has the tags of an attempt, or of a durable call's round.
type callTags struct {
	sent    sentTags
	set     map[string]string
	changes tagChanges // of this attempt or turn
}

func (t *callTags) all() map[string]string {
	all := map[string]string{}
	maps.Copy(all, t.sent.RunTags)
	maps.Copy(all, t.sent.Tags)
	maps.Copy(all, t.set)
	return all
}

func (t *callTags) change(c tagChange) error {
	value, exists := t.all()[c.key]
	_, wasSet := t.set[c.key]
	changes := t.changes.with(c)
	switch err := c.check(); {
	case err != nil:
		return api.Errorf(ErrInvalid, "%v", err)
	case exists && !wasSet && (c.removes || c.value != value):
		return api.Errorf(ErrInvalid, "cannot change tag %q: the call was sent with it", c.key)
	case exists && !wasSet:
		return nil
	case !exists && !c.removes && len(t.set) == maxTags:
		return api.Errorf(ErrInvalid, "too many set tags: %d (limit %d)", maxTags+1, maxTags)
	case len(changes) > maxTagChanges:
		return api.Errorf(ErrInvalid, "too many changed tags in one attempt: %d (limit %d)", len(changes), maxTagChanges)
	case t.set == nil:
		t.set = map[string]string{}
	}
	c.apply(t.set)
	t.changes = changes
	return nil
}

// A tagChange sets or removes a tag.
type tagChange struct {
	key, value string
	removes    bool
}

// text returns KEY=VALUE, or KEY for a removal.
func (c tagChange) text() string {
	if c.removes {
		return c.key
	}
	return c.key + "=" + c.value
}

func (c tagChange) check() error {
	switch text := c.key + "=" + c.value; {
	case len(text) > maxTag:
		return fmt.Errorf("tag %.40q is too long: %d bytes with its value (limit %d)", c.key, len(text), maxTag)
	case c.key == "" || strings.Contains(c.key, "="):
		return fmt.Errorf(`invalid tag %q: a key cannot be empty or contain "="`, c.key)
	case !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl):
		return fmt.Errorf("tag %q contains a control character or invalid UTF-8", c.key)
	case strings.HasPrefix(c.key, "flow."):
		return fmt.Errorf(`tag %q is reserved: keys that start with "flow." belong to Flow`, c.key)
	}
	return nil
}

func (c tagChange) apply(tags map[string]string) {
	if c.removes {
		delete(tags, c.key)
	} else {
		tags[c.key] = c.value
	}
}

// tagChanges has at most one change for each key. Contexts share it, so it is never modified.
type tagChanges []tagChange

func (all tagChanges) with(later ...tagChange) tagChanges {
	for _, c := range later {
		all = append(slices.DeleteFunc(slices.Clone(all), func(old tagChange) bool { return old.key == c.key }), c)
	}
	return all
}

func (all tagChanges) texts() (texts []string) {
	for _, c := range all {
		texts = append(texts, c.text())
	}
	return texts
}
