package agent

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/actors/agent/slots"
	"github.com/elasticcode/flow/actors/agent/workerpool"
	"github.com/elasticcode/flow/messages"
)

const (
	reportDelay = 50 * time.Millisecond // in which changes are gathered
	reportPause = time.Second           // after a report that was refused
	// failedStarts is how many times in a row a worker may fail to start until
	// its deployment is called failed. It is tried on.
	failedStarts = 2
	// processesEvery is how often a worker node sends a report in which only its worker processes
	// have changed. Each report is an entry in the model's log, and worker nodes are many.
	processesEvery = 5 * time.Second
)

// reporter sends what the agent says of its node, when that has changed.
type reporter struct {
	last    *messages.Report // that was sent
	planned bool
	sending bool
	again   bool
	holding bool // a change of worker processes alone waits for processesDue
}

type (
	sendReport   struct{}
	processesDue struct{}
	reported     struct{ refusal *messages.ErrorInfo }
)

// report plans a report.
func (a *agent) report(c actor.Context) {
	if !a.reports.planned {
		a.reports.planned = true
		a.system.TellAfter(reportDelay, c.Self(), &sendReport{})
	}
}

func (a *agent) sendReport(c actor.Context) {
	r := &a.reports
	r.planned = false
	if r.sending {
		r.again = true
		return
	}
	now := a.latest.Load()
	if now == nil || a.stopping {
		return
	}
	m := a.describe(now)
	if r.last != nil && proto.Equal(r.last, m) {
		return
	}
	if r.last != nil && a.system.Node.IsWorker() && m.VersionManifest == nil && slices.EqualFunc(r.last.Deployments, m.Deployments, sameDeployment) {
		if r.holding {
			return
		}
		r.holding = true
		a.system.TellAfter(processesEvery, c.Self(), &processesDue{})
	}
	r.last, r.sending = m, true
	ctx, self := a.ctx, c.Self()
	a.pool.Do(func() {
		if reply, err := actors.Settle(ctx, a.config.Proposer, messages.Meta, m); err == nil {
			a.system.Tell(self, &reported{reply.GetError()})
		}
	})
}

func sameDeployment(a, b *messages.DeploymentReport) bool { return proto.Equal(a, b) }

func (a *agent) reported(c actor.Context, m *reported) {
	r := &a.reports
	r.sending = false
	if m.refusal != nil {
		a.system.Log.Warn("status report was rejected", "error", m.refusal.Err())
		r.last, r.planned = nil, true
		a.system.TellAfter(reportPause, c.Self(), &sendReport{})
		return
	}
	if r.again {
		r.again = false
		a.report(c)
	}
}

// note takes note of what a slot says.
func (a *agent) note(c actor.Context, m *slots.Status) {
	if p := a.slots[a.names[m.Slot]]; p != nil {
		if m.Message == "" && !m.Ready {
			m.Message = p.status.Message // why the last worker ended still holds
		}
		if m.Failures > p.status.Failures {
			a.builds.Look(m.Job.Key)
		}
		p.status = *m
		a.report(c)
	}
}

// describe says how the deployments of this node are, and which workers it has.
func (a *agent) describe(now *Assignments) *messages.Report {
	m := &messages.Report{Node: string(a.system.Node), Boot: a.config.Boot, BuildProblems: a.buildProblems(now)}
	served := map[string]*Assignment{} // by the deployment that slots are named for
	keys := map[string][]slotKey{}     // likewise
	for key := range a.slots {
		keys[atHome(key.deployment)] = append(keys[atHome(key.deployment)], key)
	}
	for i := range now.Assignments {
		d := &now.Assignments[i]
		if !a.mine(d) {
			continue
		}
		m.Deployments = append(m.Deployments, a.describeDeployment(d, keys[d.Deployment.Id]))
		served[d.Deployment.Id] = d
	}
	for _, o := range now.Standby {
		served[spares(o.Id)] = &Assignment{Processor: o}
		if p, e := o.GetProcessor(), a.builds.Get(workerpool.KeyOf(o)); p.RunsExternally() && e != nil && e.Manifest.GetRevision() != p.ManifestRevision {
			m.VersionManifest = e.Manifest
		}
	}
	for key, p := range a.slots {
		if d := served[atHome(key.deployment)]; d != nil && p.status.Ready && p.status.PID != 0 {
			m.Workers = append(m.Workers, a.describeWorker(d.Processor, p.status.Stats.Slot, p.status.Stats.Name, SharedProcess{PID: p.status.PID, Dir: p.status.Dir, Commit: p.status.Job.Commit}))
		}
	}
	wide := a.wideProcesses()
	for _, d := range served {
		if of := wide[d.Processor.Id]; of != nil {
			delete(wide, d.Processor.Id)
			for n, p := range of.processes {
				m.Workers = append(m.Workers, a.describeWorker(d.Processor, n, slots.WideOf(d.Processor.Id), p))
			}
		}
	}
	slices.SortFunc(m.Workers, func(x, y *messages.Object) int { return cmp.Or(cmp.Compare(x.Name, y.Name), cmp.Compare(x.Id, y.Id)) })
	m.Workers = slices.CompactFunc(m.Workers, func(x, y *messages.Object) bool { return x.Id == y.Id }) // one that is being taken over
	return m
}

func (a *agent) describeDeployment(d *Assignment, keys []slotKey) *messages.DeploymentReport {
	p := d.Processor.GetProcessor()
	r := &messages.DeploymentReport{
		Processor: d.Processor.Id, Commit: p.ResolvedCommit, Epoch: d.Deployment.GetDeployment().GetEpoch(),
	}
	alive, failure, tight, wanted := 0, "", "", workerpool.KeyOf(d.Processor)
	// A slot that is ready without a worker counts only once the code is known to start.
	first := a.slots[slotKey{d.Deployment.Id, 0}]
	starts := p.Proven || first != nil && first.status.Ready && first.status.Job.Key == wanted
	for _, key := range keys {
		p := a.slots[key]
		alive++
		if p.status.Job == nil || p.status.Job.Key != wanted {
			continue // it still runs other code
		}
		// A slot that is finishing a call counts as its successor if its number is wanted again.
		// The other shards have copies of the same slots.
		serves := (!p.stopping || p.finishing && key.number < d.slots()) && !p.status.Job.IsAway()
		if p.status.Ready && serves && (starts || p.status.PID != 0) {
			r.Running++
			tight = max(tight, memoryHint(p.job, p.status.Stats)) // the same text in whatever order slots come
		}
		if p.status.Failures >= failedStarts {
			failure = p.status.Message
		}
	}
	if r.Running > 0 {
		r.Running += int32(a.unopened(d))
	}
	for _, name := range inEachShard(slots.WideOf(d.Processor.Id), p) {
		if p := a.slots[slotKey{name, 0}]; p != nil && p.status.Failures >= failedStarts && p.status.Job.Key == wanted {
			r.Running, failure = 0, p.status.Message
		}
	}
	e := a.builds.Get(wanted)
	switch {
	case d.slots() == 0 && alive == 0:
		r.Status = "stopped"
	case d.slots() == 0:
		r.Status, r.Message = "running", "stopping"
	case e != nil && e.Failed > 0:
		r.Status, r.Message, r.Unbuilt = "failed", e.Message, true
	case r.Running > 0:
		r.Status = "running"
		if e != nil {
			r.Message, r.Concurrency = strings.Join(e.Result.Notes, "\n"), int32(e.Result.Concurrency)
		}
		r.Message = strings.TrimSpace(r.Message + "\n" + tight)
	case e != nil && !e.Ready:
		r.Status, r.Message = "building", "building environment"
		if line := e.Progress.Load(); line != nil {
			r.Message = *line
		}
	case failure != "":
		r.Status, r.Message = "failed", failure
	default:
		r.Status = "starting"
	}
	a.describeNext(r, d.Next)
	if !p.RunsExternally() {
		a.describeApp(r, d)
	}
	return r
}

// memoryHint returns a hint if a worker uses most of its memory limit before its first call.
// Otherwise it returns "".
func memoryHint(j *slots.Job, l *workerpool.Stats) string {
	if l == nil || j.Limits.Memory == 0 || j.Limits.Allowed(l.Base) == j.Limits.Memory {
		return ""
	}
	return fmt.Sprintf("a worker uses %d MiB before its first call, but --memory allows only %d MiB; to raise the limit, run: flowcli update processor %s --memory %dMiB",
		l.Base>>20, j.Limits.Memory>>20, j.Name, 2*(l.Base>>20))
}

// describeApp adds the manifest of an app's requested code, or the classes of a module's, until the model
// has applied them.
func (a *agent) describeApp(r *messages.DeploymentReport, d *Assignment) {
	if e := a.builds.Get(workerpool.KeyOf(d.Processor)); e != nil {
		r.ManifestDigest = e.Manifest.GetDigest()
	}
	wanted := cmp.Or(d.Next, d.Processor)
	e := a.builds.Get(workerpool.KeyOf(wanted))
	if e == nil {
		return
	}
	if m := cmp.Or(e.Manifest, e.Classes); m.GetRevision() != wanted.GetProcessor().ManifestRevision {
		r.Manifest = m
	}
}

// describeNext says how far the code is that is to take the place of what serves.
func (a *agent) describeNext(r *messages.DeploymentReport, next *messages.Object) {
	if next == nil {
		return
	}
	r.NextCommit = next.GetProcessor().ResolvedCommit
	switch e := a.builds.Get(workerpool.KeyOf(next)); {
	case e == nil:
	case e.EngineDown:
		r.NextStatus, r.NextMessage = "building", e.Message
	case e.Failed > 0:
		r.NextStatus, r.NextMessage = "failed", e.Message
	case e.Ready:
		r.NextStatus = "ready"
	default:
		r.NextStatus = "building"
	}
}

// describeWorker says the same whichever slot has the worker: it may go to another with each call, and each
// change is an entry of the model's log. The model knows its deployment.
func (a *agent) describeWorker(processor *messages.Object, slot int, owner string, p SharedProcess) *messages.Object {
	name := fmt.Sprintf("%s@%s/%d", processor.Name, a.config.Name(), slot)
	identity := strings.Join([]string{string(a.system.Node), a.session, owner, fmt.Sprint(p.PID)}, "\x00")
	return &messages.Object{
		Id:   uuid.NewSHA1(uuid.NameSpaceOID, []byte(identity)).String(),
		Name: name, Kind: messages.Kind_KIND_WORKER, Owner: processor.Owner,
		Status: "running", RequestedStatus: "running", Enabled: true,
		Spec: &messages.Object_Worker{Worker: &messages.Worker{
			Node: string(a.system.Node), Processor: processor.Id, Hostname: a.config.Hostname,
			Process: int32(p.PID), Workerdir: p.Dir, Commit: p.Commit, Slot: int32(slot),
		}},
	}
}

// buildProblems returns the problems of the code that this node prepares.
func (a *agent) buildProblems(now *Assignments) []*messages.BuildProblem {
	processors := slices.Clone(now.Standby)
	for _, d := range now.Assignments {
		processors = append(processors, d.Processor)
	}
	return a.builds.Problems(processors, a.pinWarnings)
}
