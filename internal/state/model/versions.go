package model

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// versionSet is a processor's versions together with their nodes.
type versionSet struct {
	*messages.StoredVersions
	processor *messages.Object
	nodes     map[string][]string // by version, the names of the nodes that are up
	ready     map[string]int      // by version, the nodes that count toward a takeover
	up        []*messages.Object  // the nodes that are up
	serving   []*messages.Object  // those that can run calls
}

func storedVersions(view kv.View, processor string) *messages.StoredVersions {
	return readRecord(view, path(versionLists, processor), new(messages.StoredVersions))
}

func manifestKey(processor string, v *messages.StoredVersion) []byte {
	return path(versionManifests, processor, v.Code.Commit)
}

func storedManifest(view kv.View, processor string, v *messages.StoredVersion) *messages.Manifest {
	return readRecord(view, manifestKey(processor, v), new(messages.Manifest))
}

// hasVersions reports whether an external node has ever loaded a processor's app.
func hasVersions(view kv.View, processor string) bool {
	_, ok := view.Get(path(versionLists, processor))
	return ok
}

// readVersions returns a processor's versions without their nodes.
func readVersions(view kv.View, processor *messages.Object) *versionSet {
	return &versionSet{StoredVersions: storedVersions(view, processor.Id), processor: processor}
}

// countNodes adds the nodes, and updates the list of live versions.
func (s *versionSet) countNodes(view kv.View) *versionSet {
	fit := newFitter(view)
	s.nodes, s.ready, s.Live = map[string][]string{}, map[string]int{}, nil
	s.up, s.serving = nil, nil
	for _, node := range allNodes(view) {
		e := node.GetNode().External
		if e.GetProcessor() != s.processor.Id || node.Status != Up {
			continue
		}
		s.nodes[e.Version] = append(s.nodes[e.Version], node.Name)
		if s.up = append(s.up, node); fit.canServe(node, s.processor) {
			s.serving = append(s.serving, node)
			if s.Live = append(s.Live, e.Version); !e.PinnedOnly {
				s.ready[e.Version]++
			}
		}
	}
	slices.Sort(s.Live)
	s.Live = slices.Compact(s.Live)
	return s
}

func (c *change) saveVersions(s *versionSet) {
	key, value := path(versionLists, s.processor.Id), append([]byte{}, encode(s.StoredVersions)...)
	if stored, ok := c.Get(key); !ok || !bytes.Equal(stored, value) {
		c.Set(key, value)
		c.touchAllViews()
	}
}

// current returns the version or commit that gets the calls that are not pinned, or "".
func (s *versionSet) current() string { return servingCode(s.processor.GetProcessor()).Commit }

// index returns the position of a version, oldest first, or -1.
func (s *versionSet) index(version string) int {
	return slices.IndexFunc(s.Versions, func(v *messages.StoredVersion) bool { return v.Code.Commit == version })
}

// find returns a version's record, or nil.
func (s *versionSet) find(version string) *messages.StoredVersion {
	if i := s.index(version); i >= 0 {
		return s.Versions[i]
	}
	return nil
}

func (s *versionSet) isNewer(v *messages.StoredVersion) bool {
	return s.index(v.Code.Commit) > s.index(s.current())
}

// inUse returns the versions that must stay known even without nodes. Entries can be empty.
func (s *versionSet) inUse() []string {
	p := s.processor.GetProcessor()
	return []string{s.current(), p.ResolvedCommit, p.PreviousCommit, s.Requested}
}

// oldestUnused returns the position of the version to forget first, or -1.
func (s *versionSet) oldestUnused() int {
	return slices.IndexFunc(s.Versions, func(v *messages.StoredVersion) bool {
		return len(s.nodes[v.Code.Commit]) == 0 && !slices.Contains(s.inUse(), v.Code.Commit)
	})
}

// reportedVersion records the manifest of an external node. The agent repeats a report that is refused.
func (c *change) reportedVersion(node *messages.Object, m *messages.Manifest) *messages.Error {
	e := node.GetNode().External
	if e == nil || m == nil || m.Revision == e.Revision && !mustReportAgain(c, e) || e.Refusal != "" {
		return nil
	}
	o := load(c, messages.Kind_KIND_PROCESSOR, e.Processor)
	if o == nil || o.Status == Deleting || m.Revision != o.GetProcessor().AppRevision() {
		return nil
	}
	s, problem := readVersions(c, o), ""
	v := s.find(e.Version)
	if v == nil && !e.PinnedOnly && len(s.Versions) >= messages.MaxExternalVersions && s.countNodes(c).oldestUnused() < 0 {
		return messages.Errorf(messages.Exhausted, "add version", e.Version, "all %d versions of processor %s are in use", len(s.Versions), o.Name).
			WithHint("stop the nodes of an old version")
	}
	if hasNodeQueues(c) {
		d := c.storeParts(o, codeOfNode(c, e), m)
		d.Since = cmp.Or(e.Declaration.GetSince(), d.Since)
		e.Declaration, m = d, storedPart(c, o.Id, d.Settings)
	}
	switch {
	case e.PinnedOnly: // its version may have been forgotten, and must not become the newest
	case v != nil:
		v.FeatureLevel, v.Project = max(v.FeatureLevel, node.GetNode().FeatureLevel), cmp.Or(v.Project, e.Project)
		problem = c.updateVersion(s, v, node, m)
	default:
		problem = c.addVersion(s, node, m)
	}
	if e.Revision == 0 { // a node that is already serving continues
		e.Refusal = problem
	}
	e.Revision = m.Revision
	c.save(node)
	c.saveVersions(s)
	c.configureProcessor(o)
	if o.GetProcessor().MixedMethods && tracksMethods(c) && v == nil {
		c.place() // the node's new methods need their sockets before it is ready
	} else {
		c.placeAfterJoin(node)
	}
	return nil
}

// addVersion records a node's version as the newest. It returns why the manifest is refused, or "".
func (c *change) addVersion(s *versionSet, node *messages.Object, m *messages.Manifest) string {
	e := node.GetNode().External
	v := &messages.StoredVersion{Code: codeOfNode(c, e), Arrived: c.now, FeatureLevel: node.GetNode().FeatureLevel, Project: e.Project}
	if e.Source != nil { // the version's name does not cover them
		v.Code.AppOptions = nil
	}
	if problem := cmp.Or(s.otherProject(c, e, m), c.checkSettings(s, v, m, e.Declaration)); problem != "" {
		return problem
	}
	if len(s.Versions) >= messages.MaxExternalVersions {
		unused := s.oldestUnused()
		c.Delete(manifestKey(s.processor.Id, s.Versions[unused]))
		s.Versions = slices.Delete(s.Versions, unused, unused+1)
	}
	s.Versions = append(s.Versions, v)
	c.storeManifest(s, v, m, e.Declaration.GetSettings())
	return ""
}

// updateVersion is addVersion for a known version. Its manifest is replaced only after a restart of the
// processor, or a change of its variables. chooseSettings handles the other differences.
func (c *change) updateVersion(s *versionSet, v *messages.StoredVersion, node *messages.Object, m *messages.Manifest) string {
	d := declarationOf(node)
	if v.Revision == m.Revision && v.Conflict == "" {
		if s.addsToProcessor(d) {
			return c.checkSettings(s, v, storedManifest(c, s.processor.Id, v), d)
		}
		if d == nil && v.Digest != m.Digest {
			v.Warning = fmt.Sprintf("node %s declares other functions or settings than the version's first node, so they are ignored; start it with a new --release", node.Name)
		}
		return ""
	}
	if problem := c.checkSettings(s, v, m, d); problem != "" {
		v.Warning = fmt.Sprintf("the manifest of node %s was refused: %s", node.Name, problem)
		return problem
	}
	c.storeManifest(s, v, m, d.GetSettings())
	return ""
}

// storeManifest replaces a version's manifest. From LevelNodeQueues on, that is only its settings.
func (c *change) storeManifest(s *versionSet, v *messages.StoredVersion, m *messages.Manifest, settings string) {
	v.Revision, v.Digest, v.Settings, v.Warning, v.Conflict = m.Revision, m.Digest, settings, "", ""
	c.Set(manifestKey(s.processor.Id, v), encode(m))
	c.addIndexes(s.processor, m.Functions, v.GetCode().GetCommit())
	addLimits(c, s.processor, m.Functions)
}

// OutdatedVersions returns the current and previous versions that do not support a feature level, each
// as "PROCESSOR VERSION", and the highest level that they all support. Above it, their images could not
// join again.
func OutdatedVersions(view kv.View, level uint32) (outdated []string, supported uint32) {
	supported = level
	for _, o := range loadAll(view, messages.Kind_KIND_PROCESSOR, keysBelow(view, []byte(versionLists))) {
		s := readVersions(view, o)
		for _, v := range s.Versions {
			if v.FeatureLevel < level && slices.Contains(s.inUse(), v.Code.Commit) {
				outdated, supported = append(outdated, o.Name+" "+v.Code.Commit), min(supported, v.FeatureLevel)
			}
		}
	}
	return outdated, supported
}

// raiseLevelIfSupported is raiseLevel, unless an external processor's version is too old.
func (c *change) raiseLevelIfSupported(m *messages.RaiseFeatureLevel) *messages.Error {
	if outdated, _ := OutdatedVersions(c, m.Level); len(outdated) > 0 && m.Level > FeatureLevel(c) {
		return messages.Errorf(messages.Conflict, "raise feature level", "", "these versions of external processors do not support level %d: %s", m.Level, listed(outdated)).
			WithHint("deploy images with the new flow-node")
	}
	return c.raiseLevel(m)
}
