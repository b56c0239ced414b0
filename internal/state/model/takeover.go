package model

import (
	"cmp"
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/messages"
)

// This file chooses the current version of an external processor. docs/reference/versions.md has the
// rules. A canary is a pending update, as it is with git, so the same code routes and judges it.

// chooseVersion follows a processor's external nodes. It reports whether a takeover waits only for
// VersionTimeout. The caller places the processor's slots, and saves it.
func (c *change) chooseVersion(o *messages.Object) (waits bool) {
	if o.Status == Deleting || !hasVersions(c, o.Id) {
		return false
	}
	s := readVersions(c, o).countNodes(c)
	defer func() {
		c.saveVersions(s)
		c.saveRouting(s)
		c.dropUnusedParts(s)
	}()
	if !o.GetProcessor().External {
		s.VacantSince, s.Requested = 0, ""
		c.suspendBeat(s, false)
		return false
	}
	if s.ready[s.current()] > 0 {
		s.VacantSince = 0
	} else if s.VacantSince == 0 {
		s.VacantSince = c.now
	}
	if run := o.GetProcessor().CanaryRun; s.canary() != nil && run.State == messages.CanaryRejected {
		s.canary().Rejection = run.Reason
	}
	abandoned := s.VacantSince != 0 && (c.now-s.VacantSince >= messages.VersionTimeout.Microseconds() || isOnlyNode(c))
	before, newSettings, newSchedules := s.current(), c.chooseSettings(s), c.chooseQueues(s, false)
	c.routeExpected(s)
	for next := s.successor(abandoned); next != nil; next = s.successor(abandoned) {
		if next.Conflict = reasonOf(c.takeOver(s, next)); next.Conflict == "" {
			break
		}
	}
	c.chooseCanary(s)
	newSchedules = cmp.Or(c.chooseQueues(s, s.current() != before), newSchedules) // the order of the versions may have changed
	if s.current() == before {
		c.auditNodes(o, "settings", newSettings)
		c.auditNodes(o, "schedules", newSchedules)
	}
	if v := s.find(s.current()); v != nil && s.canary() == nil && (v.Revision != o.GetProcessor().ManifestRevision || s.Applied != s.composition(v)) {
		s.Applied = s.composition(v) // a refusal is not tried again until something changes
		if refusal := c.applyVersion(s, v); refusal != nil {
			v.Warning, o.GetProcessor().ManifestRevision = reasonOf(refusal), v.Revision
		}
		s.Missing = missingFunctions(c, o.Id)
	}
	routeMethods(c, s)
	return s.VacantSince != 0 && s.successor(true) != nil
}

// canary returns the version that runs as a canary, or nil.
func (s *versionSet) canary() *messages.StoredVersion {
	if p := s.processor.GetProcessor(); p.CanaryRun != nil {
		return s.find(p.ResolvedCommit)
	}
	return nil
}

// needsCanary reports whether a version must pass as a canary while the current one has nodes.
func (s *versionSet) needsCanary(v *messages.StoredVersion) bool {
	return s.processor.GetProcessor().Canary != "" && messages.IsVersion(s.current()) && s.isNewer(v) && v.Code.Commit != s.Requested
}

// isLockedOut reports whether a lock keeps a version from taking over.
func (s *versionSet) isLockedOut(v *messages.StoredVersion) bool {
	return s.processor.GetProcessor().Lock != "" && s.isNewer(v) && v.Code.Commit != s.Requested
}

// isCandidate reports whether a version has a ready node, and no fault of its own.
func (s *versionSet) isCandidate(v *messages.StoredVersion) bool {
	return s.ready[v.Code.Commit] > 0 && v.Code.Commit != s.current() && v.Rejection+v.Conflict == "" && (v.NoCanary == "" || !s.needsCanary(v))
}

// successor returns the newest version that may take over now, or nil. abandoned means that the current
// version has had no node for VersionTimeout.
func (s *versionSet) successor(abandoned bool) *messages.StoredVersion {
	passed := s.processor.GetProcessor().CanaryRun.GetState() == messages.CanaryPassed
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
func (c *change) takeOver(s *versionSet, v *messages.StoredVersion) *messages.Error {
	replaced, newer := s.current(), s.isNewer(v)
	if refusal := c.applyVersion(s, v); refusal != nil {
		return refusal
	}
	s.Applied = s.composition(v)
	nodes := s.readyNodes(v.Code.Commit)
	c.auditNodes(s.processor, "version", nodes[len(nodes)-1])
	c.forgetAbandoned(s.processor.Id)
	p := s.processor.GetProcessor()
	p.RolledBack = p.RolledBack && s.index(v.Code.Commit) <= s.index(s.Requested)
	// A version that was rolled back, by a command or by the platform, is not one to return to.
	if newer && !p.RolledBack && messages.IsVersion(replaced) {
		p.PreviousCommit = replaced
	} else if p.PreviousCommit == v.Code.Commit || !messages.IsVersion(p.PreviousCommit) {
		p.PreviousCommit = ""
	}
	switch {
	case s.index(v.Code.Commit) < s.index(s.Requested):
	case !newer && p.Lock != "": // the lock must not keep out the version that it protects
		s.Requested = replaced
	default:
		s.Requested = ""
	}
	for _, other := range s.Versions {
		other.NoCanary = "" // it was compared with the replaced version
	}
	s.VacantSince, s.Missing = 0, missingFunctions(c, s.processor.Id)
	return nil
}

// chooseCanary lets the newest candidate run as a canary. A lock keeps a running canary, but starts none.
func (c *change) chooseCanary(s *versionSet) {
	for _, v := range slices.Backward(s.Versions) {
		if !s.isCandidate(v) || !s.needsCanary(v) || v != s.canary() && s.isLockedOut(v) {
			continue
		}
		if v == s.canary() {
			return
		}
		if c.endCanary(s); c.startVersionCanary(s, v) {
			return
		}
	}
	c.endCanary(s)
}

// startVersionCanary reports whether a version has started as a canary. Otherwise its record has the reason.
func (c *change) startVersionCanary(s *versionSet, v *messages.StoredVersion) bool {
	o := s.processor
	m, refusal := c.allowedManifest(o, s.manifestOf(c, v))
	if v.Conflict = reasonOf(refusal); refusal != nil {
		return false
	}
	if v.NoCanary = c.canaryProblem(o, m.Functions); v.NoCanary != "" {
		return false
	}
	p := o.GetProcessor()
	serving := codeOf(p)
	putVersion(p, v.Code)
	p.Serving, p.RolledBack = serving, p.RolledBack && s.Requested != ""
	c.saveVersions(s) // the partition needs the canary's version together with its route
	if c.routeCanary(o, m); p.CanaryRun.State == messages.CanaryRejected {
		v.Conflict = p.CanaryRun.Reason
		c.endCanary(s)
		return false
	}
	s.Missing = missingFunctions(c, o.Id)
	return true
}

// endCanary gives all calls back to the current version, if there is a canary.
func (c *change) endCanary(s *versionSet) {
	if o := s.processor; s.canary() != nil {
		putVersion(o.GetProcessor(), o.GetProcessor().Serving)
		c.retireAdded(o, nil)
		c.dropUpdate(o)
		s.Missing = missingFunctions(c, o.Id)
	}
}

// rollBackVersion makes the previous version the newest. During a rollout, it does that for the current
// version, which ends the rollout.
func (c *change) rollBackVersion(op string, o *messages.Object) *messages.Error {
	s, p := readVersions(c, o).countNodes(c), o.GetProcessor()
	target := s.find(s.current())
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
		return CheckUnlocked(op, o.Name, o)
	case s.find(p.PreviousCommit) == nil:
		return messages.Errorf(messages.Conflict, op, o.Name, "no previous version is recorded for the processor").
			WithHint("deploy an earlier image, or move the app to git: flowcli update processor %s --external no -g URL", o.Name)
	default:
		target, s.Requested = s.find(p.PreviousCommit), p.PreviousCommit
	}
	at := s.index(target.Code.Commit)
	s.Versions, p.RolledBack = append(slices.Delete(s.Versions, at, at+1), target), true
	c.saveVersions(s)
	c.save(o)
	c.place()
	return nil
}
