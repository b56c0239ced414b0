package model

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/messages"
)

const (
	accessField = "network.access"
	apartField  = "network.apart"
	notBefore   = "user.not_before" // is set to now, whatever it says
)

// update changes the named fields of an object.
func (c *change) update(m *messages.Update) *messages.Error {
	op := "update " + m.Kind.Word()
	o := find(c, m.Kind, m.Name)
	switch {
	case o == nil:
		return missing(c, op, m.Name, m.Kind, m.Name)
	case o.Status == Deleting:
		return messages.Errorf(messages.Conflict, op, o.Name, "the object is being deleted")
	case m.Expect != 0 && m.Expect != o.Version:
		return messages.Errorf(messages.Conflict, op, o.Name, "the object was modified concurrently: its version is %d, not %d", o.Version, m.Expect).
			WithHint("read the object again and retry")
	case messages.IsEvaluator(o.Id) && FeatureLevel(c) >= messages.LevelColocation:
		return c.updateEvaluator(op, o, m)
	}
	return c.updateObject(op, o, m)
}

func (c *change) updateObject(op string, o *messages.Object, m *messages.Update) *messages.Error {
	fresh := clone(o)
	if refusal := setFields(op, fresh, m); refusal != nil {
		return refusal
	}
	if refusal := c.checkExternalUpdate(op, o, fresh, m.Fields); refusal != nil {
		return refusal
	}
	if fresh.GetProcessor().GetManageSockets() { // its tasks follow its manifest
		m = proto.CloneOf(m)
		m.Functions = nil
	}
	if o.Kind == messages.Kind_KIND_PLUG {
		c.followTarget(o, fresh, m)
	}
	if refusal := c.updateConcurrency(op, o, fresh, m.Fields); refusal != nil {
		return refusal
	}
	if refusal := cmp.Or(c.checkPlacing(op, fresh, m.Fields), checkStallUpdate(c, op, o, fresh, m.Fields)); refusal != nil {
		return refusal
	}
	if refusal := c.checkUpdate(op, fresh, m); refusal != nil {
		return refusal
	}
	switch fresh.Kind {
	case messages.Kind_KIND_PROCESSOR:
		c.setCommitLevel(o, fresh.GetProcessor())
		if refusal := c.checkQuotas(op, o, fresh); refusal != nil {
			return refusal
		}
		if refusal := cmp.Or(c.setLock(op, fresh, m), c.planCanary(op, o, fresh, m)); refusal != nil {
			return refusal
		}
		c.setApart(o, fresh, m.By)
		c.recordOverrides(o, fresh, m.By)
		c.updateProcessor(o, fresh, m)
		c.adoptSockets(o, fresh, m)
		c.forceManifest(fresh, m)
	case messages.Kind_KIND_NODE, messages.Kind_KIND_SCHEDULER:
		c.save(fresh)
		c.place()
	case messages.Kind_KIND_PLUG:
		c.save(fresh)
		c.rewired([]*messages.Object{o}, []*messages.Object{fresh})
		c.changeQueue(o.GetPlug().Queue, fresh.GetPlug().Queue)
	default:
		if was := o.GetSocket().GetQueue(); was != fresh.GetSocket().GetQueue() {
			c.unbind(was, o.Id)
		}
		c.save(fresh)
		if !c.keepsValue(o, fresh) {
			c.configure(fresh)
		}
		c.changeQueue(o.GetSocket().GetQueue(), fresh.GetSocket().GetQueue())
		if o.GetNetwork().GetRequestedPartitions() != fresh.GetNetwork().GetRequestedPartitions() {
			c.addPartitions()
		}
		if slices.Contains(m.Fields, oidcField) {
			c.withdrawRoles(o.GetNetwork().GetOidc(), fresh.GetNetwork().GetOidc())
		}
		if movesBackup(o.GetNetwork(), fresh.GetNetwork()) {
			c.resetBackup(fresh.GetNetwork())
		}
		if o.GetNetwork().GetPaused() != fresh.GetNetwork().GetPaused() {
			c.place()
		}
	}
	c.reply.Object = load(c, fresh.Kind, fresh.Id)
	return nil
}

// changeQueue follows what goes from one queue to another.
func (c *change) changeQueue(from, to string) {
	if from != to {
		c.configureQueue(to)
		c.leaveQueue(from)
	}
}

// setFields copies the named fields into an object.
func setFields(op string, o *messages.Object, m *messages.Update) *messages.Error {
	fields := settable(o.Kind)
	if len(m.Fields) == 0 && len(m.Functions) == 0 {
		return messages.Errorf(messages.Invalid, op, o.Name, "no fields to update were specified").WithHint("settable: %s", strings.Join(fields, ", "))
	}
	for _, field := range m.Fields {
		if !slices.Contains(fields, field) {
			refusal := messages.Errorf(messages.Invalid, op, o.Name, "%s cannot be set", field)
			if len(fields) == 0 {
				return refusal.WithHint("a %s has no settable fields: %s", o.Kind.Word(), whyNotAdded(o.Kind))
			}
			return refusal.WithHint("settable: %s", strings.Join(fields, ", "))
		}
		to, from := o.ProtoReflect(), m.GetObject().ProtoReflect()
		if spec, rest, nested := strings.Cut(field, "."); nested {
			descriptor := to.Descriptor().Fields().ByName(protoreflect.Name(spec))
			if !from.Has(descriptor) {
				return messages.Errorf(messages.Invalid, op, o.Name, "field %s is listed, but the update contains no %s", field, spec)
			}
			to, from, field = to.Mutable(descriptor).Message(), from.Get(descriptor).Message(), rest
		}
		descriptor := to.Descriptor().Fields().ByName(protoreflect.Name(field))
		if from.Has(descriptor) {
			to.Set(descriptor, from.Get(descriptor))
		} else {
			to.Clear(descriptor)
		}
	}
	return nil
}

// checkUpdate refuses what an object may not become.
func (c *change) checkUpdate(op string, o *messages.Object, m *messages.Update) *messages.Error {
	if refusal := c.checkAccountFields(op, o, m); refusal != nil {
		return refusal
	}
	if refusal := checkBlobSettings(c, op, o.Name, m.Fields); refusal != nil {
		return refusal
	}
	if refusal := checkWebhookFields(c, op, o.Name, m.Fields); refusal != nil {
		return refusal
	}
	switch o.Kind {
	case messages.Kind_KIND_QUEUE:
		return c.checkQueue(op, o)
	case messages.Kind_KIND_SOCKET:
		if refusal := c.checkMailboxUpdate(op, o, m.Fields); refusal != nil {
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
		return c.checkUser(op, o)
	case messages.Kind_KIND_ROLE:
		return c.checkRole(op, o)
	case messages.Kind_KIND_SECRET:
		return c.checkSecret(op, o)
	case messages.Kind_KIND_QUOTA:
		return c.checkQuota(op, o)
	case messages.Kind_KIND_SINK:
		return c.checkSink(op, o)
	case messages.Kind_KIND_SOURCE:
		return c.checkSourceUpdate(op, o, m)
	case messages.Kind_KIND_NETWORK:
		return c.checkNetwork(op, o, m)
	case messages.Kind_KIND_PLUG:
		return c.checkPlug(op, o)
	case messages.Kind_KIND_NODE:
		if refusal := c.checkWorkerScheduler(op, o); refusal != nil {
			return refusal
		}
		return c.checkLeaving(op, o, m.Fields)
	case messages.Kind_KIND_SCHEDULER:
		if slices.Contains(m.Fields, restrictedField) {
			if refusal := KnowsPoolLimits(c, op, o.Name); refusal != nil {
				return refusal
			}
		}
		return checkStrategy(op, o.Name, o.GetScheduler().Strategy)
	case messages.Kind_KIND_PROCESSOR:
		if refusal := checkProcessor(op, o); refusal != nil {
			return refusal
		}
		if slices.Contains(m.Fields, "processor.retrydelay") {
			if refusal := checkDelay(op, o.Name, o.GetProcessor().Retries, o.GetProcessor().Retrydelay); refusal != nil {
				return refusal
			}
		}
		if slices.Contains(m.Fields, secretsOfCode) {
			if refusal := KnowsSecrets(c, op, o.Name); refusal != nil {
				return refusal
			}
			o.GetProcessor().SecretsChanged = c.index
			if refusal := c.checkSecrets(op, o); refusal != nil {
				return refusal
			}
		}
		if refusal := c.checkAppUpdate(op, o, m.Fields); refusal != nil {
			return refusal
		}
		if slices.Contains(m.Fields, "processor.apart") {
			if refusal := KnowsApart(c, op, o.Name); refusal != nil {
				return refusal
			}
		}
		if slices.Contains(m.Fields, "processor.needs") {
			if refusal := KnowsLabels(c, op, o.Name); refusal != nil {
				return refusal
			}
			if refusal := c.checkNeeds(op, o); refusal != nil {
				return refusal
			}
		}
		if slices.Contains(m.Fields, "processor.resources") {
			if refusal := cmp.Or(KnowsResources(c, op, o.Name), checkResources(c, op, o.Name, o.GetProcessor().Resources)); refusal != nil {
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
			if refusal := cmp.Or(KnowsLostAfter(c, op, o.Name), c.checkLostAfter(op, o)); refusal != nil {
				return refusal
			}
		}
		if slices.Contains(m.Fields, mixedMethodsField) && !tracksMethods(c) {
			return KnowsMixedMethods(FeatureLevel(c), op, o.Name)
		}
		if slices.Contains(m.Fields, waitForCodeField) {
			if refusal := cmp.Or(KnowsWaitForCode(c, op, o.Name), c.checkWaitForCode(op, o)); refusal != nil {
				return refusal
			}
		}
		forces := slices.Contains(m.Fields, "processor.force_min")
		if forces {
			if refusal := KnowsForcedMin(c, op, o.Name); refusal != nil {
				return refusal
			}
		}
		if forces || slices.Contains(m.Fields, "processor.min_slots") || slices.Contains(m.Fields, "processor.call_cpus") {
			if refusal := c.checkReserved(op, o); refusal != nil {
				return refusal
			}
		}
		if len(m.Functions) > 0 {
			return c.checkFunctions(op, o, m.Functions)
		}
	}
	return nil
}

// updateProcessor carries out a processor's change. Code that works goes on
// until the new code is known to start; otherwise its tasks follow its code at
// once, and its deployments start again where that is due.
func (c *change) updateProcessor(old, fresh *messages.Object, m *messages.Update) {
	before, after := old.GetProcessor(), fresh.GetProcessor()
	serving, wanted := c.sealedLike(servingCode(before), after), codeOf(after)
	asked := slices.Contains(m.Fields, "requested_status") || slices.Contains(m.Fields, "enabled")
	if asked || rereads(fresh, m) || !sameCode(codeOf(before), wanted) {
		after.GivenUp = false
	}
	restarts := c.restarts(old, fresh, m)
	if restarts {
		after.Restarted = c.index
	}
	deployments := referring(c, reference{fresh.Kind, fresh.Id}, messages.Kind_KIND_DEPLOYMENT)
	// What waits at a paused processor is not to run on code that was replaced meanwhile.
	serves := old.RequestedStatus != Paused && (wantedSlots(old) > 0 || before.Serving != nil)
	// But a pause must not promote code that a canary or a lock holds.
	serves = serves || after.CanaryRun != nil || after.Lock != "" && before.Serving != nil
	tried := !after.BuiltinEcho || FeatureLevel(c) < messages.LevelWorkflows // what has no code needs no worker that starts with it
	if before.Proven && serves && tried && !sameCode(serving, wanted) {
		after.Serving = serving
		if wantedSlots(old) == 0 && wantedSlots(fresh) > 0 {
			after.Serving.Restarted = c.index
		}
		c.save(fresh)
		c.stage(fresh, m.Functions)
		c.stageSettings(old, fresh, m.Settings)
		if restarts {
			c.begin(deployments, false)
		}
	} else {
		after.Serving = nil
		after.Proven = before.Proven && sameCode(serving, wanted)
		if before.Proven {
			c.recordPrevious(fresh, serving)
		}
		c.retireAdded(fresh, nil)
		c.dropUpdate(fresh)
		c.save(fresh)
		c.replaceFunctions(fresh, m.Functions)
		if after.RolledBack {
			c.followSettings(fresh, m.Settings)
		}
		if restarts {
			c.begin(deployments, serving.Commit != wanted.Commit)
		}
	}
	if beats(before, after) {
		for _, socket := range referring(c, reference{fresh.Kind, fresh.Id}, messages.Kind_KIND_SOCKET) {
			c.configureSocket(socket)
		}
	}
	c.fitTargets()
	c.place()
}

// restarts says whether an update begins anew what a processor runs or is to
// run: its code changes, it is restarted, or what failed is to be tried again.
func (c *change) restarts(old, fresh *messages.Object, m *messages.Update) bool {
	failed := func(d *messages.Object) bool { return d.Status == Failed || d.GetDeployment().NextStatus == Failed }
	deployments := referring(c, reference{fresh.Kind, fresh.Id}, messages.Kind_KIND_DEPLOYMENT)
	again := rereads(fresh, m)
	switch {
	case !sameCode(codeOf(old.GetProcessor()), codeOf(fresh.GetProcessor())):
		return true
	case old.GetProcessor().ManageSockets != fresh.GetProcessor().ManageSockets: // only a new worker reports a manifest
		return true
	case again && slices.Contains(m.Fields, "requested_status"): // code that was read again together with a status to be in is a restart
		return true
	case again && slices.ContainsFunc(deployments, failed):
		return true
	}
	return wantedSlots(old) == 0 && wantedSlots(fresh) > 0
}

// rereads reports whether an update has read a processor's repository again. That finds no functions
// for an app.
func rereads(o *messages.Object, m *messages.Update) bool {
	return len(m.Functions) > 0 || o.GetProcessor().HasManifest() && slices.Contains(m.Fields, "processor.resolved_commit")
}

// begin forgets what was reported of code before it was started again.
// replaced: another commit serves from now on.
func (c *change) begin(deployments []*messages.Object, replaced bool) {
	for _, o := range deployments {
		d := o.GetDeployment()
		d.NextStatus, d.NextMessage = "", ""
		if replaced || o.Status == Failed {
			c.restartDeployment(o)
		} else {
			d.Epoch = c.index
			c.save(o)
		}
	}
}
