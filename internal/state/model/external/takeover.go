package external

import (
	"cmp"
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/model/apply"
	"github.com/elasticcode/flow/internal/state/model/apps"
	"github.com/elasticcode/flow/internal/state/model/deployed"
	"github.com/elasticcode/flow/internal/state/model/pools"
	"github.com/elasticcode/flow/internal/state/model/rollouts"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
)

// This file chooses the current version of an external processor. docs/reference/versions.md has the
// rules. A canary is a pending update, as it is with git, so the same code routes and judges it.

// ChooseVersion follows a processor's external nodes. It reports whether a takeover waits only for
// VersionTimeout. The caller places the processor's slots, and saves it.
func ChooseVersion(c Context, o *messages.Object) (waits bool) {
	if o.Status == store.Deleting || !store.HasVersions(c, o.Id) {
		return false
	}
	s := ReadVersions(c, o).CountNodes(c)
	defer func() {
		SaveVersions(c, s)
		SaveRouting(c, s)
		dropUnusedParts(c, s)
	}()
	if !o.GetProcessor().External {
		s.VacantSince, s.Requested = 0, ""
		suspendBeat(c, s, false)
		return false
	}
	if s.ready[s.current()] > 0 {
		s.VacantSince = 0
	} else if s.VacantSince == 0 {
		s.VacantSince = c.Now()
	}
	if run := o.GetProcessor().CanaryRun; s.canary() != nil && run.State == messages.CanaryRejected {
		s.canary().Rejection = run.Reason
	}
	abandoned := s.VacantSince != 0 && (vacantFor(c, s) >= messages.VersionTimeout.Microseconds() || isOnlyNode(c))
	before, newSettings, newSchedules := s.current(), chooseSettings(c, s), chooseQueues(c, s, false)
	routeExpected(c, s)
	isInReview := false // a processor has one review at a time
	for next := s.successor(abandoned); next != nil; next = s.successor(abandoned) {
		if !readsStoredValues(c, s, next) {
			if next.Conflict != "" {
				continue
			}
			isInReview = true
			break
		}
		if next.Conflict = apps.ReasonOf(takeOver(c, s, next)); next.Conflict == "" {
			break
		}
	}
	if !isInReview {
		chooseCanary(c, s)
	}
	newSchedules = cmp.Or(chooseQueues(c, s, s.current() != before), newSchedules) // the order of the versions may have changed
	if s.current() == before {
		auditNodes(c, o, "settings", newSettings)
		auditNodes(c, o, "schedules", newSchedules)
	}
	if v := s.Find(s.current()); v != nil && s.canary() == nil && (v.Revision != o.GetProcessor().ManifestRevision || s.Applied != s.composition(v)) {
		s.Applied = s.composition(v) // a refusal is not tried again until something changes
		if refusal := applyVersion(c, s, v); refusal != nil {
			v.Warning, o.GetProcessor().ManifestRevision = apps.ReasonOf(refusal), v.Revision
		}
		s.Missing = MissingFunctions(c, o.Id)
	}
	routeMethods(c, s)
	return !isInReview && s.VacantSince != 0 && s.successor(true) != nil
}

// vacantFor returns how long the current version has had no node. From Level080 on, clock gaps do not
// count, because no node can join while the cluster is down.
func vacantFor(c Context, s *VersionSet) int64 {
	if store.FeatureLevel(c) < messages.Level080 {
		return c.Now() - s.VacantSince
	}
	return apply.Age(c, s.VacantSince)
}

// canary returns the version that runs as a canary, or nil.
func (s *VersionSet) canary() *messages.StoredVersion {
	if p := s.Processor.GetProcessor(); p.CanaryRun != nil {
		return s.Find(p.ResolvedCommit)
	}
	return nil
}

// needsCanary reports whether a version must pass as a canary while the current one has nodes.
func (s *VersionSet) needsCanary(v *messages.StoredVersion) bool {
	return s.Processor.GetProcessor().Canary != "" && messages.IsVersion(s.current()) && s.isNewer(v) && v.Code.Commit != s.Requested
}

// isLockedOut reports whether a lock keeps a version from taking over.
func (s *VersionSet) isLockedOut(v *messages.StoredVersion) bool {
	return s.Processor.GetProcessor().Lock != "" && s.isNewer(v) && v.Code.Commit != s.Requested
}

// isCandidate reports whether a version has a ready node, and no fault of its own.
func (s *VersionSet) isCandidate(v *messages.StoredVersion) bool {
	return s.ready[v.Code.Commit] > 0 && v.Code.Commit != s.current() && v.Rejection+v.Conflict == "" && (v.NoCanary == "" || !s.needsCanary(v))
}

// successor returns the newest version that may take over now, or nil. abandoned means that the current
// version has had no node for VersionTimeout.
func (s *VersionSet) successor(abandoned bool) *messages.StoredVersion {
	passed := s.Processor.GetProcessor().CanaryRun.GetState() == messages.CanaryPassed
	for _, v := range slices.Backward(s.Versions) {
		newer := s.isNewer(v) || plant.On(plant.OldVersionTakesOver)
		switch {
		case !s.isCandidate(v) || s.isLockedOut(v):
		case abandoned, v.Code.Commit == s.Requested, passed && v == s.canary():
			return v
		case newer && !s.needsCanary(v) && s.ready[v.Code.Commit] >= s.ready[s.current()]:
			return v
		}
	}
	return nil
}

// takeOver makes a version current, or changes nothing.
func takeOver(c Context, s *VersionSet, v *messages.StoredVersion) *messages.Error {
	replaced, newer := s.current(), s.isNewer(v)
	if refusal := applyVersion(c, s, v); refusal != nil {
		return refusal
	}
	s.Applied = s.composition(v)
	nodes := s.readyNodes(v.Code.Commit)
	auditNodes(c, s.Processor, "version", nodes[len(nodes)-1])
	forgetAbandoned(c, s.Processor.Id)
	p := s.Processor.GetProcessor()
	p.RolledBack = p.RolledBack && s.Index(v.Code.Commit) <= s.Index(s.Requested)
	// A version that was rolled back, by a command or by the platform, is not one to return to.
	if newer && !p.RolledBack && messages.IsVersion(replaced) {
		p.PreviousCommit = replaced
	} else if p.PreviousCommit == v.Code.Commit || !messages.IsVersion(p.PreviousCommit) {
		p.PreviousCommit = ""
	}
	switch {
	case s.Index(v.Code.Commit) < s.Index(s.Requested):
	case !newer && p.Lock != "": // the lock must not keep out the version that it protects
		s.Requested = replaced
	default:
		s.Requested = ""
	}
	for _, other := range s.Versions {
		other.NoCanary = "" // it was compared with the replaced version
	}
	s.VacantSince, s.Missing = 0, MissingFunctions(c, s.Processor.Id)
	return nil
}

// chooseCanary lets the newest candidate run as a canary. A lock keeps a running canary, but starts none.
func chooseCanary(c Context, s *VersionSet) {
	for _, v := range slices.Backward(s.Versions) {
		if !s.isCandidate(v) || !s.needsCanary(v) || v != s.canary() && s.isLockedOut(v) {
			continue
		}
		if v == s.canary() {
			return
		}
		endCanary(c, s)
		if passes := readsStoredValues(c, s, v); !passes && v.Conflict == "" || passes && startVersionCanary(c, s, v) {
			return
		}
	}
	endCanary(c, s)
}

// startVersionCanary reports whether a version has started as a canary. Otherwise its record has the reason.
func startVersionCanary(c Context, s *VersionSet, v *messages.StoredVersion) bool {
	o := s.Processor
	m, refusal := pools.AllowedManifest(c, o, s.manifestOf(c, v))
	if v.Conflict = apps.ReasonOf(refusal); refusal != nil {
		return false
	}
	if v.NoCanary = rollouts.CanaryProblem(c, o, m.Functions); v.NoCanary != "" {
		return false
	}
	p := o.GetProcessor()
	serving := deployed.CodeOf(p)
	putVersion(p, v.Code)
	p.Serving, p.RolledBack = serving, p.RolledBack && s.Requested != ""
	SaveVersions(c, s) // the partition needs the canary's version together with its route
	if rollouts.RouteCanary(c, o, m); p.CanaryRun.State == messages.CanaryRejected {
		v.Conflict = p.CanaryRun.Reason
		endCanary(c, s)
		return false
	}
	s.Missing = MissingFunctions(c, o.Id)
	return true
}

// endCanary gives all calls back to the current version, if there is a canary.
func endCanary(c Context, s *VersionSet) {
	if o := s.Processor; s.canary() != nil {
		putVersion(o.GetProcessor(), o.GetProcessor().Serving)
		rollouts.RetireAdded(c, o, nil)
		rollouts.DropUpdate(c, o)
		s.Missing = MissingFunctions(c, o.Id)
	}
}

// RollBackVersion makes the previous version the newest. During a rollout, it does that for the current
// version, which ends the rollout.
func RollBackVersion(c Context, op string, o *messages.Object) *messages.Error {
	s, p := ReadVersions(c, o).CountNodes(c), o.GetProcessor()
	target := s.Find(s.current())
	switch rollout := slices.ContainsFunc(s.Versions, func(v *messages.StoredVersion) bool {
		return s.isNewer(v) && len(s.nodes[v.Code.Commit]) > 0 && v.Code.Commit != s.Requested
	}); {
	case rollout && target != nil:
		if v := s.canary(); v != nil {
			v.Rejection = "the canary was rolled back"
		}
		for _, v := range s.Versions { // as an older version, it would bypass the lock or the canary
			if v.Rejection == "" && (s.isLockedOut(v) || s.needsCanary(v)) {
				v.Rejection = "it was rolled back"
			}
		}
		s.Requested = ""
	case p.RolledBack:
		return nil
	case p.Lock != "":
		return rollouts.CheckUnlocked(op, o.Name, o)
	case s.Find(p.PreviousCommit) == nil:
		return messages.Errorf(messages.Conflict, op, o.Name, "no previous version is recorded for the processor").
			WithHint("deploy an earlier image, or move the app to git: flowcli update processor %s --external no -g URL", o.Name)
	default:
		target, s.Requested = s.Find(p.PreviousCommit), p.PreviousCommit
	}
	at := s.Index(target.Code.Commit)
	s.Versions, p.RolledBack = append(slices.Delete(s.Versions, at, at+1), target), true
	SaveVersions(c, s)
	c.Save(o)
	c.Place()
	return nil
}

// routeExpected notifies a processor's partition of its queues before a version adopts an expected socket.
// Otherwise, the calls that waited for a new queue could start on the nodes of other queues.
func routeExpected(c Context, s *VersionSet) {
	if len(deployed.StoredExpectations(c, s.Processor.Id).Sockets) > 0 {
		SaveVersions(c, s)
		SaveRouting(c, s)
		c.ConfigureProcessor(s.Processor)
	}
}

// forgetAbandoned lets calls wait again for the names that a processor has abandoned.
func forgetAbandoned(c Context, processor string) {
	if len(deployed.StoredExpectations(c, processor).Abandoned) > 0 {
		deployed.EditExpectations(c, processor, func(e *messages.StoredExpectations) { e.Abandoned = nil })
	}
}
