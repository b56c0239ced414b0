package model

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/capacity"
	"github.com/elasticcode/flow/internal/state/model/external"
	"github.com/elasticcode/flow/internal/state/model/fleet"
	"github.com/elasticcode/flow/internal/state/model/placement"
	"github.com/elasticcode/flow/internal/state/model/pools"
	"github.com/elasticcode/flow/internal/state/model/rollouts"
	"github.com/elasticcode/flow/internal/state/model/scheduling"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// Lends says whether nodes lend the CPUs of idle slots.
func Lends(view kv.View) bool { return FeatureLevel(view) >= messages.LevelLent }

func deploymentID(processor, node string) string { return store.Derive(processor, "deployment", node) }

func deploymentName(processor, node string) string { return processor + "@" + node }

// Place places all slots anew, after a change of nodes, processors or the
// strategy, and settles what follows for the processors.
func (c *change) Place() {
	if c.together != nil {
		c.together.Place = true
		return
	}
	c.placeSlots(c.Settle)
}

// PlaceNew is place after the only change was a new processor, which affects the others only through
// their deployments and targets.
func (c *change) placeNew() {
	if c.together != nil {
		c.together.PlaceNew = true
		return
	}
	c.placeSlots(c.settleIfChanged)
}

func (c *change) settleIfChanged(o *messages.Object) {
	if !c.isSettled(o) {
		c.Settle(o)
	}
}

// isSettled reports whether a processor is simply running, and the command has changed neither it nor
// its deployments. It is false below LevelConcurrency, because older nodes settle all processors.
func (c *change) isSettled(o *messages.Object) bool {
	p := o.GetProcessor()
	return FeatureLevel(c) >= messages.LevelConcurrency && o.Status == Running && o.Message == "" && p.Serving == nil && !p.RunsExternally() &&
		o.Version != c.index && !c.redeployed[o.Id] && c.isStored(o)
}

// placeSlots updates the deployments, and then calls settle for each processor.
func (c *change) placeSlots(settle func(*messages.Object)) {
	processors := store.ProcessorsByAge(c)
	var hosts []placement.Host
	paused, fit := IsPaused(c), pools.NewFitter(c)
	c.Nodes = store.AllByID(c, messages.Kind_KIND_NODE)
	store.SortBy(c.Nodes, store.ByName)
	defer func() { c.Nodes = nil }()
	for _, node := range c.Nodes {
		if pools.TakesWork(node) {
			hosts = append(hosts, fit.Host(node))
		}
	}
	var wants []placement.Want
	takeoverWaits := false
	for _, o := range processors {
		takeoverWaits = external.ChooseVersion(c, o) || takeoverWaits
		wants = append(wants, fit.Want(o))
	}
	scheduling.AvoidUnbuilt(c, processors, wants)
	scheduling.SetRebalanceDue(c, scheduling.IsLarge(c) && scheduling.Stabilize(c, processors, wants) || takeoverWaits)
	scheduling.ChooseStandby(c, hosts, wants)
	if paused {
		hosts = nil
	}
	current := store.AllByID(c, messages.Kind_KIND_DEPLOYMENT)
	var shares []placement.Share
	for _, o := range current {
		d := o.GetDeployment()
		shares = append(shares, placement.Share{Processor: d.Processor, Node: d.Node, Slots: int(d.Cpus)})
	}
	place := placement.Slots
	if Lends(c) {
		place = placement.Shared
	}
	c.deploy(current, place(pools.DefaultSchedulerObject(c).GetScheduler().GetStrategy(), hosts, wants, shares))
	capacity.KeepReserved(c, processors, current)
	for _, o := range processors {
		settle(o)
	}
}

// deploy makes the deployments be the shares.
func (c *change) deploy(current []*messages.Object, shares []placement.Share) {
	type pair struct{ processor, node string }
	existing := make(map[pair]*messages.Object, len(shares))
	for _, share := range shares {
		existing[pair{share.Processor, share.Node}] = nil
	}
	for _, o := range current {
		at := pair{o.GetDeployment().Processor, o.GetDeployment().Node}
		if _, stays := existing[at]; stays {
			existing[at] = o
		} else {
			c.Remove(o)
		}
	}
	for _, share := range shares {
		o := existing[pair{share.Processor, share.Node}]
		if o == nil {
			o = c.newDeployment(deploymentID(share.Processor, share.Node), share)
		}
		if d := o.GetDeployment(); d.Cpus != int32(share.Slots) {
			d.Cpus, d.Epoch = int32(share.Slots), c.index
			d.Running = min(d.Running, d.Cpus)
			c.Save(o)
		}
	}
}

func (c *change) newDeployment(id string, share placement.Share) *messages.Object {
	processor := store.Load(c, messages.Kind_KIND_PROCESSOR, share.Processor)
	node := store.Load(c, messages.Kind_KIND_NODE, share.Node)
	o := store.Made(processor, messages.Kind_KIND_DEPLOYMENT, id, deploymentName(processor.Name, node.Name))
	o.Status, o.RequestedStatus = Starting, Running
	o.Spec = &messages.Object_Deployment{Deployment: &messages.Deployment{Processor: processor.Id, Node: node.Id, Hostname: node.Name}}
	return o
}

// restartDeployment forgets what was reported of a deployment.
func (c *change) restartDeployment(o *messages.Object) {
	o.Status, o.Message = Starting, ""
	o.GetDeployment().Running, o.GetDeployment().Epoch = 0, c.index
	c.Save(o)
}

// Settle derives a processor's status and shortfall from its deployments, and
// tells its partition what is new.
func (c *change) Settle(o *messages.Object) {
	if o.Status == Deleting {
		return
	}
	if !o.GetProcessor().RunsExternally() {
		c.rollOver(o)
		c.checkUntried(o)
		rollouts.RejectFailedCanary(c, o)
	}
	o.GetProcessor().Shortfall = int32(store.WantedSlots(o) - fleet.SlotsPlaced(c, o))
	o.Status, o.Message = c.processorStatus(o, fleet.SampleDeployments(c, o))
	c.Save(o)
	c.ConfigureProcessor(o)
}

// processorStatus says what a processor does, and what it waits for.
func (c *change) processorStatus(o *messages.Object, deployments []*messages.Object) (status, message string) {
	switch {
	case !o.Enabled:
		return Stopped, storedtext.ProcessorDisabled.At(FeatureLevel(c))
	case o.RequestedStatus == Stopped, o.RequestedStatus == Paused:
		return o.RequestedStatus, ""
	case o.GetProcessor().GivenUp:
		return Failed, o.Message
	case len(deployments) == 0 && IsPaused(c):
		return Paused, "the network is paused"
	case len(deployments) == 0:
		if why := pools.IsolationProblem(c, o); why != "" {
			return Failed, why
		}
		return Starting, c.whyNoSlots(o)
	}
	in := func(status string) int {
		return slices.IndexFunc(deployments, func(d *messages.Object) bool { return d.Status == status })
	}
	if in(Running) >= 0 {
		if status, message := c.untriedStatus(o); status != "" {
			return status, message
		}
		if topics.Holds(c, o.Id) {
			return Starting, "binding its subscriptions"
		}
		return Running, c.whyNotYet(o, deployments)
	}
	if i := in(Building); i >= 0 {
		return Starting, "building environment on " + deployments[i].GetDeployment().Hostname
	}
	if i := in(Starting); i >= 0 {
		return Starting, "starting workers on " + deployments[i].GetDeployment().Hostname
	}
	return Failed, deployments[0].Message
}

func (c *change) whyNoSlots(o *messages.Object) string {
	if why := WhyNoNode(c, o); why != "" {
		return why
	}
	pin := o.GetProcessor().Hostname
	if pin == "" {
		return "no free CPU"
	}
	node := store.Named(c, messages.Kind_KIND_NODE, pin)
	switch {
	case node == nil:
		return storedtext.PinnedNodeMissing.At(FeatureLevel(c), pin)
	case node.Status != Up:
		return storedtext.PinnedNodeDown.At(FeatureLevel(c), pin)
	case !node.Enabled:
		return storedtext.PinnedNodeDisabled.At(FeatureLevel(c), pin)
	}
	return storedtext.PinnedNodeBusy.At(FeatureLevel(c), pin)
}
