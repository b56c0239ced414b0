package model

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// dryRun returns a change whose writes are discarded.
func (c *change) dryRun() *change {
	return &change{Tx: kv.NewOverlay(c.Tx), index: c.index, now: c.now, together: &together{}}
}

// applyVersion makes a processor's code, tasks and sockets those of a version, or changes nothing.
func (c *change) applyVersion(s *versionSet, v *messages.StoredVersion) *messages.Error {
	o := s.processor
	over, fresh := kv.NewOverlay(c.Tx), clone(o)
	all := &change{Tx: over, index: c.index, now: c.now, together: &together{}}
	if refusal := all.followVersion(fresh, v, s.manifestOf(c, v)); refusal != nil {
		return refusal
	}
	all.together.place = false // the caller is placing slots
	all.settleTogether()
	c.commit(over)
	o.Spec, c.wiring = fresh.Spec, nil
	return nil
}

// followVersion does the work of applyVersion. It deletes no socket, call or state.
func (c *change) followVersion(o *messages.Object, v *messages.StoredVersion, m *messages.Manifest) *messages.Error {
	m, refusal := c.allowedManifest(o, m)
	if refusal != nil {
		return refusal
	}
	p := o.GetProcessor()
	putVersion(p, v.Code)
	p.Proven, p.GivenUp, p.ManifestRevision, p.ManifestDigest, p.Warnings = true, false, m.Revision, m.Digest, m.Warnings
	c.dropUpdate(o)
	c.dropReview(o.Id)
	c.dropRecord(path(previousCodes, o.Id))
	c.chooseAppConcurrency(p, m)
	c.save(o)
	before := readRecord(c, declaredKey(o.Id), new(messages.Manifest))
	if refusal := c.followManifest(o, m, removal{keep: true}); refusal != nil {
		return refusal
	}
	return c.keepUndeclared(o, before, functionNames(m.Functions))
}

// allowedManifest returns the part of a manifest that a processor's scheduler may declare.
func (c *change) allowedManifest(o *messages.Object, m *messages.Manifest) (*messages.Manifest, *messages.Error) {
	if IsRestricted(c, schedulerName(o)) {
		return c.restrictManifest(o, m)
	}
	return m, nil
}

// keepUndeclared handles the sockets that only earlier versions have declared. The socket of a retired
// function keeps its declaration, so that its settings follow the code if the function returns. Any other
// loses its declared settings, which stops its schedule.
func (c *change) keepUndeclared(o *messages.Object, before *messages.Manifest, functions []string) *messages.Error {
	now := readRecord(c, declaredKey(o.Id), new(messages.Manifest))
	declared := socketsByName(now)
	for _, s := range before.Sockets {
		socket := named(c, messages.Kind_KIND_SOCKET, s.Name)
		switch {
		case declared[s.Name] != nil || socket.GetSocket().GetProcessor() != o.Id || socket.Status == Deleting:
		case socket.GetSocket().Function != s.Socket.GetFunction():
		case !slices.Contains(functions, s.Socket.GetFunction()):
			now.Sockets = append(now.Sockets, s)
		default:
			if refusal := c.followDeclaration(socket, s.Socket, &messages.Socket{}); refusal != nil {
				return refusal
			}
		}
	}
	c.Set(declaredKey(o.Id), encode(now))
	return nil
}

// dropDeclarations deletes what keepUndeclared has kept for a function whose task is being removed.
func (c *change) dropDeclarations(processor, function string) {
	if hasVersions(c, processor) {
		declared := readRecord(c, declaredKey(processor), new(messages.Manifest))
		declared.Sockets = slices.DeleteFunc(declared.Sockets, func(s *messages.AppSocket) bool { return s.Socket.GetFunction() == function })
		c.Set(declaredKey(processor), encode(declared))
	}
}

// missingFunctions returns the functions that have a task, but that the serving code lacks.
func missingFunctions(view kv.View, processor string) (missing []string) {
	route := storedRoute(view, processor)
	for _, o := range Tasks(view, processor) {
		if task := o.GetTask(); task.Retired || route.Adds(task.Function) {
			missing = append(missing, task.Function)
		}
	}
	slices.Sort(missing)
	return missing
}

// addVersions adds to a partition's configuration what it needs to route pinned calls.
func addVersions(view kv.View, o *messages.Object, to *messages.ConfigureProcessor) {
	stored := storedVersions(view, o.Id)
	to.Versions = slices.DeleteFunc(stored.Live, func(version string) bool { return version == to.Commit })
	if o.GetProcessor().RunsExternally() {
		to.Missing, to.Routing = stored.Missing, storedRouting(view, o.Id)
	}
	addMissingMethods(view, o, stored, to)
}
