package model

import (
	"cmp"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/apps"
	"github.com/elasticcode/flow/internal/state/model/capacity"
	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/internal/state/model/deployed"
	"github.com/elasticcode/flow/internal/state/model/expectations"
	"github.com/elasticcode/flow/internal/state/model/external"
	"github.com/elasticcode/flow/internal/state/model/mailboxes"
	"github.com/elasticcode/flow/internal/state/model/pools"
	"github.com/elasticcode/flow/internal/state/model/rollouts"
	"github.com/elasticcode/flow/internal/state/model/scheduling"
	"github.com/elasticcode/flow/internal/state/model/secrets"
	"github.com/elasticcode/flow/internal/state/model/servers"
	"github.com/elasticcode/flow/internal/state/model/shards"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/internal/state/model/values"
	"github.com/elasticcode/flow/messages"
)

// localhost is no pin: it names whatever node one happens to be on.
const localhost = "localhost"

// checkNewProcessor refuses what cannot be a processor, and fills in defaults.
func (c *change) checkNewProcessor(op string, o *messages.Object) *messages.Error {
	p := o.GetProcessor()
	p.Partition, p.Shortfall, p.Restarted = 0, 0, 0
	p.Serving, p.Proven, p.GivenUp = nil, false, false
	p.SecretsChanged = 0
	external.SetCommitLevel(c, nil, p)
	c.markExactDivision(nil, p)
	if FeatureLevel(c) >= messages.LevelApps {
		p.ManifestRevision, p.ManifestDigest, p.Warnings = 0, "", nil
	}
	if o.RequestedStatus == "" || o.RequestedStatus == Ready {
		o.RequestedStatus = Running
	}
	if p.External {
		if refusal := cmp.Or(external.KnowsExternal(c, op, o.Name), external.KeepCode(op, nil, o)); refusal != nil {
			return refusal
		}
	}
	if refusal := checkProcessor(op, o); refusal != nil {
		return refusal
	}
	if refusal := store.CheckDelay(op, o.Name, p.Retries, p.Retrydelay); refusal != nil {
		return refusal
	}
	if refusal := cmp.Or(expectations.CheckWaitForCode(c, op, o), capacity.CheckReserved(c, op, o)); refusal != nil {
		return refusal
	}
	if refusal := cmp.Or(scheduling.CheckLostAfter(c, op, o), mailboxes.CheckStallSettings(c, op, o)); refusal != nil {
		return refusal
	}
	if refusal := cmp.Or(servers.CheckRequestedPartition(c, op, o), shards.CheckNew(c, op, o)); refusal != nil {
		return refusal
	}
	if refusal := pools.CheckResources(c, op, o.Name, p.Resources); refusal != nil {
		return refusal
	}
	if refusal := pools.CheckNeeds(c, op, o); refusal != nil {
		return refusal
	}
	if refusal := secrets.CheckSecrets(c, op, o); refusal != nil {
		return refusal
	}
	if refusal := apps.CheckApp(c, op, o); refusal != nil {
		return refusal
	}
	if refusal := rollouts.CheckNewRollouts(c, op, o); refusal != nil {
		return refusal
	}
	if store.HasSchedulers(c) {
		if refusal := pools.CheckPlacing(c, op, o, pools.PlacingFields); refusal != nil {
			return refusal
		}
	}
	return c.checkPin(op, o)
}

func checkProcessor(op string, o *messages.Object) *messages.Error {
	p := o.GetProcessor()
	if p.Concurrency == 0 {
		p.Concurrency = 1
	}
	invalid := func(format string, args ...any) *messages.Error {
		return messages.Errorf(messages.Invalid, op, o.Name, format, args...)
	}
	switch {
	case !p.BuiltinEcho && !p.External && p.Gitrepo == "":
		return invalid("a git repository is required").WithHint("set its URL with --gitrepo")
	case !p.BuiltinEcho && !p.External && p.Module == "":
		return invalid("a module is required").WithHint("set --module to the dotted name of a module in the repository")
	case p.Concurrency < 1 || p.Concurrency > MaxConcurrency:
		return invalid("invalid concurrency %d: must be 1 to %d", p.Concurrency, MaxConcurrency)
	case o.RequestedStatus != Running && o.RequestedStatus != Paused && o.RequestedStatus != Stopped:
		return invalid("invalid requested status %q", o.RequestedStatus).WithHint("request %s, %s or %s", Running, Paused, Stopped)
	case len(p.Overrides) > messages.MaxOverrides:
		return invalid("too many functions override the repository's code: %d (limit %d)", len(p.Overrides), messages.MaxOverrides).
			WithHint("commit the overrides to the repository")
	}
	if refusal := cmp.Or(checkChosenEdition(op, o), store.CheckRate(op, o.Name, &p.Ratelimit)); refusal != nil {
		return refusal
	}
	if refusal := store.CheckRetries(op, o.Name, int64(p.Retries), p.Retrydelay, p.NoRetry); refusal != nil {
		return refusal
	}
	return store.Within(op, o.Name, []store.Amount{{Name: "timelimit", Value: p.Timelimit, Limit: store.MaxMillis}, {Name: "min", Value: int64(p.MinSlots), Limit: int64(p.Concurrency)},
		{Name: "weight", Value: int64(p.GetWeight()), Limit: 100}, {Name: "idle", Value: p.GetIdle(), Limit: store.MaxMillis}, {Name: "call-cpus", Value: int64(p.CallCpus), Limit: MaxConcurrency * 1000},
		{Name: "memory", Value: p.Memory, Limit: store.MaxAmount}, {Name: "cputime", Value: p.Cputime, Limit: store.MaxMillis}, {Name: "max-calls", Value: p.MaxCalls, Limit: store.MaxAmount}})
}

// checkPin refuses a host that no node has as its name or id, and puts the
// name in the id's place.
func (c *change) checkPin(op string, o *messages.Object) *messages.Error {
	p := o.GetProcessor()
	if strings.EqualFold(p.Hostname, localhost) {
		p.Hostname = ""
	}
	if p.Hostname == "" {
		return nil
	}
	node := store.Find(c, messages.Kind_KIND_NODE, p.Hostname)
	if node == nil {
		return messages.Errorf(messages.NotFound, op, o.Name, "the network has no node named %q", p.Hostname).
			WithHint("set --hostname to one of: %s; or omit it to run on any node", store.Listed(store.NamesOf(store.All(c, messages.Kind_KIND_NODE))))
	}
	p.Hostname = node.Name
	return nil
}

// CreateProcessor adds a processor, its tasks and their arguments, and places
// its slots.
func (c *change) CreateProcessor(op string, o *messages.Object, functions []*messages.Function) *messages.Error {
	if o.GetProcessor().BuiltinEcho && len(functions) == 0 {
		functions = []*messages.Function{echo()}
	}
	if refusal := c.CheckFunctions(op, o, functions); refusal != nil {
		return refusal
	}
	if refusal := capacity.CheckQuotas(c, op, nil, o); refusal != nil {
		return refusal
	}
	o.GetProcessor().Partition = scheduling.PartitionFor(c, o)
	shards.PlaceNew(c, o.GetProcessor())
	o.GetProcessor().Restarted = c.index
	o.Status = Starting
	c.Save(o)
	deployed.RecordFirstCode(c, o)
	c.setFunctions(o, functions)
	capacity.FitTargets(c)
	c.placeNew()
	c.reply.Object = store.Load(c, o.Kind, o.Id)
	return nil
}

// echo is the function of a processor without code.
func echo() *messages.Function {
	return &messages.Function{Name: "echo", Doc: "Gives its argument back.", Parameters: []*messages.Parameter{
		{Name: "value", Kind: messages.ArgumentKind_POSITIONAL_OR_KEYWORD},
	}}
}

// ConfigureProcessor tells its partition what has changed of a processor.
func (c *change) ConfigureProcessor(o *messages.Object) {
	if o.Status == Deleting {
		return
	}
	if m := processorConfiguration(c, o); c.IsNews(o, m) {
		if m.Code != nil {
			m.Since = c.index // of the news, and no part of them
		}
		classes.FollowIndexCommit(c, o, m.Commit)
		shards.SendProcessor(c, o, m)
	}
}

// processorConfiguration is what a partition needs of a processor.
func processorConfiguration(c kv.View, o *messages.Object) *messages.ConfigureProcessor {
	serving, pending := Serving(o)
	p := serving.GetProcessor()
	configuration := &messages.ConfigureProcessor{
		Processor: o.Id, Name: o.Name, Commit: p.ResolvedCommit, Status: o.RequestedStatus, Message: o.Message,
		Retries: p.Retries, Retrydelay: p.Retrydelay, Timelimit: p.Timelimit, Ratelimit: p.Ratelimit,
		BuiltinEcho: p.BuiltinEcho, Module: p.Module, NoRetry: p.NoRetry, Canary: rollouts.RouteOf(c, o),
	}
	if mailboxes.UsesStalls(o) && mailboxes.HasStalls(c) {
		configuration.AfterRetries, configuration.Deadline, configuration.OnStall = p.AfterRetries, p.Deadline, mailboxes.StallSocket(c, o)
	}
	if Lends(c) {
		configuration.Concurrency = p.Concurrency
	}
	if p.Auto && capacity.UnderQuota(c, o) {
		configuration.Concurrency, configuration.Strict = p.Target, true
	}
	configuration.CallLimit = capacity.CallLimit(c, o)
	configuration.Shards = o.GetProcessor().OpenShards
	if shards.LendSlots(c) {
		configuration.Lenders = o.GetProcessor().ShardPartitions[:configuration.Shards]
	}
	if FeatureLevel(c) >= messages.LevelPins {
		configuration.Code = deployed.CodeOf(p)
		configuration.Code.Restarted = 0
		configuration.Code.Gitrepo = secrets.PartitionAddress(c, o.Id, p.Gitrepo)
	}
	external.AddVersions(c, o, configuration)
	configuration.RolledBack = o.GetProcessor().RolledBack && !pending && FeatureLevel(c) >= messages.LevelCanaryEvidence
	if pending && o.Status == Running {
		configuration.Message = "" // it is about code that no call waits for
	}
	values.Configure(c, configuration)
	if configuration.Status == Running && topics.Holds(c, o.Id) {
		configuration.Status = Starting
	}
	if o.Status == Failed || o.Status == Stopped {
		configuration.Status = o.Status // a processor that is not enabled is stopped, whatever was requested
	}
	return configuration
}
