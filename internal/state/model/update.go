package model

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/model/accounts"
	"github.com/elasticcode/flow/internal/state/model/apps"
	"github.com/elasticcode/flow/internal/state/model/backups"
	"github.com/elasticcode/flow/internal/state/model/capacity"
	"github.com/elasticcode/flow/internal/state/model/connectors"
	"github.com/elasticcode/flow/internal/state/model/deployed"
	"github.com/elasticcode/flow/internal/state/model/endpoints"
	"github.com/elasticcode/flow/internal/state/model/evaluators"
	"github.com/elasticcode/flow/internal/state/model/expectations"
	"github.com/elasticcode/flow/internal/state/model/external"
	"github.com/elasticcode/flow/internal/state/model/mailboxes"
	"github.com/elasticcode/flow/internal/state/model/pools"
	"github.com/elasticcode/flow/internal/state/model/rollouts"
	"github.com/elasticcode/flow/internal/state/model/scheduling"
	"github.com/elasticcode/flow/internal/state/model/secrets"
	"github.com/elasticcode/flow/internal/state/model/servers"
	"github.com/elasticcode/flow/internal/state/model/shards"
	"github.com/elasticcode/flow/internal/state/model/storage"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/internal/state/model/values"
	"github.com/elasticcode/flow/internal/state/model/wiring"
	"github.com/elasticcode/flow/messages"
)

const (
	notBefore = "user.not_before" // is set to now, whatever it says
)

// Update changes the named fields of an object.
func (c *change) Update(m *messages.Update) *messages.Error {
	op := "update " + m.Kind.Word()
	o := store.Find(c, m.Kind, m.Name)
	switch {
	case o == nil:
		return store.Missing(c, op, m.Name, m.Kind, m.Name)
	case o.Status == Deleting:
		return messages.Errorf(messages.Conflict, op, o.Name, "the object is being deleted")
	case m.Expect != 0 && m.Expect != o.Version:
		return messages.Errorf(messages.Conflict, op, o.Name, "the object was modified concurrently: its version is %d, not %d", o.Version, m.Expect).
			WithHint("read the object again and retry")
	case messages.IsEvaluator(o.Id) && FeatureLevel(c) >= messages.LevelColocation:
		return evaluators.Update(c, op, o, m)
	}
	return c.UpdateObject(op, o, m)
}

func (c *change) UpdateObject(op string, o *messages.Object, m *messages.Update) *messages.Error {
	fresh := store.Clone(o)
	if refusal := store.SetFields(op, fresh, m); refusal != nil {
		return refusal
	}
	recordEdition(fresh.GetProcessor(), m)
	if refusal := external.CheckUpdate(c, op, o, fresh, m.Fields); refusal != nil {
		return refusal
	}
	if fresh.GetProcessor().GetManageSockets() { // its tasks follow its manifest
		m = proto.CloneOf(m)
		m.Functions = nil
	}
	if o.Kind == messages.Kind_KIND_PLUG {
		c.followTarget(o, fresh, m)
	}
	if refusal := capacity.UpdateConcurrency(c, op, o, fresh, m.Fields); refusal != nil {
		return refusal
	}
	if refusal := cmp.Or(pools.CheckPlacing(c, op, fresh, m.Fields), mailboxes.CheckStallUpdate(c, op, o, fresh, m.Fields)); refusal != nil {
		return refusal
	}
	if refusal := c.checkUpdate(op, fresh, m); refusal != nil {
		return refusal
	}
	if refusal := shards.CheckUpdate(c, op, fresh, m.Fields); refusal != nil {
		return refusal
	}
	switch fresh.Kind {
	case messages.Kind_KIND_PROCESSOR:
		external.SetCommitLevel(c, o, fresh.GetProcessor())
		if refusal := capacity.CheckQuotas(c, op, o, fresh); refusal != nil {
			return refusal
		}
		if refusal := cmp.Or(rollouts.SetLock(c, op, fresh, m), rollouts.PlanCanary(c, op, o, fresh, m)); refusal != nil {
			return refusal
		}
		c.markExactDivision(o.GetProcessor(), fresh.GetProcessor())
		pools.SetApart(c, o, fresh, m.By)
		topics.RecordDeployer(c, o, fresh, m.By)
		rollouts.RecordOverrides(c, o, fresh, m.By)
		if m.AcceptChanges {
			external.AcceptChanges(c, fresh)
		}
		c.UpdateProcessor(o, fresh, m)
		apps.AdoptSockets(c, o, fresh, m)
		apps.ForceManifest(c, fresh, m)
		shards.Raise(c, fresh.Id)
		shards.SpreadKeys(c, fresh.Id, m.Fields)
	case messages.Kind_KIND_NODE, messages.Kind_KIND_SCHEDULER:
		c.Save(fresh)
		c.Place()
	case messages.Kind_KIND_PLUG:
		c.Save(fresh)
		wiring.Rewired(c, []*messages.Object{o}, []*messages.Object{fresh})
		c.changeQueue(o.GetPlug().Queue, fresh.GetPlug().Queue)
	default:
		if was := o.GetSocket().GetQueue(); was != fresh.GetSocket().GetQueue() {
			c.Unbind(was, o.Id)
		}
		c.adoptSink(fresh, m)
		c.Save(fresh)
		if accounts.EndLogins(c, o, fresh, m.By); o.Kind == messages.Kind_KIND_USER {
			c.revokeJoinTokens()
		}
		if !secrets.KeepsValue(c, o, fresh) {
			c.Configure(fresh)
		}
		c.changeQueue(o.GetSocket().GetQueue(), fresh.GetSocket().GetQueue())
		if o.GetNetwork().GetRequestedPartitions() != fresh.GetNetwork().GetRequestedPartitions() {
			servers.AddPartitions(c)
		}
		if slices.Contains(m.Fields, accounts.OidcField) {
			accounts.WithdrawRoles(c, o.GetNetwork().GetOidc(), fresh.GetNetwork().GetOidc())
		}
		if backups.Moves(o.GetNetwork(), fresh.GetNetwork()) {
			backups.Reset(c, fresh.GetNetwork())
		}
		if o.GetNetwork().GetPaused() != fresh.GetNetwork().GetPaused() {
			c.resumeCatchUps()
			c.Place()
		}
	}
	c.reply.Object = store.Load(c, fresh.Kind, fresh.Id)
	return nil
}

// changeQueue follows what goes from one queue to another.
func (c *change) changeQueue(from, to string) {
	if from != to {
		c.configureQueue(to)
		c.LeaveQueue(from)
	}
}

// checkUpdate refuses what an object may not become.
func (c *change) checkUpdate(op string, o *messages.Object, m *messages.Update) *messages.Error {
	if refusal := accounts.CheckAccountFields(c, op, o, m); refusal != nil {
		return refusal
	}
	if refusal := storage.CheckBlobSettings(c, op, o.Name, m.Fields); refusal != nil {
		return refusal
	}
	if refusal := endpoints.CheckWebhookFields(c, op, o.Name, m.Fields); refusal != nil {
		return refusal
	}
	switch o.Kind {
	case messages.Kind_KIND_QUEUE:
		return c.checkQueue(op, o)
	case messages.Kind_KIND_SOCKET:
		if refusal := mailboxes.CheckMailboxUpdate(c, op, o, m.Fields); refusal != nil {
			return refusal
		}
		if refusal := c.checkSocket(op, o); refusal != nil {
			return refusal
		}
		if slices.Contains(m.Fields, "socket.retrydelay") {
			if refusal := c.checkSocketDelay(op, o); refusal != nil {
				return refusal
			}
		}
		return c.checkPause(op, o, m)
	case messages.Kind_KIND_USER:
		if slices.Contains(m.Fields, notBefore) {
			o.GetUser().NotBefore = c.now
		}
		return accounts.CheckUser(c, op, o)
	case messages.Kind_KIND_ROLE:
		return accounts.CheckRole(c, op, o)
	case messages.Kind_KIND_SECRET:
		return secrets.CheckSecret(c, op, o)
	case messages.Kind_KIND_QUOTA:
		return capacity.CheckQuota(c, op, o)
	case messages.Kind_KIND_SINK:
		return connectors.CheckSink(c, op, o)
	case messages.Kind_KIND_SOURCE:
		return connectors.CheckSourceUpdate(c, op, o, m)
	case messages.Kind_KIND_NETWORK:
		return c.checkNetwork(op, o, m)
	case messages.Kind_KIND_PLUG:
		return c.checkPlug(op, o)
	case messages.Kind_KIND_NODE:
		if refusal := servers.CheckWorkerScheduler(c, op, o); refusal != nil {
			return refusal
		}
		return servers.CheckLeaving(c, op, o, m.Fields)
	case messages.Kind_KIND_SCHEDULER:
		if slices.Contains(m.Fields, pools.RestrictedField) {
			if refusal := pools.KnowsPoolLimits(c, op, o.Name); refusal != nil {
				return refusal
			}
		}
		return pools.CheckStrategy(op, o.Name, o.GetScheduler().Strategy)
	case messages.Kind_KIND_PROCESSOR:
		if refusal := checkProcessor(op, o); refusal != nil {
			return refusal
		}
		if slices.Contains(m.Fields, "processor.retrydelay") {
			if refusal := store.CheckDelay(op, o.Name, o.GetProcessor().Retries, o.GetProcessor().Retrydelay); refusal != nil {
				return refusal
			}
		}
		if slices.Contains(m.Fields, secrets.SecretsOfCode) {
			if refusal := secrets.KnowsSecrets(c, op, o.Name); refusal != nil {
				return refusal
			}
			o.GetProcessor().SecretsChanged = c.index
			if refusal := secrets.CheckSecrets(c, op, o); refusal != nil {
				return refusal
			}
		}
		if refusal := apps.CheckUpdate(c, op, o, m.Fields); refusal != nil {
			return refusal
		}
		if slices.Contains(m.Fields, "processor.apart") {
			if refusal := store.KnowsApart(c, op, o.Name); refusal != nil {
				return refusal
			}
		}
		if slices.Contains(m.Fields, "processor.needs") {
			if refusal := pools.KnowsLabels(c, op, o.Name); refusal != nil {
				return refusal
			}
			if refusal := pools.CheckNeeds(c, op, o); refusal != nil {
				return refusal
			}
		}
		if slices.Contains(m.Fields, "processor.resources") {
			if refusal := cmp.Or(pools.KnowsResources(c, op, o.Name), pools.CheckResources(c, op, o.Name, o.GetProcessor().Resources)); refusal != nil {
				return refusal
			}
		}
		if slices.Contains(m.Fields, "processor.hostname") {
			if refusal := c.checkPin(op, o); refusal != nil {
				return refusal
			}
		}
		if slices.Contains(m.Fields, "processor.build") {
			if refusal := KnowsBuild(c, op, o.Name); refusal != nil {
				return refusal
			}
		}
		if slices.Contains(m.Fields, "processor.lost_after") {
			if refusal := cmp.Or(scheduling.KnowsLostAfter(c, op, o.Name), scheduling.CheckLostAfter(c, op, o)); refusal != nil {
				return refusal
			}
		}
		if slices.Contains(m.Fields, external.MixedMethodsField) && !store.TracksMethods(c) {
			return external.KnowsMixedMethods(FeatureLevel(c), op, o.Name)
		}
		if slices.Contains(m.Fields, store.WaitForCodeField) {
			if refusal := cmp.Or(expectations.KnowsWaitForCode(c, op, o.Name), expectations.CheckWaitForCode(c, op, o)); refusal != nil {
				return refusal
			}
		}
		forces := slices.Contains(m.Fields, "processor.force_min")
		if forces {
			if refusal := capacity.KnowsForcedMin(c, op, o.Name); refusal != nil {
				return refusal
			}
		}
		if forces || slices.Contains(m.Fields, "processor.min_slots") || slices.Contains(m.Fields, "processor.call_cpus") {
			if refusal := capacity.CheckReserved(c, op, o); refusal != nil {
				return refusal
			}
		}
		if len(m.Functions) > 0 {
			return c.CheckFunctions(op, o, m.Functions)
		}
	}
	return nil
}

// UpdateProcessor carries out a processor's change. Code that works goes on
// until the new code is known to start; otherwise its tasks follow its code at
// once, and its deployments start again where that is due.
func (c *change) UpdateProcessor(old, fresh *messages.Object, m *messages.Update) {
	before, after := old.GetProcessor(), fresh.GetProcessor()
	serving, wanted := secrets.SealedLike(c, deployed.ServingCode(before), after), deployed.CodeOf(after)
	asked := slices.Contains(m.Fields, "requested_status") || slices.Contains(m.Fields, "enabled")
	if asked || deployed.Rereads(fresh, m) || !deployed.SameCode(deployed.CodeOf(before), wanted) {
		after.GivenUp = false
	}
	restarts := c.restarts(old, fresh, m)
	if restarts {
		after.Restarted = c.index
	}
	values.RecordChoice(c, fresh, m)
	deployments := store.Referring(c, store.ReferenceTo(fresh), messages.Kind_KIND_DEPLOYMENT)
	// What waits at a paused processor is not to run on code that was replaced meanwhile.
	serves := old.RequestedStatus != Paused && (store.WantedSlots(old) > 0 || before.Serving != nil)
	// But a pause must not promote code that a canary or a lock holds.
	serves = serves || after.CanaryRun != nil || after.Lock != "" && before.Serving != nil
	tried := !after.BuiltinEcho || FeatureLevel(c) < messages.LevelWorkflows // what has no code needs no worker that starts with it
	if before.Proven && serves && tried && !deployed.SameCode(serving, wanted) {
		after.Serving = serving
		if store.WantedSlots(old) == 0 && store.WantedSlots(fresh) > 0 {
			after.Serving.Restarted = c.index
		}
		c.Save(fresh)
		c.stage(fresh, m.Functions)
		rollouts.StageSettings(c, old, fresh, m.Settings)
		if restarts {
			c.BeginDeployments(deployments, false)
		}
	} else {
		after.Serving = nil
		after.Proven = before.Proven && deployed.SameCode(serving, wanted)
		if before.Proven {
			rollouts.RecordPrevious(c, fresh, serving)
		}
		if serving.Commit != wanted.Commit && !after.BuiltinEcho && !after.External {
			values.NoteUntried(c, fresh.Id)
		} else if m.AcceptChanges && !after.External && deployed.Rereads(fresh, m) && !values.IsUnchecked(c, fresh.Id) {
			values.AcceptStalled(c, fresh.Id) // the serving commit is deployed again
		}
		rollouts.RetireAdded(c, fresh, nil)
		rollouts.DropUpdate(c, fresh)
		c.Save(fresh)
		c.ReplaceFunctions(fresh, m.Functions)
		if after.RolledBack {
			rollouts.FollowSettings(c, fresh, m.Settings)
		}
		if restarts {
			c.BeginDeployments(deployments, serving.Commit != wanted.Commit)
		}
	}
	if beats(before, after) {
		for _, socket := range store.Referring(c, store.ReferenceTo(fresh), messages.Kind_KIND_SOCKET) {
			c.ConfigureSocket(socket)
		}
	}
	capacity.FitTargets(c)
	c.Place()
}

// restarts says whether an update begins anew what a processor runs or is to
// run: its code changes, it is restarted, or what failed is to be tried again.
func (c *change) restarts(old, fresh *messages.Object, m *messages.Update) bool {
	failed := func(d *messages.Object) bool { return d.Status == Failed || d.GetDeployment().NextStatus == Failed }
	deployments := store.Referring(c, store.ReferenceTo(fresh), messages.Kind_KIND_DEPLOYMENT)
	again := deployed.Rereads(fresh, m)
	switch {
	case !deployed.SameCode(deployed.CodeOf(old.GetProcessor()), deployed.CodeOf(fresh.GetProcessor())):
		return true
	case old.GetProcessor().ManageSockets != fresh.GetProcessor().ManageSockets: // only a new worker reports a manifest
		return true
	case again && slices.Contains(m.Fields, "requested_status"): // code that was read again together with a status to be in is a restart
		return true
	case again && slices.ContainsFunc(deployments, failed):
		return true
	}
	return store.WantedSlots(old) == 0 && store.WantedSlots(fresh) > 0
}

// BeginDeployments forgets what was reported of code before it was started again.
// replaced: another commit serves from now on.
func (c *change) BeginDeployments(deployments []*messages.Object, replaced bool) {
	for _, o := range deployments {
		d := o.GetDeployment()
		d.NextStatus, d.NextMessage = "", ""
		if replaced || o.Status == Failed {
			c.restartDeployment(o)
		} else {
			d.Epoch = c.index
			c.Save(o)
		}
	}
}
