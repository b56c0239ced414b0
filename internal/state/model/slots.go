package model

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/placement"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

func sortBy(found []*messages.Object, compare func(a, b *messages.Object) int) {
	slices.SortFunc(found, compare)
}

// wantedSlots is how many slots a processor asks for now. A paused one keeps
// its slots: the calls that run there go on. One that has never run has none, and
// one that cannot be built is of no use: they leave the CPUs to others.
func wantedSlots(o *messages.Object) int {
	if o.Status == Deleting || !o.Enabled || o.RequestedStatus == Stopped || o.GetProcessor().GivenUp {
		return 0
	}
	if o.RequestedStatus == Paused && !o.GetProcessor().Proven {
		return 0
	}
	return int(o.GetProcessor().RequestedSlots())
}

// Lends says whether nodes lend the CPUs of idle slots.
func Lends(view kv.View) bool { return FeatureLevel(view) >= messages.LevelLent }

func deploymentID(processor, node string) string { return derive(processor, "deployment", node) }

func deploymentName(processor, node string) string { return processor + "@" + node }

// place places all slots anew, after a change of nodes, processors or the
// strategy, and settles what follows for the processors.
func (c *change) place() {
	if c.together != nil {
		c.together.place = true
		return
	}
	c.placeSlots(c.settle)
}

// placeNew is place after the only change was a new processor, which affects the others only through
// their deployments and targets.
func (c *change) placeNew() {
	if c.together != nil {
		c.together.placeNew = true
		return
	}
	c.placeSlots(c.settleIfChanged)
}

func (c *change) settleIfChanged(o *messages.Object) {
	if !c.isSettled(o) {
		c.settle(o)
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
	processors := processorsByAge(c)
	var hosts []placement.Host
	paused, fit := IsPaused(c), newFitter(c)
	c.nodes = allByID(c, messages.Kind_KIND_NODE)
	sortBy(c.nodes, byName)
	defer func() { c.nodes = nil }()
	for _, node := range c.nodes {
		if takesWork(node) {
			hosts = append(hosts, fit.host(node))
		}
	}
	var wants []placement.Want
	takeoverWaits := false
	for _, o := range processors {
		takeoverWaits = c.chooseVersion(o) || takeoverWaits
		wants = append(wants, fit.want(o))
	}
	c.avoidUnbuilt(processors, wants)
	c.setRebalanceDue(isLarge(c) && c.stabilize(processors, wants) || takeoverWaits)
	c.chooseStandby(hosts, wants)
	if paused {
		hosts = nil
	}
	current := allByID(c, messages.Kind_KIND_DEPLOYMENT)
	var shares []placement.Share
	for _, o := range current {
		d := o.GetDeployment()
		shares = append(shares, placement.Share{Processor: d.Processor, Node: d.Node, Slots: int(d.Cpus)})
	}
	place := placement.Slots
	if Lends(c) {
		place = placement.Shared
	}
	c.deploy(current, place(scheduler(c).GetScheduler().GetStrategy(), hosts, wants, shares))
	c.keep(processors, current)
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
			c.remove(o)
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
			c.save(o)
		}
	}
}

func (c *change) newDeployment(id string, share placement.Share) *messages.Object {
	processor := load(c, messages.Kind_KIND_PROCESSOR, share.Processor)
	node := load(c, messages.Kind_KIND_NODE, share.Node)
	o := c.made(processor, messages.Kind_KIND_DEPLOYMENT, id, deploymentName(processor.Name, node.Name))
	o.Status, o.RequestedStatus = Starting, Running
	o.Spec = &messages.Object_Deployment{Deployment: &messages.Deployment{Processor: processor.Id, Node: node.Id, Hostname: node.Name}}
	return o
}

// restartDeployment forgets what was reported of a deployment.
func (c *change) restartDeployment(o *messages.Object) {
	o.Status, o.Message = Starting, ""
	o.GetDeployment().Running, o.GetDeployment().Epoch = 0, c.index
	c.save(o)
}

// settle derives a processor's status and shortfall from its deployments, and
// tells its partition what is new.
func (c *change) settle(o *messages.Object) {
	if o.Status == Deleting {
		return
	}
	if !o.GetProcessor().RunsExternally() {
		c.rollOver(o)
		c.rejectFailedCanary(o)
	}
	o.GetProcessor().Shortfall = int32(wantedSlots(o) - slotsPlaced(c, o))
	o.Status, o.Message = c.processorStatus(o, sampleDeployments(c, o))
	c.save(o)
	c.configureProcessor(o)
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
		if why := c.isolationProblem(o); why != "" {
			return Failed, why
		}
		return Starting, c.whyNoSlots(o)
	}
	in := func(status string) int {
		return slices.IndexFunc(deployments, func(d *messages.Object) bool { return d.Status == status })
	}
	if in(Running) >= 0 {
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
	node := named(c, messages.Kind_KIND_NODE, pin)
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
