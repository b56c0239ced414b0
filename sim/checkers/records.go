package checkers

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
	"github.com/elasticcode/flow/sim/audit"
)

const (
	promiseRecords = "records match the outputs of plugs and gates"
	promiseRetries = "a call's attempts match its retry limit"

	promiseWorkflows = "a workflow's result matches the results of its steps"
)

// unpack gives the commands that a delivery holds.
func unpack(d *messages.Deliver) (all []proto.Message) {
	for _, parcel := range outbox.Unpack(d) {
		if m, err := parcel.Command.Decode(); err == nil {
			all = append(all, m)
		}
	}
	return all
}

func sortedSlots(slots map[slotName]*ledgerSlot) []slotName {
	return slices.SortedFunc(maps.Keys(slots), func(a, b slotName) int {
		return slices.Compare([]string{a.session, a.slot}, []string{b.session, b.slot})
	})
}

// checkRecords holds the records of all partitions, as their logs give them,
// against what plugs, gates and retries promise.
func checkRecords(all []*replayed, h History) (broken []Violation) {
	plan, retries := planOf(all)
	policies := sentPolicies(h)
	r := audit.Records{HasPlaceholders: startedAt(all, messages.Level080)}
	var workflows []*messages.Call
	at := int64(0)
	for _, p := range all {
		at = max(at, lastAt(p.done))
		if p.group == messages.Meta {
			continue
		}
		broken = append(broken, checkMetrics(p)...)
		r.Arrivals = append(r.Arrivals, gate.All(p.state)...)
		for _, c := range recordsOf(p.state) {
			if c.Socket == messages.WorkflowSocket {
				workflows = append(workflows, c)
			}
			if plan[c.Socket] == nil {
				continue // of a queue: what was published
			}
			r.Calls = append(r.Calls, c)
			if why := cmp.Or(lostPolicy(c, policies), overtried(c, retries[c.Socket])); why != "" {
				broken = append(broken, Violation{promiseRetries, at, why})
			}
		}
	}
	asked := sent(h)
	own := slices.DeleteFunc(roots(r, h), func(id messages.CallID) bool {
		return slices.ContainsFunc(asked, func(w audit.Workflow) bool { return w.ID == id })
	})
	stateful, caused := checkStateful(all, plan, h)
	repaired, ordered := checkOrders(r.Calls, h, at)
	broken = slices.Concat(broken, stateful, repaired, checkApps(all, r.Calls, h, at))
	for _, text := range audit.Check(plan, slices.Concat(own, caused, ordered), r) {
		broken = append(broken, Violation{promiseRecords, at, text})
	}
	for _, text := range audit.Workflows(asked, append(workflows, r.Calls...)) {
		broken = append(broken, Violation{promiseWorkflows, at, text})
	}
	return broken
}

// startedAt reports whether each partition had a feature level before it got its first socket.
func startedAt(all []*replayed, level uint32) bool {
	return !slices.ContainsFunc(all, func(p *replayed) bool {
		for _, d := range p.done {
			commands := []proto.Message{d.command}
			if packed, ok := d.command.(*messages.Deliver); ok {
				commands = unpack(packed)
			}
			for _, m := range commands {
				if raise, ok := m.(*messages.SetFeatureLevel); ok && raise.Level >= level {
					return false
				} else if _, ok := m.(*messages.ConfigureSocket); ok {
					return true
				}
			}
		}
		return false
	})
}

// sent are the workflows that clients were told of.
func sent(h History) (all []audit.Workflow) {
	trees := map[string]*tree.Part{}
	for _, e := range h {
		word, rest, _ := strings.Cut(e.Line, " ")
		key, text, _ := strings.Cut(rest, " ")
		switch {
		case word == "planned":
			if root, err := tree.Read([]byte(text)); err == nil {
				trees[key] = root
			}
		case word == "accepted" && trees[key] != nil:
			if id, err := messages.ParseCallID(text); err == nil {
				all = append(all, audit.Workflow{ID: id, Tree: trees[key], Input: json.RawMessage(strconv.Quote(key))})
			}
		}
	}
	return all
}

// overtried says that a call was tried more often than it may be.
func overtried(c *messages.Call, retries int64) string {
	if own := c.GetPolicy(); own != nil && own.Retries != nil {
		retries = int64(*own.Retries)
	}
	if int64(c.Tries) <= retries+1 && c.Crashes <= messages.MaxCrashes && c.Lost <= messages.MaxLost && c.Attempt >= c.Tries+c.Crashes+c.Lost {
		return ""
	}
	return fmt.Sprintf("call %s of %s was tried %d times (it is retried %d times), lost %d workers and %d sessions, in %d attempts",
		messages.CallIDFrom(c.Id), c.Name, c.Tries, retries, c.Crashes, c.Lost, c.Attempt)
}

// roots are the calls that no other call led to: those that clients were told of,
// those of which they did not hear whether they were accepted, what was published,
// and the ticks of schedules.
func roots(r audit.Records, h History) (ids []messages.CallID) {
	known := map[string]bool{}
	for _, e := range h {
		if f := strings.Fields(e.Line); len(f) == 3 && f[0] == "accepted" {
			if id, err := messages.ParseCallID(f[2]); err == nil && !known[f[2]] {
				known[f[2]] = true
				ids = append(ids, id)
			}
		}
	}
	there := map[messages.CallID]bool{}
	for _, c := range r.Calls {
		there[messages.CallIDFrom(c.Id)] = true
	}
	for _, c := range r.Calls {
		id := messages.CallIDFrom(c.Id)
		if !there[messages.CallIDFrom(c.Parent)] && len(c.Arrivals) == 0 && len(c.RelayOf) == 0 && !known[id.String()] {
			ids = append(ids, id)
		}
	}
	return ids
}

// planOf reads sockets, plugs and retries from what the partitions were told.
func planOf(all []*replayed) (audit.Plan, map[string]int64) {
	plan, sockets, retries := audit.Plan{}, map[string]*messages.ConfigureSocket{}, map[string]int64{}
	processors := map[string]*messages.ConfigureProcessor{}
	for _, p := range all {
		for _, d := range p.done {
			commands := []proto.Message{d.command}
			if packed, ok := d.command.(*messages.Deliver); ok {
				commands = unpack(packed)
			}
			for _, m := range commands {
				switch m := m.(type) {
				case *messages.ConfigureSocket:
					if m.Socket == messages.WorkflowSocket {
						continue // only sets the sinks and retention of workflows, which audit.Workflows checks
					}
					if isAwayFromHome(m, p.group) {
						continue
					}
					sockets[m.Socket] = m
					plan[m.Socket] = &audit.Socket{ID: m.Socket, Name: m.Name, Partition: p.group, Spread: spread(m), Method: m.Kind.Method(), Keyed: m.Route.GetKey() != nil, Inputs: inputs(m), ByRun: byRun(m)}
				case *messages.ConfigureProcessor:
					processors[m.Processor] = m
				}
			}
		}
	}
	for id, m := range sockets {
		retries[id] = int64(processors[m.Processor].GetRetries())
		if m.Retries != nil {
			retries[id] = int64(*m.Retries)
		}
		if m.Kind.Durable() { // its steps have no plugs, and ignore its retries
			steps := messages.StepSocket(id)
			plan[steps], retries[steps] = &audit.Socket{ID: steps, Name: m.Name, Partition: plan[id].Partition, Spread: plan[id].Spread}, int64(processors[m.Processor].GetRetries())
		}
		for _, p := range m.Plugs {
			plan[id].Plugs = append(plan[id].Plugs, audit.Plug{ID: p.Plug, Name: p.Name, Type: p.Type, Target: p.Target, Argument: p.Argument})
		}
	}
	return plan, retries
}

// spread returns the partitions besides home that have ever owned a socket's calls.
func spread(m *messages.ConfigureSocket) (partitions []messages.GroupID) {
	if len(m.Route.GetWidths()) == 0 {
		return nil
	}
	for _, p := range m.Route.Partitions[1:slices.Max(m.Route.Widths)] {
		partitions = append(partitions, messages.GroupID(p))
	}
	return partitions
}

// inputs are the arguments that the gate of a socket waits for, of functions
// whose arguments have no defaults.
func inputs(m *messages.ConfigureSocket) (names []string) {
	if !slices.ContainsFunc(m.Incoming, func(p *messages.PlugFrom) bool { return p.Argument != "" }) {
		return nil
	}
	for _, p := range m.Parameters {
		names = append(names, p.Name)
	}
	return names
}

// byRun says which of these arguments are joined by run.
func byRun(m *messages.ConfigureSocket) (is []bool) {
	for _, name := range inputs(m) {
		is = append(is, m.Correlate != "" || slices.ContainsFunc(m.Incoming, func(p *messages.PlugFrom) bool { return p.Argument == name && p.Run != 0 }))
	}
	return is
}

// recordsOf reads all calls of a partition, with arguments and results.
func recordsOf(view kv.View) (all []*messages.Call) {
	q := &messages.ListCallsRequest{Ascend: true, Rows: messages.MaxPageRows}
	for cursor := []byte(nil); ; {
		page := partition.ListCalls(view, q, cursor, 0, 0)
		for _, c := range page.Calls {
			if call, ok := partition.GetCall(view, messages.CallIDFrom(c.Id), true, 0); ok {
				all = append(all, call)
			}
		}
		if cursor = page.Next; cursor == nil {
			return all
		}
	}
}
