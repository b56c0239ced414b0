package rollouts

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/commitlevel"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/apps"
	"github.com/elasticcode/flow/internal/state/model/auditlog"
	"github.com/elasticcode/flow/internal/state/model/deployed"
	"github.com/elasticcode/flow/internal/state/model/pools"
	"github.com/elasticcode/flow/internal/state/model/repos"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/messages"
)

// The model stores the code that served before with its functions, so a rollback does not read the
// repository.

// KnowsRollouts returns an error below LevelRollouts, where older nodes would ignore locks and canaries.
func KnowsRollouts(view kv.View, op, subject string) *messages.Error {
	if level := store.FeatureLevel(view); level < messages.LevelRollouts {
		return messages.Errorf(store.LowLevelKind(level), op, subject, "the network is at feature level %d, but rollbacks, locks and canaries need level %d", level, messages.LevelRollouts).
			WithHint("flowcli upgrade check lists the nodes that need an upgrade")
	}
	return nil
}

// Rollback ends a pending update, or else deploys the previous code.
func Rollback(c Context, m *messages.Rollback) *messages.Error {
	const op = "roll back processor"
	o, refusal := store.Living(c, op, m.Processor, messages.Kind_KIND_PROCESSOR, m.Processor)
	if refusal != nil {
		return refusal
	}
	if refusal := KnowsRollouts(c, op, o.Name); refusal != nil {
		return refusal
	}
	switch p := o.GetProcessor(); {
	case p.RolledBack && !p.RunsExternally():
		retryRefused(c, o)
		c.Reply().Object = o
		return nil
	case p.ResolvedCommit != m.Commit:
		return messages.Errorf(messages.Conflict, op, o.Name, "commit %s was deployed concurrently", deployed.ShortCommit(p.ResolvedCommit)).WithHint("check the processor, and retry")
	case p.RunsExternally():
		if refusal := c.RollBackVersion(op, o); refusal != nil {
			return refusal
		}
	case p.Serving != nil:
		abandonUpdate(c, o)
	default:
		if refusal := deployPrevious(c, op, o, m); refusal != nil {
			return refusal
		}
	}
	c.Reply().Object = store.Load(c, o.Kind, o.Id)
	auditlog.RecordObject(c, m.By, &messages.Update{Kind: o.Kind, Fields: []string{"processor.resolved_commit", "processor.rolled_back"}})
	return nil
}

// retryRefused starts a rollback again whose manifest was refused.
func retryRefused(c Context, o *messages.Object) {
	if store.FeatureLevel(c) >= messages.Level080 && deployed.StagedManifest(c, o).Refusal != "" {
		o.GetProcessor().Restarted = c.Index() // only a new worker reports a manifest
		c.Save(o)
		c.BeginDeployments(store.Referring(c, store.ReferenceTo(o), messages.Kind_KIND_DEPLOYMENT), false)
		c.Settle(o)
	}
}

// abandonUpdate resets the requested code to the serving code. Its workers keep running.
func abandonUpdate(c Context, o *messages.Object) {
	p := o.GetProcessor()
	if p.Commit != "" || p.Gittag != "" || !sameRepository(p.Gitrepo, p.Serving.Gitrepo) { // these select the abandoned code
		p.Commit = messages.RepositoryCommit(p.Serving.Commit)
	}
	p.Serving.PutInto(p)
	_, p.Edition = commitlevel.ChosenEdition(p.ResolvedCommit)
	p.RolledBack, p.Prune = true, false
	if p.HasManifest() && p.ManifestRevision != p.AppRevision() {
		p.Restarted = c.Index() // only a new worker reports a manifest
	}
	RetireAdded(c, o, nil)
	DropUpdate(c, o)
	apps.DropReview(c, o.Id)
	c.Save(o)
	c.BeginDeployments(store.Referring(c, store.ReferenceTo(o), messages.Kind_KIND_DEPLOYMENT), false)
	c.Settle(o)
}

func sameRepository(a, b string) bool {
	a, _ = store.WithoutCredentials(a)
	b, _ = store.WithoutCredentials(b)
	return a == b
}

// deployPrevious pins a processor to its previous code, which serves once it has started.
func deployPrevious(c Context, op string, o *messages.Object, m *messages.Rollback) *messages.Error {
	if refusal := CheckUnlocked(op, o.Name, o); refusal != nil {
		return refusal
	}
	previous := Previous(c, o.Id)
	if previous.Code == nil {
		return messages.Errorf(messages.Conflict, op, o.Name, "no earlier code is recorded for the processor").
			WithHint("to deploy another commit, run: flowcli spawn -n %s --commit COMMIT", o.Name)
	}
	fresh, update := store.Clone(o), &messages.Update{}
	p := fresh.GetProcessor()
	previous.Code.PutInto(p)
	_, p.Edition = commitlevel.ChosenEdition(p.ResolvedCommit)
	if at, credentials := store.WithoutCredentials(o.GetProcessor().Gitrepo); credentials != "" && repos.AddressPurpose(at) == repos.AddressPurpose(p.Gitrepo) {
		p.Gitrepo = repos.WithCredentials(p.Gitrepo, credentials)
	}
	p.Commit, p.RolledBack, p.Prune = messages.RepositoryCommit(p.ResolvedCommit), true, false
	if !p.HasManifest() {
		update.Functions, update.Settings = slices.Concat(previous.Functions, deployed.RetiredByRollback(c, o.Id, previous.Functions)), m.Settings
		if refusal := c.CheckFunctions(op, fresh, update.Functions); refusal != nil {
			return refusal
		}
	}
	pools.SetApart(c, o, fresh, m.By)
	topics.RecordDeployer(c, o, fresh, m.By)
	RecordOverrides(c, o, fresh, m.By)
	c.UpdateProcessor(o, fresh, update)
	return nil
}

// RecordPrevious stores the code that a processor has just replaced. Its tasks must not have changed yet.
func RecordPrevious(c Context, o *messages.Object, replaced *messages.Code) {
	p := o.GetProcessor()
	code, current := proto.CloneOf(replaced), deployed.CodeOf(p)
	code.Gitrepo, _ = store.WithoutCredentials(code.Gitrepo)
	current.Gitrepo, _ = store.WithoutCredentials(current.Gitrepo)
	switch {
	case store.FeatureLevel(c) < messages.LevelRollouts || p.BuiltinEcho || deployed.SameCode(code, current):
	case p.RolledBack: // the replaced code is at fault
		p.PreviousCommit = ""
		c.Delete(store.Path(store.PreviousCodesPrefix, o.Id))
	default:
		previous := &messages.PreviousCode{Code: code}
		if !p.HasManifest() {
			previous.Functions = deployed.ServingFunctions(c, o.Id)
		}
		p.PreviousCommit = code.Commit
		c.Set(store.Path(store.PreviousCodesPrefix, o.Id), store.Encode(previous))
	}
}

// Previous returns the code that a processor served before. Its fields are unset if there is none.
func Previous(view kv.View, processor string) *messages.PreviousCode {
	return store.ReadRecord(view, store.Path(store.PreviousCodesPrefix, processor), new(messages.PreviousCode))
}

// FollowSettings updates the socket settings that still have the values that the replaced code declared.
// The sockets of a compose file follow that file instead.
func FollowSettings(c Context, processor *messages.Object, settings *messages.StagedSettings) {
	if len(settings.GetAfter()) == 0 {
		return
	}
	for _, o := range store.Referring(c, store.ReferenceTo(processor), messages.Kind_KIND_SOCKET) {
		declares := func(s *messages.Socket) bool { return s.Function == o.GetSocket().Function }
		before, after := slices.IndexFunc(settings.Before, declares), slices.IndexFunc(settings.After, declares)
		if before >= 0 && after >= 0 && o.Document == "" {
			// If the result conflicts with a manual setting, the socket stays as it is.
			_ = apps.FollowDeclaration(c, o, settings.Before[before], settings.After[after])
		}
	}
}

// Check checks that the records of rollbacks and canaries belong to processors that need them.
func Check(view kv.View) error {
	for _, prefix := range []string{store.PreviousCodesPrefix, store.ReplacedCodesPrefix, store.DescribedClassesPrefix, store.CanaryRoutesPrefix, store.StagedSettingsPrefix} {
		for _, id := range store.KeysBelow(view, []byte(prefix)) {
			if p := store.Load(view, messages.Kind_KIND_PROCESSOR, id).GetProcessor(); p == nil || (prefix == store.CanaryRoutesPrefix || prefix == store.StagedSettingsPrefix) && p.Serving == nil {
				return fmt.Errorf("the record %s%s belongs to a processor or an update that does not exist", prefix, id)
			}
		}
	}
	for _, o := range store.All(view, messages.Kind_KIND_PROCESSOR) {
		p := o.GetProcessor()
		if run := p.CanaryRun; run != nil && (p.Serving == nil || run.Id != 0 && run.Id != deployed.StoredRoute(view, o.Id).Id) {
			return fmt.Errorf("the canary of processor %s has no pending update or no route", o.Name)
		}
	}
	return nil
}
