package model

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// Only partitions know which actors have state and which calls are pinned. So the model stages a
// manifest that removes functions. The meta group's leader asks the partitions, and proposes a
// ReviewManifest, which applies or rejects it.

// offerManifest applies or stages a reported manifest. It returns why the manifest is rejected, or "".
func (c *change) offerManifest(processor *messages.Object, m *messages.Manifest) string {
	m, refusal := c.allowedManifest(processor, m)
	if refusal != nil {
		return reasonOf(refusal)
	}
	staged := stagedManifest(c, processor)
	switch p := processor.GetProcessor(); {
	case staged.Held != nil && isHeld(p):
	case retiresAll(c, processor, m):
		return reasonOf(c.applyManifest(processor, m, removal{keep: true}))
	case FeatureLevel(c) < messages.LevelManifests || !c.removesFunctions(processor, m):
		return reasonOf(c.applyManifest(processor, m, removal{force: staged.Force}))
	case staged.Manifest == nil && staged.Refusal == "":
		staged.Manifest, staged.Held = m, nil
		c.Set(reviewKey(processor.Id), encode(staged))
	}
	return staged.Refusal
}

// holdManifest stores a valid manifest until a canary has passed or a lock is cleared.
func (c *change) holdManifest(processor *messages.Object, m *messages.Manifest) *messages.Error {
	if processor.GetProcessor().CanaryRun != nil {
		if refusal := c.checkCanary(updating, processor, m.Functions); refusal != nil {
			return refusal
		}
	}
	staged := stagedManifest(c, processor)
	staged.Held = m
	c.Set(reviewKey(processor.Id), encode(staged))
	return nil
}

// releaseManifest offers a held manifest again. What it removes gets a new review.
func (c *change) releaseManifest(processor *messages.Object) {
	if held := stagedManifest(c, processor).Held; held != nil {
		if refusal := c.offerManifest(processor, held); refusal != "" {
			c.failUpdate(processor, refusal)
		}
	}
}

// removesFunctions reports whether a manifest lacks an actor class, or a function that has a socket.
func (c *change) removesFunctions(processor *messages.Object, m *messages.Manifest) bool {
	return len(RetiredFunctions(c, processor.Id, m.Functions)) > 0 || len(RemovedClasses(c, processor.Id, m.Functions)) > 0
}

func reasonOf(refusal *messages.Error) string {
	if refusal == nil {
		return ""
	}
	return lastOf(refusal.Error())
}

// reviewManifest applies or rejects a staged manifest. A review is used only once, because the
// partitions' state can change.
func (c *change) reviewManifest(m *messages.ReviewManifest) *messages.Error {
	processor := load(c, messages.Kind_KIND_PROCESSOR, m.Processor)
	staged, p := stagedManifest(c, processor), processor.GetProcessor()
	manifest := staged.Manifest
	if manifest == nil || staged.Revision != m.Revision {
		return nil
	}
	deployments := referring(c, reference{processor.Kind, processor.Id}, messages.Kind_KIND_DEPLOYMENT)
	switch {
	case m.Refusal != nil:
		staged.Refusal = lastOf(m.Refusal.Err().Error())
	case p.Serving != nil && !slices.ContainsFunc(deployments, func(d *messages.Object) bool { return d.GetDeployment().NextStatus == Ready }):
		// The new code cannot serve now. The next node that starts it reports the manifest again.
	default:
		staged.Refusal = reasonOf(c.applyManifest(processor, manifest, removal{retired: m.Retired, force: staged.Force}))
	}
	if p.ManifestRevision != m.Revision {
		staged.Manifest, staged.Held = nil, stagedManifest(c, processor).Held
		c.Set(reviewKey(processor.Id), encode(staged))
	}
	if staged.Refusal != "" {
		c.failUpdate(processor, staged.Refusal)
	}
	c.settle(processor)
	return nil
}

// forceManifest records that the manifest of the revision that an update has created may delete state.
func (c *change) forceManifest(processor *messages.Object, m *messages.Update) {
	if p := processor.GetProcessor(); m.Force && p.HasManifest() && p.AppRevision() == c.index && FeatureLevel(c) >= messages.LevelManifests {
		c.Set(reviewKey(processor.Id), encode(&messages.StagedManifest{Revision: c.index, Force: true}))
	}
}

// dropReview deletes a processor's staged manifest, if it has one.
func (c *change) dropReview(processor string) {
	if _, ok := c.Get(reviewKey(processor)); ok {
		c.Delete(reviewKey(processor))
	}
}

// stagedManifest returns the record of a processor's requested revision. It is never nil.
func stagedManifest(view kv.View, processor *messages.Object) *messages.StagedManifest {
	value, _ := view.Get(reviewKey(processor.GetId()))
	staged := new(messages.StagedManifest)
	if err := proto.Unmarshal(value, staged); err != nil {
		panic(fmt.Sprintf("model: the staged manifest of processor %s is malformed: %v", processor.GetId(), err))
	}
	if revision := processor.GetProcessor().AppRevision(); staged.Revision != revision {
		return &messages.StagedManifest{Revision: revision}
	}
	return staged
}

func awaitsReview(view kv.View, processor *messages.Object) bool {
	return stagedManifest(view, processor).Manifest != nil
}

// Review is a manifest that waits for its ReviewManifest.
type Review struct {
	Processor *messages.Object
	Staged    *messages.StagedManifest
}

// DueReviews returns the manifests that wait for a review.
func DueReviews(view kv.View) (due []Review) {
	for _, id := range keysBelow(view, []byte(reviews)) {
		processor := load(view, messages.Kind_KIND_PROCESSOR, id)
		if staged := stagedManifest(view, processor); staged.Manifest != nil {
			due = append(due, Review{processor, staged})
		}
	}
	return due
}

// reviews checks that only processors with manifests have a staged one.
func (k checker) reviews() error {
	for _, id := range keysBelow(k.view, []byte(reviews)) {
		if o := load(k.view, messages.Kind_KIND_PROCESSOR, id); !o.GetProcessor().HasManifest() || o.Status == Deleting {
			return fmt.Errorf("a manifest is staged for processor %s, which does not exist or has no manifests", id)
		}
	}
	return nil
}
