package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
)

// coming is a processor on its way to running what somebody has just asked for.
type coming struct {
	c         *cli
	net       *client.Client
	processor string
	terse     bool // of the way there, only a lack of CPUs is told

	commit      string // that the caller has deployed, if it is known
	untilCanary bool   // a running canary also ends the wait
}

// errCanRun ends a watch whose purpose is reached.
var errCanRun = errors.New("the processor is ready")

// wait tells on stderr how the processor comes to life, until it can run what
// was asked for.
func (p coming) wait(ctx context.Context) error {
	name := p.processor
	told := ""
	see := func(r *messages.ObjectResponse) error {
		o := r.Object
		failed := o.Status == "failed" || updateFailed(r)
		canary := o.GetProcessor().GetCanaryRun().GetState() == messages.CanaryRunning
		if canary && p.untilCanary {
			return errCanRun
		}
		if now := progress(o); now != told && !failed {
			told = now
			if !p.terse {
				p.c.notef("processor %s: %s", name, now)
			}
			if canary && o.Status == "running" {
				p.c.notef("waiting for the verdict, which does not need this command; to see the counts, run: flowcli explain processor %s", name)
			}
			if strings.HasPrefix(o.Message, noCPU) {
				p.c.tellLack(ctx, o)
			}
		}
		switch {
		case failed:
			return processorFailed{o}
		case p.commit != "" && o.GetProcessor().GetRolledBack() && o.GetProcessor().ResolvedCommit != p.commit:
			return processorFailed{o}
		case o.Status == "running" && o.GetProcessor().GetServing() == nil:
			if done, err := appOutcome(r); !done {
				return err
			}
			for _, warning := range o.GetProcessor().GetWarnings() {
				p.c.notef("processor %s: warning: %s", name, warning)
			}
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
func (p coming) tellMissing(deployments []*messages.Object) {
	told := map[string]bool{}
	for _, o := range deployments {
		if o.GetDeployment() == nil || o.Status != "running" {
			continue
		}
		for line := range strings.Lines(o.Message) {
			if line = strings.TrimSpace(line); line != "" && !told[line] {
				told[line] = true
				p.c.notef("processor %s: %s", p.processor, line)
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

// watch shows see the processor now and each time it changes, until see gives
// an error.
func (p coming) watch(ctx context.Context, see func(*messages.ObjectResponse) error) error {
	for r, err := range p.net.Watch(ctx, messages.Kind_KIND_PROCESSOR, p.processor) {
		if err != nil {
			return err
		}
		if err := see(r); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// progress is a processor's status, with why.
func progress(o *messages.Object) string {
	if why := briefly(o.Message); why != "" {
		return o.Status + ": " + why
	}
	return o.Status
}

// overrideCure says how to be rid of code that was put in the place of a function, where
// that is what does not start: it is part of every later commit too. "": it is not.
func overrideCure(o *messages.Object) string {
	for _, override := range o.GetProcessor().GetOverrides() {
		if strings.Contains(o.Message, `"<code of `+override.Function+`>"`) {
			return fmt.Sprintf("to remove the code override for %s, run: flowcli task code %s.%[1]s --remove", override.Function, o.Name)
		}
	}
	return ""
}

// packageCure says how a module comes to a package that it imports and that is not there. "": that is not what fails.
func packageCure(o *messages.Object) string {
	if strings.Contains(o.Message, "Downloading elasticcode-") {
		return "workers already include elasticcode, and the package of that name in the index is unrelated; remove it from the repository's requirements" + worktree.CommitHint
	}
	_, rest, _ := strings.Cut(o.Message, "ModuleNotFoundError: No module named '")
	name, _, found := strings.Cut(rest, "'")
	if !found {
		return ""
	}
	return fmt.Sprintf("if %s is a third-party package, add it to the repository's requirements.txt", name) + worktree.CommitHint
}

// processorFailed is the error of a processor that will not run; the last
// lines of its build stand in the message.
type processorFailed struct{ processor *messages.Object }

func (f processorFailed) Error() string {
	if p := f.processor.GetProcessor(); p.GetRolledBack() && p.GetServing() == nil && f.processor.Status != "failed" {
		return fmt.Sprintf("the update of processor %s was ended by a rollback", f.processor.Name)
	}
	what := fmt.Sprintf("processor %s failed", f.processor.GetName())
	if serving := f.processor.GetProcessor().GetServing(); serving != nil {
		what = fmt.Sprintf("the update of processor %s failed, so the previous code is still running", f.processor.GetName())
	}
	if message := strings.TrimSpace(f.processor.GetMessage()); message != "" {
		what += ":\n" + message
	}
	return what
}
