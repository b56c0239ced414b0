package rollouts

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/apps"
	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/internal/state/model/deployed"
	"github.com/elasticcode/flow/internal/state/model/fleet"
	"github.com/elasticcode/flow/internal/state/model/mailboxes"
	"github.com/elasticcode/flow/internal/state/model/secrets"
	"github.com/elasticcode/flow/internal/state/model/sharedlimits"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/messages"
)

// A canary holds a pending update. Once the new commit has started, the processor's partition gets a
// route, sends a share of the runs to that commit, and counts the outcomes. The meta group's leader
// reads the counts and proposes a DecideCanary.
//
// A route outlives a canary that is rejected or replaced, with a share of 0. The waiting calls of its
// added functions have no other code to run. It is deleted with the pending update.

const CanaryField = "processor.canary"

// CheckNewRollouts validates the canary setting of a new processor, and clears the fields that the model owns.
func CheckNewRollouts(c Context, op string, o *messages.Object) *messages.Error {
	if store.FeatureLevel(c) < messages.LevelRollouts {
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

// PlanCanary sets the canary that a processor has after an update, or rejects the update.
func PlanCanary(c Context, op string, old, fresh *messages.Object, m *messages.Update) *messages.Error {
	if refusal := KnowsRollouts(c, op, old.Name); refusal != nil {
		if slices.Contains(m.Fields, CanaryField) {
			return refusal
		}
		return nil
	}
	if refusal := checkCanarySetting(op, fresh); refusal != nil {
		return refusal
	}
	before, after := old.GetProcessor(), fresh.GetProcessor()
	state := before.CanaryRun.GetState()
	changed := !deployed.SameCode(secrets.SealedLike(c, deployed.CodeOf(before), after), deployed.CodeOf(after))
	after.RolledBack = after.RolledBack && !changed
	switch {
	case changed || deployed.Rereads(fresh, m) && !after.RunsExternally() && (state == "" || state == messages.CanaryRejected || m.SkipCanary):
		if after.CanaryRun = nil; needsCanary(before, after) && !m.SkipCanary {
			after.CanaryRun = &messages.CanaryRun{State: messages.CanaryWaiting}
			return CheckCanary(c, op, fresh, m.Functions)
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
	old, next := deployed.ServingCode(before).Commit, after.ResolvedCommit
	differs := messages.RepositoryCommit(old) != messages.RepositoryCommit(next) || messages.PinnedImage(old) != messages.PinnedImage(next)
	return after.Canary != "" && before.Proven && !after.RolledBack && !after.BuiltinEcho && differs
}

// CheckCanary rejects new functions that cannot run at the same time as the serving ones.
func CheckCanary(c Context, op string, o *messages.Object, functions []*messages.Function) *messages.Error {
	if problem := CanaryProblem(c, o, functions); problem != "" {
		return messages.Errorf(messages.Conflict, op, o.Name, "commit %s cannot run as a canary: it %s", deployed.ShortCommit(o.GetProcessor().ResolvedCommit), problem).
			WithHint("to deploy it without a canary, run: flowcli spawn -n %s --canary 0", o.Name)
	}
	return nil
}

// CanaryProblem returns the reason for CheckCanary's rejection, or "".
func CanaryProblem(c Context, o *messages.Object, functions []*messages.Function) string {
	serving := deployed.ServingFunctions(c, o.Id)
	if function := topics.ChangedSubscriber(c, serving, functions); function != "" {
		return "changes the subscriptions of " + function
	}
	for _, f := range functions {
		switch i := slices.IndexFunc(serving, func(g *messages.Function) bool { return g.Name == f.Name }); {
		case f.Retired:
		case i < 0 && f.Kind.Method():
			return "adds the actor method " + f.Name + ", and actors stay on the old commit"
		case i < 0:
		case serving[i].Kind != f.Kind:
			return "changes the kind of function " + f.Name
		case (mailboxes.BatchOf(c, serving[i].Settings) == 0) != (mailboxes.BatchOf(c, f.Settings) == 0):
			return "adds or removes the setting batch of function " + f.Name
		case f.Kind.Method() && !slices.EqualFunc(serving[i].Parameters, f.Parameters, sameParameter):
			return "changes the signature of the actor method " + f.Name + ", and actors stay on the old commit"
		}
	}
	return ""
}

func sameParameter(a, b *messages.Parameter) bool {
	return a.Name == b.Name && a.Kind == b.Kind && a.HasDefault == b.HasDefault && a.Type == b.Type
}

// isRouting reports whether a canary gets its share of the runs.
func isRouting(run *messages.CanaryRun) bool {
	return run.GetState() == messages.CanaryRunning || run.GetState() == messages.CanaryPassed
}

// StartCanary starts a waiting canary whose commit has started on a node.
func StartCanary(c Context, o *messages.Object) {
	p := o.GetProcessor()
	if p.Lock != "" || p.CanaryRun.GetState() != messages.CanaryWaiting {
		return
	}
	next := &messages.Manifest{Functions: deployed.Staged(c, o.Id)}
	if p.HasManifest() {
		if next = deployed.StagedManifest(c, o).Held; next == nil {
			return
		}
	} else if c.CheckFunctions(deployed.Updating, o, next.Functions) != nil {
		return // processorStatus reports it
	}
	RouteCanary(c, o, next)
}

// RouteCanary gives a processor's requested code its share of the runs.
func RouteCanary(c Context, o *messages.Object, next *messages.Manifest) {
	p := o.GetProcessor()
	serving := deployed.FunctionNames(deployed.ServingFunctions(c, o.Id))
	added := slices.DeleteFunc(slices.Clone(next.Functions), func(f *messages.Function) bool { return f.Retired || slices.Contains(serving, f.Name) })
	route := &messages.CanaryRoute{Id: c.Index(), Code: deployed.CodeOf(p), Added: deployed.FunctionNames(added)}
	route.Code.Restarted, route.Code.Gitrepo = 0, secrets.PartitionAddress(c, o.Id, p.Gitrepo)
	RetireAdded(c, o, route.Added)
	c.Set(store.Path(store.CanaryRoutesPrefix, o.Id), store.Encode(route))
	p.CanaryRun = &messages.CanaryRun{State: messages.CanaryRunning, Id: c.Index(), Started: c.Now(), Added: route.Added}
	c.Save(o)
	classes.AddIndexes(c, o, next.Functions, route.Code.Commit)
	sharedlimits.Add(c, o, next.Functions)
	c.ConfigureProcessor(o) // before the new sockets, whose calls need the route
	if refusal := AddFunctions(c, o, added, next.Sockets); refusal != nil {
		rejectCanary(c, o, apps.ReasonOf(refusal))
	}
}

// AddFunctions creates the tasks of a canary's added functions, and the sockets that are declared for them.
func AddFunctions(c Context, o *messages.Object, added []*messages.Function, sockets []*messages.AppSocket) *messages.Error {
	for _, f := range added {
		c.SetFunction(o, f)
	}
	c.FollowFunctions(o, added)
	if !o.GetProcessor().HasManifest() {
		return nil
	}
	names, declared := deployed.FunctionNames(added), store.ReadRecord(c, store.DeclaredKey(o.Id), new(messages.Manifest))
	for _, s := range apps.WithPrefix(o, sockets).Sockets {
		if !slices.Contains(names, s.Socket.GetFunction()) {
			continue
		}
		if refusal := apps.DeclareSocket(c, deployed.Updating, o, s, deployed.SocketsByName(declared)[s.Name]); refusal != nil {
			return refusal
		}
		declared.Sockets = append(slices.DeleteFunc(declared.Sockets, func(old *messages.AppSocket) bool { return old.Name == s.Name }), s)
		c.Set(store.DeclaredKey(o.Id), store.Encode(declared))
	}
	return nil
}

// RetireAdded retires the functions that the stored route has added, except some. Their sockets stay
// for the calls that they hold.
func RetireAdded(c Context, o *messages.Object, except []string) {
	for _, function := range deployed.StoredRoute(c, o.Id).Added {
		task := store.Load(c, messages.Kind_KIND_TASK, store.TaskID(o.Id, function))
		if task == nil || slices.Contains(except, function) {
			continue
		}
		if o.GetProcessor().HasManifest() {
			declared := store.ReadRecord(c, store.DeclaredKey(o.Id), new(messages.Manifest))
			declared.Sockets = slices.DeleteFunc(declared.Sockets, func(s *messages.AppSocket) bool { return s.Socket.GetFunction() == function })
			c.Set(store.DeclaredKey(o.Id), store.Encode(declared))
		}
		sockets := store.Referring(c, store.ReferenceTo(task), messages.Kind_KIND_SOCKET)
		if len(sockets) == 0 {
			c.RemoveTask(task)
			continue
		}
		task.GetTask().Retired = true
		c.Save(task)
		for _, socket := range sockets {
			c.ConfigureSocket(socket)
		}
	}
}

// DecideCanary applies a verdict. A lock prevents only a promotion.
func DecideCanary(c Context, m *messages.DecideCanary) *messages.Error {
	o := store.Load(c, messages.Kind_KIND_PROCESSOR, m.Processor)
	p := o.GetProcessor()
	switch run := p.GetCanaryRun(); {
	case run.GetState() != messages.CanaryRunning || run.Id != m.Id:
		return nil
	case m.Rejection != "":
		rejectCanary(c, o, store.LastOf(m.Rejection))
	case p.Lock == "":
		run.State = messages.CanaryPassed
	}
	if p.RunsExternally() { // the slots move with the version
		c.Save(o)
		c.Place()
		return nil
	}
	c.Settle(o)
	return nil
}

// rejectCanary turns a pending update into a failed one. The caller saves the processor.
func rejectCanary(c Context, o *messages.Object, reason string) {
	run := o.GetProcessor().CanaryRun
	run.State, run.Reason = messages.CanaryRejected, reason
	RetireAdded(c, o, nil)
	apps.FailUpdate(c, o, reason)
}

// RejectFailedCanary rejects a canary whose commit no node can serve any more.
func RejectFailedCanary(c Context, o *messages.Object) {
	if isRouting(o.GetProcessor().CanaryRun) && deployed.UpdateFailed(c, o) {
		rejectCanary(c, o, fleet.SampleDeployments(c, o)[0].GetDeployment().NextMessage)
	}
}

// DropUpdate deletes the records of a pending update that has ended. The caller saves the processor.
func DropUpdate(c Context, o *messages.Object) {
	o.GetProcessor().CanaryRun = nil
	c.Delete(store.StagedKey(o.Id))
	store.DropRecord(c, store.Path(store.CanaryRoutesPrefix, o.Id))
	store.DropRecord(c, store.Path(store.StagedSettingsPrefix, o.Id))
}

// RouteOf returns the route for a processor's partition, or nil.
func RouteOf(view kv.View, o *messages.Object) *messages.CanaryRoute {
	p := o.GetProcessor()
	if p.Serving == nil {
		return nil
	}
	route := deployed.StoredRoute(view, o.Id)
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
	return slices.DeleteFunc(store.LoadAll(view, messages.Kind_KIND_PROCESSOR, store.KeysBelow(view, []byte(store.CanaryRoutesPrefix))), func(o *messages.Object) bool {
		return o.GetProcessor().CanaryRun.GetState() != messages.CanaryRunning
	})
}

// CanaryProgress describes a canary that is running or was rejected, or returns "".
func CanaryProgress(p *messages.Processor) string {
	next, old := deployed.ShortCommit(p.ResolvedCommit), deployed.ShortCommit(p.Serving.Commit)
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

// StageSettings stores the socket settings that a canary or a rollback applies when its code serves.
func StageSettings(c Context, before, fresh *messages.Object, settings *messages.StagedSettings) {
	p, key := fresh.GetProcessor(), store.Path(store.StagedSettingsPrefix, fresh.Id)
	switch {
	case proto.Size(settings) > 0 && (p.CanaryRun != nil || p.RolledBack):
		c.Set(key, store.Encode(settings))
	case before.GetProcessor().ResolvedCommit != p.ResolvedCommit:
		store.DropRecord(c, key)
	}
}
