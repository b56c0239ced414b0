package objects

import (
	"context"
	"errors"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// Startup is a processor on its way to running what somebody has just asked for.
type Startup struct {
	CLI       *cli.CLI
	Client    *client.Client
	Processor string
	Terse     bool // of the way there, only a lack of CPUs is told

	Commit      string // that the caller has deployed, if it is known
	UntilCanary bool   // a running canary also ends the wait
	OnlyNewCode bool   // a failure of the previous code does not end the wait
}

// errCanRun ends a watch whose purpose is reached.
var errCanRun = errors.New("the processor is ready")

// Wait tells on stderr how the processor comes to life, until it can run what
// was asked for.
func (p Startup) Wait(ctx context.Context) error {
	name := p.Processor
	told := ""
	see := func(r *messages.ObjectResponse) error {
		o := r.Object
		failed := o.Status == "failed" || updateFailed(r)
		canary := o.GetProcessor().GetCanaryRun().GetState() == messages.CanaryRunning
		if canary && p.UntilCanary {
			return errCanRun
		}
		if now := StatusText(o); now != told && !failed {
			told = now
			if !p.Terse {
				p.CLI.Notef("processor %s: %s", name, now)
			}
			if canary && o.Status == "running" {
				p.CLI.Notef("waiting for the verdict, which does not need this command; to see the counts, run: flowcli explain processor %s", name)
			}
			if r.Cause == view.NoCPU {
				NoteCPUShortage(ctx, p.CLI, o)
			}
		}
		switch {
		case failed:
			return cli.ProcessorFailed{Processor: withReason(r)}
		case p.Commit != "" && o.GetProcessor().GetRolledBack() && o.GetProcessor().ResolvedCommit != p.Commit:
			return cli.ProcessorFailed{Processor: o}
		case o.Status == "running" && o.GetProcessor().GetServing() == nil:
			if done, err := appOutcome(r); !done {
				return err
			}
			for _, warning := range o.GetProcessor().GetWarnings() {
				p.CLI.Notef("processor %s: warning: %s", name, warning)
			}
			WarnAboutCodeChanges(ctx, p.CLI, p.Client, name)
			p.tellMissing(r.Related)
			return errCanRun
		case o.Status == "stopped", o.Status == "paused":
			if o.RequestedStatus == o.Status {
				return messages.Errorf(messages.Conflict, "wait for processor", name, "the processor was %s by a user, so it will not become ready", o.Status).
					WithHint("flowcli proc start %s", name)
			}
		}
		return nil
	}
	err := p.watch(ctx, see)
	switch {
	case errors.Is(err, errCanRun):
		return nil
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, messages.Deadline): // the node may hear it pass first
		return messages.Errorf(messages.Deadline, "wait for processor", name, "the processor is not ready yet (status: %s)", told).
			WithHint("the processor is still starting in the background; to check on it, run: flowcli ls processor -n %s", name)
	case err == nil:
		return messages.Errorf(messages.Unavailable, "wait for processor", name, "the node stopped sending status updates; to see whether the processor is ready, run `flowcli ls processor`")
	}
	return err
}

// tellMissing names what the nodes' checkouts lack, once for all of them: the
// message of a deployment that runs.
func (p Startup) tellMissing(deployments []*messages.Object) {
	told := map[string]bool{}
	for _, o := range deployments {
		if o.GetDeployment() == nil || o.Status != "running" {
			continue
		}
		for line := range strings.Lines(o.Message) {
			if line = strings.TrimSpace(line); line != "" && !told[line] {
				told[line] = true
				p.CLI.Notef("processor %s: %s", p.Processor, line)
			}
		}
	}
}

// updateFailed says that new code was tried wherever it was to be, and does
// not start; what ran before runs on.
func updateFailed(r *messages.ObjectResponse) bool {
	failed := r.Object.GetProcessor().GetCanaryRun().GetState() == messages.CanaryRejected
	if failed {
		return true
	}
	for _, o := range r.Related {
		if d := o.GetDeployment(); d != nil {
			if d.NextStatus != "failed" {
				return false
			}
			failed = true
		}
	}
	return failed && r.Object.GetProcessor().GetServing() != nil
}

// withReason returns a processor that has failed, or whose update has. While the previous code is starting,
// only the deployments say why the update has failed.
func withReason(r *messages.ObjectResponse) *messages.Object {
	at := slices.IndexFunc(r.Related, func(o *messages.Object) bool { return o.GetDeployment().GetNextStatus() == "failed" })
	if at < 0 || r.Object.Status == "running" || r.Object.Status == "failed" {
		return r.Object
	}
	o := proto.CloneOf(r.Object)
	o.Message = r.Related[at].GetDeployment().NextMessage
	return o
}

// withStatusOfUpdate returns r with the status of the new code, if the previous code is failing or still
// starting. The processor's own status and message then describe only the previous code.
func withStatusOfUpdate(r *messages.ObjectResponse) *messages.ObjectResponse {
	at := slices.IndexFunc(r.Related, func(o *messages.Object) bool { return o.GetDeployment() != nil })
	if at < 0 || r.Object.GetProcessor().GetServing() == nil || r.Object.Status == "running" {
		return r
	}
	r = proto.CloneOf(r)
	switch o := r.Object; {
	case updateFailed(r):
		o.Status, o.Message, o.GetProcessor().Serving = "failed", r.Related[at].GetDeployment().NextMessage, nil
	case o.Status == "failed":
		o.Status, o.Message = "starting", ""
	}
	return r
}

// watch shows see the processor now and each time it changes, until see gives
// an error.
func (p Startup) watch(ctx context.Context, see func(*messages.ObjectResponse) error) error {
	for r, err := range p.Client.Watch(ctx, messages.Kind_KIND_PROCESSOR, p.Processor) {
		if err != nil {
			return err
		}
		if p.OnlyNewCode {
			r = withStatusOfUpdate(r)
		}
		if err := see(r); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// StatusText is a processor's status, with why.
func StatusText(o *messages.Object) string {
	if why := view.OneLine(o.Message); why != "" {
		return o.Status + ": " + why
	}
	return o.Status
}

// appOutcome reports whether a running app serves its requested revision. It returns an error if
// the network rejected that revision's tasks.
func appOutcome(r *messages.ObjectResponse) (done bool, err error) {
	p := r.Object.GetProcessor()
	if !p.HasManifest() || p.ManifestRevision == p.AppRevision() {
		return true, nil
	}
	for _, o := range r.Related {
		if d := o.GetDeployment(); d != nil && d.NextStatus == "failed" {
			return false, messages.Errorf(messages.Conflict, "", "", "the update of processor %s failed, so the previous code is still running: %s", r.Object.Name, d.NextMessage)
		}
	}
	return false, nil
}
