package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

const (
	anotherNode    = "start another node"
	maxWeight      = 100  // maximum processor weight
	maxConcurrency = 4096 // maximum processor concurrency
)

// diagnose determines the reason for the processor's status, and the fixes.
func (s *diagnosis) diagnose() {
	o, name := s.processor, s.processor.Name
	s.reason = view.OneLine(o.Message)
	suggest := func(fixes ...string) { s.fixes = fixes }
	switch o.Status {
	case "running":
		s.diagnoseRunning()
	case "stopped":
		if !o.Enabled {
			suggest("flowcli update processor " + name + " --enabled true")
			return
		}
		s.reason = s.say("calls stay queued until the processor is started", "its calls wait until it is started")
		suggest("flowcli proc start " + name)
	case "paused":
		if o.RequestedStatus != "paused" {
			suggest("flowcli network resume")
			return
		}
		s.reason = s.say("calls stay queued until the processor is resumed", "its calls wait until it is resumed")
		suggest("flowcli proc resume " + name)
	case "failed":
		s.diagnoseFailed()
	case "starting":
		s.diagnoseStarting()
	}
}

// diagnoseFailed adds the fixes that the failure message does not include.
func (s *diagnosis) diagnoseFailed() {
	o, p := s.processor, s.processor.GetProcessor()
	fix := cli.OverrideHint(o)
	switch {
	case fix != "":
		s.fixes = []string{fix}
	case s.cause == "apart":
		s.reason = s.say("no node can isolate its functions from the node's files and keys", "no node can keep its functions from the node's files and keys")
		s.fixes = []string{s.say("start a node as root or with --isolation none", "start a node as root, or one with --isolation none"), "if you trust the code: flowcli update processor " + o.Name + s.say(" --isolated no", " --apart no")}
	case p.Commit != "" || p.Gittag != "": // a restart would run the same commit
		s.fixes = []string{s.afterFixing() + "flowcli update processor " + o.Name + " --commit COMMIT"}
	default:
		s.fixes = []string{s.afterFixing() + "flowcli proc restart " + o.Name}
	}
}

// afterFixing returns the start of the advice for code that does not build or start.
func (s *diagnosis) afterFixing() string {
	if s.processor.GetProcessor().GetUseContainer() { // the cause can also be in the image or the engine
		return "correct the cause, then run: "
	}
	return s.say("fix the code, then run: ", "mend its code, then: ")
}

func (s *diagnosis) diagnoseStarting() {
	o, pin := s.processor, s.processor.GetProcessor().GetHostname()
	switch {
	case s.cause == "no_cpu":
		s.reason = s.say("no free CPU: ", "no CPU is free for it: ") + objects.NoCPUText(s.say, pin)
		s.fixes = []string{anotherNode}
		if pin != "" {
			s.fixes = []string{"flowcli proc move " + o.Name + " --to any"}
		}
	case pin != "" && s.cause == "node_drained":
		s.fixes = []string{"flowcli node undrain " + pin, "flowcli proc move " + o.Name + " --to any"}
	case pin != "" && len(s.placed) == 0:
		s.fixes = []string{"flowcli proc move " + o.Name + " --to any"}
	case s.cause == "scheduler":
		s.fixes = []string{"flowcli update node NODE --scheduler " + cmp.Or(o.GetProcessor().GetScheduler(), "default")}
	case s.cause == "resources":
		s.fixes = []string{"start a node with --resource " + flagvalue.WholeUnits(o.GetProcessor().GetResources()), "flowcli update processor " + o.Name + " --resource NAME=AMOUNT"}
	case s.now.LacksResource != "":
		s.reason = "other workers are using all units of " + s.now.LacksResource + ", so its first worker cannot start yet"
		s.fixes = []string{"flowcli ls slots", anotherNode}
	case s.cause == "memory":
		s.fixes = []string{"flowcli update processor " + o.Name + " --memory SIZE", "start a node with more memory"}
	case s.cause == "node_drained", s.cause == "node_down":
		s.fixes = []string{"flowcli ls nodes"}
	}
	for _, d := range s.placed { // show the build's progress
		if last := view.OneLine(d.Message); d.Status == "building" && last != "" {
			s.reason = "building environment on " + d.GetDeployment().Hostname + ": " + last
		}
	}
}

func (s *diagnosis) diagnoseRunning() {
	s.update = strings.TrimPrefix(s.reason, "update ") // a running processor's message is always about an update
	switch {
	case s.now.Waiting > 0 && s.why != nil:
		s.diagnoseWaiting()
		if advice := s.demand.GetAdvice(); advice != "" && view.IsTurn(s.why.Cause) {
			s.reason, s.fixes = s.reason+", but the running calls mostly wait", slices.Insert(s.fixes, 0, advice)
		}
		s.reason = s.say("calls are queued: ", "calls wait: ") + s.reason
	case s.now.Waiting > 0:
		s.reason = s.say("calls are queued for an unknown reason", "calls wait, and what for is not known")
	case s.now.Running > 0:
		s.reason = view.Counted(int64(s.now.Running), "call") + s.say(", none queued", ", and none waits")
	case s.at.HasCalls:
		s.reason = s.say("no queued calls", "no call waits")
	default:
		s.reason = s.say("the number of queued calls is unknown", "which calls wait is not known")
	}
}

// diagnoseWaiting describes the processor's backlog, based on why its oldest call is waiting.
func (s *diagnosis) diagnoseWaiting() {
	name, p, why := s.processor.Name, s.processor.GetProcessor(), s.why
	s.reason = view.OneLine(why.Text)
	suggest := func(fixes ...string) { s.fixes = fixes }
	more := fmt.Sprintf("flowcli update processor %s -w %s", name, (&messages.Processor{Auto: p.Auto, Concurrency: min(2*p.Concurrency, maxConcurrency)}).ConcurrencyText())
	switch {
	case why.Quota != "":
		suggest("flowcli ls demand", "flowcli update quota "+why.Quota)
	case why.Cause == "no_slot":
		s.reason = fmt.Sprintf(s.say("all running calls are waiting for other calls, and concurrency (-w) is limited to %d", "all that it runs waits for other calls, and -w lets no more than %d run"), p.Concurrency)
		suggest(more)
	case s.now.WaitsForResource(why.Cause):
		if why.Cause != "no_resource" { // otherwise the call's explanation names the holders
			s.reason = "other workers are using all units of " + s.now.LacksResource
		}
		suggest("start a node with --resource " + flagvalue.WholeUnits(p.Resources))
	case view.IsTurn(why.Cause) && s.now.LacksMemory:
		s.reason = s.say("other workers are using the memory that --memory requests", "other workers have the memory that its --memory asks for")
		suggest("flowcli update processor "+name+" --memory SIZE", anotherNode)
	case view.IsTurn(why.Cause) && s.demand.GetLimit() == messages.LimitNodeConcurrency:
		s.reason = fmt.Sprintf("the setting concurrency limits each node to %d calls", p.NodeConcurrency)
		suggest(anotherNode)
	case view.IsTurn(why.Cause) && s.demand.GetLimit() == messages.LimitConcurrency && p.SharesProcesses():
		s.reason = fmt.Sprintf("-w %s limits the processor to %s, although the setting concurrency allows %d on each node",
			p.ConcurrencyText(), view.Counted(int64(p.Concurrency), "call"), p.NodeConcurrency)
		suggest("flowcli update processor " + name + " -w auto")
	case view.IsTurn(why.Cause) && s.now.Running >= int(p.Concurrency) && p.LimitsCalls():
		s.reason = fmt.Sprintf(s.say("concurrency (-w) is limited to %d", "-w lets no more than %d run at the same time"), p.Concurrency)
		if suggest(more); s.usage.free < objects.MaxCPUs(p)/int(max(p.RequestedSlots(), 1)) {
			s.reason += s.say(", and no CPU is free to raise it", ", and no CPU is free for more")
			suggest(anotherNode)
		} else if !p.Auto {
			suggest(more, "flowcli update processor "+name+" -w auto")
		}
	case view.IsTurn(why.Cause):
		s.diagnoseCPUs()
	case why.Cause == "retry":
		s.reason = s.say("the oldest call failed and will be retried ", "the oldest failed, and is tried again ") + strings.TrimPrefix(why.Text, "retry ")
		suggest(s.say("flowcli call show ", "flowcli ls call ") + why.Id)
	case why.Cause == "rate_limited" && p.Ratelimit != "":
		suggest("flowcli update processor " + name + " --ratelimit 0")
	case why.Cause == "rate_limited":
		suggest("flowcli update socket " + why.Socket + " --ratelimit 0")
	case why.SharedLimit != "":
		suggest("flowcli ls limits " + name + " " + why.SharedLimit)
	case why.Cause == "blocked" && s.target != "":
		suggest("flowcli explain processor " + s.target)
	case why.Cause == "ordered" && why.Behind != "":
		s.reason = s.say("socket ", "its socket ") + why.Socket + s.say(" runs one call at a time", " runs one call after the other")
		suggest("flowcli explain call " + why.Behind)
	case why.Cause == "no_leader":
		suggest("flowcli network")
	}
}

// diagnoseCPUs handles calls that are waiting for a CPU.
func (s *diagnosis) diagnoseCPUs() {
	name, p := s.processor.Name, s.processor.GetProcessor()
	s.reason = view.OneLine(view.CauseSummary(s.why))
	if s.why.Cause == "turn" {
		s.reason = "all CPUs are busy"
	}
	weight := int32(10)
	if p.Weight != nil {
		weight = *p.Weight
	}
	if s.usage.others > 0 && weight < maxWeight {
		s.fixes = append(s.fixes, fmt.Sprintf("flowcli update processor %s --weight %d", name, min(max(2*weight, 10), maxWeight)))
	}
	s.fixes = append(s.fixes, anotherNode)
}
