package model

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// A canary holds a pending update. Once the new commit has started, the processor's partition gets a
// route, sends a share of the runs to that commit, and counts the outcomes. The meta group's leader
// reads the counts and proposes a DecideCanary.
//
// A route outlives a canary that is rejected or replaced, with a share of 0. The waiting calls of its
// added functions have no other code to run. It is deleted with the pending update.

const canaryField = "processor.canary"

// UsesRollouts reports whether a new processor needs LevelRollouts.
func UsesRollouts(p *messages.Processor) bool {
	return p.GetCanary()+p.GetLock()+p.GetLockedBy()+p.GetPreviousCommit() != "" || p.GetCanaryRun() != nil || p.GetRolledBack()
}

// checkNewRollouts validates the canary setting of a new processor, and clears the fields that the model owns.
func (c *change) checkNewRollouts(op string, o *messages.Object) *messages.Error {
	if FeatureLevel(c) < messages.LevelRollouts {
		return nil
	}
	p := o.GetProcessor()
	if p.Lock != "" {
		return messages.Errorf(messages.Invalid, op, o.Name, "a new processor cannot be locked").WithHint("lock it after its sockets exist")
	}
	p.CanaryRun, p.LockedBy, p.PreviousCommit, p.RolledBack = nil, "", "", false
	return checkCanarySetting(op, o)
}

// checkCanarySetting validates and normalizes the setting.
func checkCanarySetting(op string, o *messages.Object) *messages.Error {
	p := o.GetProcessor()
	if p.Canary == "0" {
		p.Canary = ""
	}
	if _, _, err := messages.ParseCanary(p.Canary); err != nil {
		return messages.Errorf(messages.Invalid, op, o.Name, "invalid canary setting %q: %v", p.Canary, err).WithHint("write SHARE or SHARE,TIME, as in 10%%,15m")
	}
	if p.Canary != "" && len(p.Resources) > 0 {
		return messages.Errorf(messages.Invalid, op, o.Name, "a processor with --resource cannot have a canary, because the workers of both commits would compete for the units")
	}
	return nil
}

// planCanary sets the canary that a processor has after an update, or rejects the update.
func (c *change) planCanary(op string, old, fresh *messages.Object, m *messages.Update) *messages.Error {
	if refusal := KnowsRollouts(c, op, old.Name); refusal != nil {
		if slices.Contains(m.Fields, canaryField) {
			return refusal
		}
		return nil
	}
	if refusal := checkCanarySetting(op, fresh); refusal != nil {
		return refusal
	}
	before, after := old.GetProcessor(), fresh.GetProcessor()
	state := before.CanaryRun.GetState()
	changed := !sameCode(c.sealedLike(codeOf(before), after), codeOf(after))
	after.RolledBack = after.RolledBack && !changed
	switch {
	case changed || rereads(fresh, m) && !after.RunsExternally() && (state == "" || state == messages.CanaryRejected || m.SkipCanary):
		if after.CanaryRun = nil; needsCanary(before, after) && !m.SkipCanary {
			after.CanaryRun = &messages.CanaryRun{State: messages.CanaryWaiting}
			return c.checkCanary(op, fresh, m.Functions)
		}
	case after.Canary == "" && state == messages.CanaryWaiting:
		after.CanaryRun = nil
	case after.Canary == "" && state == messages.CanaryRunning:
		after.CanaryRun.State = messages.CanaryPassed
	}
	return nil
}

// needsCanary reports whether an update replaces working code with another commit or image. A change of
// overrides does not.
func needsCanary(before, after *messages.Processor) bool {
	old, next := servingCode(before).Commit, after.ResolvedCommit
	differs := messages.RepositoryCommit(old) != messages.RepositoryCommit(next) || messages.PinnedImage(old) != messages.PinnedImage(next)
	return after.Canary != "" && before.Proven && !after.RolledBack && !after.BuiltinEcho && differs
}

// checkCanary rejects new functions that cannot run at the same time as the serving ones.
func (c *change) checkCanary(op string, o *messages.Object, functions []*messages.Function) *messages.Error {
	if problem := c.canaryProblem(o, functions); problem != "" {
		return messages.Errorf(messages.Conflict, op, o.Name, "commit %s cannot run as a canary: it %s", shortCommit(o.GetProcessor().ResolvedCommit), problem).
			WithHint("to deploy it without a canary, run: flowcli spawn -n %s --canary 0", o.Name)
	}
	return nil
}

// canaryProblem returns the reason for checkCanary's rejection, or "".
func (c *change) canaryProblem(o *messages.Object, functions []*messages.Function) string {
	serving := ServingFunctions(c, o.Id)
	for _, f := range functions {
		switch i := slices.IndexFunc(serving, func(g *messages.Function) bool { return g.Name == f.Name }); {
		case f.Retired:
		case i < 0 && f.Kind.Method():
			return "adds the actor method " + f.Name + ", and actors stay on the old commit"
		case i < 0:
		case serving[i].Kind != f.Kind:
			return "changes the kind of function " + f.Name
		case f.Kind.Method() && !slices.EqualFunc(serving[i].Parameters, f.Parameters, sameParameter):
			return "changes the signature of the actor method " + f.Name + ", and actors stay on the old commit"
		}
	}
	return ""
}

func sameParameter(a, b *messages.Parameter) bool {
	return a.Name == b.Name && a.Kind == b.Kind && a.HasDefault == b.HasDefault && a.Type == b.Type
}

// ServingFunctions returns the functions of the code that a processor serves.
func ServingFunctions(view kv.View, processor string) (functions []*messages.Function) {
	route := storedRoute(view, processor)
	for _, o := range Tasks(view, processor) {
		if task := o.GetTask(); !task.Retired && !route.Adds(task.Function) {
			f := retiredFunction(view, o)
			f.Retired, f.Code, f.Mixin, f.Webhook = false, task.Code, task.Mixin, task.Webhook
			functions = append(functions, f)
		}
	}
	return functions
}

// isHeld reports whether a lock or a canary keeps a pending update from serving.
func isHeld(p *messages.Processor) bool {
	return p.Serving != nil && (p.Lock != "" || p.CanaryRun != nil && p.CanaryRun.State != messages.CanaryPassed)
}

// isRouting reports whether a canary gets its share of the runs.
func isRouting(run *messages.CanaryRun) bool {
	return run.GetState() == messages.CanaryRunning || run.GetState() == messages.CanaryPassed
}

// startCanary starts a waiting canary whose commit has started on a node.
func (c *change) startCanary(o *messages.Object) {
	p := o.GetProcessor()
	if p.Lock != "" || p.CanaryRun.GetState() != messages.CanaryWaiting {
		return
	}
	next := &messages.Manifest{Functions: staged(c, o.Id)}
	if p.HasManifest() {
		if next = stagedManifest(c, o).Held; next == nil {
			return
		}
	} else if c.checkFunctions(updating, o, next.Functions) != nil {
		return // processorStatus reports it
	}
	c.routeCanary(o, next)
}

// routeCanary gives a processor's requested code its share of the runs.
func (c *change) routeCanary(o *messages.Object, next *messages.Manifest) {
	p := o.GetProcessor()
	serving := functionNames(ServingFunctions(c, o.Id))
	added := slices.DeleteFunc(slices.Clone(next.Functions), func(f *messages.Function) bool { return f.Retired || slices.Contains(serving, f.Name) })
	route := &messages.CanaryRoute{Id: c.index, Code: codeOf(p), Added: functionNames(added)}
	route.Code.Restarted, route.Code.Gitrepo = 0, partitionAddress(c, o.Id, p.Gitrepo)
	c.retireAdded(o, route.Added)
	c.Set(path(canaryRoutes, o.Id), encode(route))
	p.CanaryRun = &messages.CanaryRun{State: messages.CanaryRunning, Id: c.index, Started: c.now, Added: route.Added}
	c.save(o)
	c.addIndexes(o, next.Functions, route.Code.Commit)
	addLimits(c, o, next.Functions)
	c.configureProcessor(o) // before the new sockets, whose calls need the route
	if refusal := c.addFunctions(o, added, next.Sockets); refusal != nil {
		c.rejectCanary(o, reasonOf(refusal))
	}
}

// addFunctions creates the tasks of a canary's added functions, and the sockets that are declared for them.
func (c *change) addFunctions(o *messages.Object, added []*messages.Function, sockets []*messages.AppSocket) *messages.Error {
	for _, f := range added {
		c.setFunction(o, f)
	}
	c.followFunctions(o, added)
	if !o.GetProcessor().HasManifest() {
		return nil
	}
	names, declared := functionNames(added), readRecord(c, declaredKey(o.Id), new(messages.Manifest))
	for _, s := range withPrefix(o, sockets).Sockets {
		if !slices.Contains(names, s.Socket.GetFunction()) {
			continue
		}
		if refusal := c.declareSocket(updating, o, s, socketsByName(declared)[s.Name]); refusal != nil {
			return refusal
		}
		declared.Sockets = append(slices.DeleteFunc(declared.Sockets, func(old *messages.AppSocket) bool { return old.Name == s.Name }), s)
		c.Set(declaredKey(o.Id), encode(declared))
	}
	return nil
}

// retireAdded retires the functions that the stored route has added, except some. Their sockets stay
// for the calls that they hold.
func (c *change) retireAdded(o *messages.Object, except []string) {
	for _, function := range storedRoute(c, o.Id).Added {
		task := load(c, messages.Kind_KIND_TASK, taskID(o.Id, function))
		if task == nil || slices.Contains(except, function) {
			continue
		}
		if o.GetProcessor().HasManifest() {
			declared := readRecord(c, declaredKey(o.Id), new(messages.Manifest))
			declared.Sockets = slices.DeleteFunc(declared.Sockets, func(s *messages.AppSocket) bool { return s.Socket.GetFunction() == function })
			c.Set(declaredKey(o.Id), encode(declared))
		}
		sockets := referring(c, reference{task.Kind, task.Id}, messages.Kind_KIND_SOCKET)
		if len(sockets) == 0 {
			c.removeTask(task)
			continue
		}
		task.GetTask().Retired = true
		c.save(task)
		for _, socket := range sockets {
			c.configureSocket(socket)
		}
	}
}

// decideCanary applies a verdict. A lock prevents only a promotion.
func (c *change) decideCanary(m *messages.DecideCanary) *messages.Error {
	o := load(c, messages.Kind_KIND_PROCESSOR, m.Processor)
	p := o.GetProcessor()
	switch run := p.GetCanaryRun(); {
	case run.GetState() != messages.CanaryRunning || run.Id != m.Id:
		return nil
	case m.Rejection != "":
		c.rejectCanary(o, lastOf(m.Rejection))
	case p.Lock == "":
		run.State = messages.CanaryPassed
	}
	if p.RunsExternally() { // the slots move with the version
		c.save(o)
		c.place()
		return nil
	}
	c.settle(o)
	return nil
}

// rejectCanary turns a pending update into a failed one. The caller saves the processor.
func (c *change) rejectCanary(o *messages.Object, reason string) {
	run := o.GetProcessor().CanaryRun
	run.State, run.Reason = messages.CanaryRejected, reason
	c.retireAdded(o, nil)
	c.failUpdate(o, reason)
}

// failUpdate marks a pending update as failed on all nodes.
func (c *change) failUpdate(o *messages.Object, reason string) {
	for _, d := range referring(c, reference{o.Kind, o.Id}, messages.Kind_KIND_DEPLOYMENT) {
		rejectDeployment(d, o.GetProcessor(), reason)
		c.save(d)
	}
}

// rejectFailedCanary rejects a canary whose commit no node can serve any more.
func (c *change) rejectFailedCanary(o *messages.Object) {
	if isRouting(o.GetProcessor().CanaryRun) && UpdateFailed(c, o) {
		c.rejectCanary(o, sampleDeployments(c, o)[0].GetDeployment().NextMessage)
	}
}

// dropUpdate deletes the records of a pending update that has ended. The caller saves the processor.
func (c *change) dropUpdate(o *messages.Object) {
	o.GetProcessor().CanaryRun = nil
	c.Delete(stagedKey(o.Id))
	c.dropRecord(path(canaryRoutes, o.Id))
	c.dropRecord(path(stagedSettings, o.Id))
}

// storedRoute returns a processor's route without its share. The ID is 0 if there is none.
func storedRoute(view kv.View, processor string) *messages.CanaryRoute {
	return readRecord(view, path(canaryRoutes, processor), new(messages.CanaryRoute))
}

// routeOf returns the route for a processor's partition, or nil.
func routeOf(view kv.View, o *messages.Object) *messages.CanaryRoute {
	p := o.GetProcessor()
	if p.Serving == nil {
		return nil
	}
	route := storedRoute(view, o.Id)
	if route.Id == 0 {
		return nil
	}
	if isRouting(p.CanaryRun) {
		route.Share, _, _ = messages.ParseCanary(p.Canary) // checkCanarySetting has validated it
	}
	return route
}

// RunningCanaries returns the processors whose canary waits for its verdict.
func RunningCanaries(view kv.View) []*messages.Object {
	return slices.DeleteFunc(loadAll(view, messages.Kind_KIND_PROCESSOR, keysBelow(view, []byte(canaryRoutes))), func(o *messages.Object) bool {
		return o.GetProcessor().CanaryRun.GetState() != messages.CanaryRunning
	})
}

// canaryProgress describes a canary that is running or was rejected, or returns "".
func canaryProgress(p *messages.Processor) string {
	next, old := shortCommit(p.ResolvedCommit), shortCommit(p.Serving.Commit)
	switch run := p.CanaryRun; run.GetState() {
	case messages.CanaryRunning:
		share, _, _ := messages.ParseCanary(p.Canary)
		if p.RunsExternally() {
			return fmt.Sprintf("update to version %s is a canary with %d%% of the runs; version %s runs the rest", next, share, old)
		}
		return fmt.Sprintf("update to commit %s is a canary with %d%% of the runs; commit %s runs the rest", next, share, old)
	case messages.CanaryRejected:
		return fmt.Sprintf("update to commit %s was rejected as a canary; commit %s is still running:\n%s", next, old, run.Reason)
	}
	return ""
}

// stageSettings stores the socket settings that a canary or a rollback applies when its code serves.
func (c *change) stageSettings(before, fresh *messages.Object, settings *messages.StagedSettings) {
	p, key := fresh.GetProcessor(), path(stagedSettings, fresh.Id)
	switch {
	case proto.Size(settings) > 0 && (p.CanaryRun != nil || p.RolledBack):
		c.Set(key, encode(settings))
	case before.GetProcessor().ResolvedCommit != p.ResolvedCommit:
		c.dropRecord(key)
	}
}
