package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// maxSockets limits the sockets that each check lists.
const maxSockets = 20

// Work describes the sockets, sinks and sources that need attention.
type Work struct {
	Health    *messages.HealthReport // nil if unknown
	Unhealthy []Finding              // sockets that are failing or have a backlog
	Warnings  []Finding
	Failures  []Finding

	Unreadable bool // the node is behind the others, so further requests would fail
}

// examineWork checks the sockets, sinks and sources. It omits what the user may not read.
func examineWork(ctx context.Context, net *client.Client) (w Work) {
	w.Health, _ = net.Health(ctx, &messages.GetHealthRequest{Rows: maxSockets})
	for _, h := range w.Health.GetSockets() {
		if h.State == messages.HealthBacklog && slices.ContainsFunc(w.Health.Warnings, func(warning *messages.SocketWarning) bool {
			return warning.Socket == h.Socket && warning.Kind == messages.WarningSubscription
		}) {
			continue // the warning also names the topic
		}
		if state, ok := map[string]string{messages.HealthFailing: "failed", messages.HealthBacklog: "queued"}[h.State]; ok {
			w.Unhealthy = append(w.Unhealthy, Finding{"socket " + h.Socket, Warn, h.Reason, "flowcli ls calls --socket " + h.Socket + " --state " + state})
		}
	}
	for _, q := range w.Health.GetUnserved() {
		if f := examineUnserved(q); f.State == Fail {
			w.Failures = append(w.Failures, f)
		} else {
			w.Warnings = append(w.Warnings, f)
		}
	}
	for _, warning := range w.Health.GetWarnings() {
		if warning.Kind != messages.WarningStalled { // examineStalled also has the reason
			w.Warnings = append(w.Warnings, Finding{"socket " + warning.Socket, Warn, warning.Reason, fixOf(warning)})
		}
	}
	if n := int(w.Health.GetTotalWarnings()) - len(w.Health.GetWarnings()); n > 0 {
		w.Warnings = append(w.Warnings, Finding{"other sockets", Warn, fmt.Sprintf("warnings that are not listed: %d", n), ""})
	}
	w.Warnings = append(w.Warnings, examineStalled(ctx, net)...)
	w.Warnings = append(w.Warnings, examineStallNotices(ctx, net)...)
	w.Warnings = append(w.Warnings, examineIndexes(ctx, net)...)
	w.Warnings = append(w.Warnings, examineCodeChanges(ctx, net)...)
	report, _ := net.Demand(ctx)
	w.Warnings = append(w.Warnings, examineDemand(report)...)
	for _, kind := range []messages.Kind{messages.Kind_KIND_SINK, messages.Kind_KIND_SOURCE} {
		for o, err := range net.All(ctx, kind, "") {
			if err != nil {
				break
			}
			if what, problem := kind.Word()+" "+o.Name, transferProblem(o); problem != "" {
				w.Warnings = append(w.Warnings, Finding{what, Warn, problem, "flowcli explain " + what})
			}
		}
	}
	return w
}

// examineUnserved reports calls that have no node. A clean stop is only a warning, because an
// autoscaler may be about to start a node.
func examineUnserved(q *messages.UnservedQueue) Finding {
	f := Finding{"processor " + q.Processor, Warn, "", "start a node for it, or see flowcli explain processor " + q.Processor}
	f.Details = fmt.Sprintf("no node for %dm, with %s queued", q.Wait/time.Minute.Microseconds(), view.Counted(q.Queued, "call"))
	if q.Queue != "" {
		f.Details = "queue " + q.Queue + " has had " + f.Details
	}
	if q.LostNode != "" {
		f.State, f.Details = Fail, f.Details+"; its last node, "+q.LostNode+", was lost"
	}
	return f
}

// examineDemand reports the processors whose calls are held up by a limit that users can raise or avoid.
func examineDemand(report *messages.DemandReport) (findings []Finding) {
	for _, d := range report.GetProcessors() {
		warn := func(problem, fix string) {
			findings = append(findings, Finding{"processor " + d.Processor, Warn, problem, fix})
		}
		queued := view.Counted(d.Runnable, "call") + " queued"
		switch {
		case d.Limit == messages.LimitNodeConcurrency:
			warn(queued+", because its nodes run as many calls as the setting concurrency allows", cmp.Or(d.Advice, "add a node"))
		case d.Limit == messages.LimitConcurrency && d.Shared > 0:
			warn(queued+", because -w limits the calls of all nodes together", "flowcli update processor "+d.Processor+" -w auto")
		case d.Advice != "":
			warn(queued+", but the running calls mostly wait", d.Advice)
		}
		if d.SlotsExhausted {
			warn("has reached the limit of 32,768 slots, so further nodes cannot run its calls", "use the setting concurrency instead of a small --call-cpus, or run fewer nodes")
		}
	}
	return findings
}

func fixOf(w *messages.SocketWarning) string {
	switch w.Kind {
	case messages.WarningPaused:
		return "flowcli socket resume " + w.Socket
	case messages.WarningSubscription:
		return "flowcli ls calls --unfinished -s " + w.Socket
	case messages.WarningExpected:
		return "deploy its code; if the name is wrong, run: flowcli delete socket " + w.Socket + " --force"
	case messages.WarningNoMethod:
		return "deploy the method again, or run: flowcli call resolve --fail -s " + w.Socket + " --yes"
	case messages.WarningNoVersion:
		return "start a node of that version, or run: flowcli call cancel " + w.Call + " --force"
	case messages.WarningSnoozing:
		return "give the function a deadline, or run: flowcli call cancel " + w.Call
	case "gate":
		return "run flowcli rerun " + w.Call + ", or see flowcli ls gates " + w.Socket + "; to join by run instead, run: flowcli update socket " + w.Socket + " --correlate tracking"
	case "rejecting":
		return "correct this before the sender stops retrying" // the reason has the command, which depends on the cause
	case messages.WarningNodeLoss:
		return "if it is the cause, run: flowcli call cancel " + w.Call
	}
	return "fix the cause, then run: flowcli rerun -s " + w.Socket + " --state queued"
}

// transferProblem returns why a sink or a source does not work, or "".
func transferProblem(o *messages.Object) string {
	switch report := o.GetSource().GetReport(); {
	case o.GetSink().GetFailing() != 0:
		return "failing: " + o.GetSink().Error
	case report.GetState() == "failing", report.GetState() == "paused" && !o.GetSource().Paused:
		return report.State + ": " + report.Reason
	}
	return ""
}
