package flow

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/elasticcode/flow/sdk/go/internal/api"
)

// WithRunTag returns a context whose calls get a run tag, which all their descendants inherit. It
// replaces a run tag of the running call or of ctx. An invalid tag, or a ninth one, makes each of those
// calls return [ErrInvalid].
func WithRunTag(ctx context.Context, key, value string) context.Context {
	return withRunTag(ctx, tagChange{key: key, value: value})
}

// WithoutRunTag returns a context whose calls do not inherit a run tag.
func WithoutRunTag(ctx context.Context, key string) context.Context {
	return withRunTag(ctx, tagChange{key: key, removes: true})
}

// RunTag is like [WithRunTag], for one call or step. It can be repeated.
func RunTag(key, value string) Option {
	return Option{"RunTag", "run_tag", tagChange{key: key, value: value}, onCall | onStep}
}

// NoRunTag is like [WithoutRunTag], for one call or step. It can be repeated.
func NoRunTag(key string) Option {
	return Option{"NoRunTag", "run_tag", tagChange{key: key, removes: true}, onCall | onStep}
}

type runTagsKey struct{}

func withRunTag(ctx context.Context, c tagChange) context.Context {
	return context.WithValue(ctx, runTagsKey{}, runTagChanges(ctx).with(c))
}

func runTagChanges(ctx context.Context) tagChanges {
	changes, _ := ctx.Value(runTagsKey{}).(tagChanges)
	return changes
}

// changeRunTags returns the run tags of a new call, or the reason why they are invalid.
func changeRunTags(inherited map[string]string, changes tagChanges) (map[string]string, error) {
	if len(changes) == 0 {
		return inherited, nil
	}
	tags := map[string]string{}
	maps.Copy(tags, inherited)
	for _, c := range changes {
		if err := c.check(); err != nil {
			return nil, err
		}
		c.apply(tags)
	}
	if len(tags) > maxTags {
		return nil, fmt.Errorf("too many run tags: %d (limit %d)", len(tags), maxTags)
	}
	return tags, nil
}

// setRunTags gives a request its differences from its parent's run tags. The node adds the others.
func (r *request) setRunTags(parent *sentTags, ofContext tagChanges) error {
	changes := ofContext.with(r.runTagChanges...)
	if _, err := changeRunTags(parent.RunTags, changes); err != nil {
		return rejectf(ErrBadResult, "%s: %v", r.label(), err)
	}
	r.RunTags = changes.texts()
	return nil
}

// clientOptions has the options of a call that a client or an outbox row sends.
type clientOptions struct {
	callOptions
	RunTags       []string `json:"runTags,omitempty"`
	ProtectedTags []string `json:"protectedTags,omitempty"`
}

// readClientOptions reads a call's options, and adds the run tags of ctx and of the running call.
func readClientOptions(ctx context.Context, socket string, options []Option) (o clientOptions, err error) {
	var parent sentTags
	if a := attemptOf(ctx); a != nil {
		parent = a.tags.sent
	}
	var tags map[string]string
	if o.callOptions, err = readOptions(onClientCall, options); err == nil {
		tags, err = changeRunTags(parent.RunTags, runTagChanges(ctx).with(o.runTagChanges...))
	}
	if err != nil {
		return o, api.Errorf(ErrInvalid, "%s: %v", socket, err)
	}
	for key, value := range tags {
		o.RunTags, o.ProtectedTags = append(o.RunTags, key+"="+value), parent.ProtectedTags
	}
	slices.Sort(o.RunTags)
	return o, nil
}
