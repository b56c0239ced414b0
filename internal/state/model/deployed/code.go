package deployed

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/fleet"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
)

// IsHeld reports whether a lock or a canary keeps a pending update from serving.
func IsHeld(p *messages.Processor) bool {
	return p.Serving != nil && (p.Lock != "" || p.CanaryRun != nil && p.CanaryRun.State != messages.CanaryPassed)
}

// CodeOf is what a processor's fields ask for.
func CodeOf(p *messages.Processor) *messages.Code {
	return &messages.Code{Gitrepo: p.Gitrepo, Commit: p.ResolvedCommit, CommitLevel: p.CommitLevel, Edition: p.CommitEdition, Module: p.Module, Modulepath: p.Modulepath,
		Requirements: p.Requirements, Python: p.Python, Restarted: p.Restarted, Overrides: p.Overrides, Build: p.Build,
		App: p.App, AppOptions: p.AppOptions, Upload: p.Upload}
}

// ServingCode is what a processor runs.
func ServingCode(p *messages.Processor) *messages.Code {
	if p.Serving != nil {
		return p.Serving
	}
	return CodeOf(p)
}

// SameCode compares what is run, whenever it was started.
func SameCode(a, b *messages.Code) bool {
	a, b = proto.CloneOf(a), proto.CloneOf(b)
	a.Restarted, b.Restarted = 0, 0
	return proto.Equal(a, b)
}

// Serving is a processor with the code that it runs in the place of the code
// that is asked for. pending says that they differ.
func Serving(o *messages.Object) (serving *messages.Object, pending bool) {
	code := o.GetProcessor().GetServing()
	if code == nil {
		return o, false
	}
	serving = store.Clone(o)
	code.PutInto(serving.GetProcessor())
	return serving, true
}

// UpdateFailed says that code that is asked for was tried wherever it was to be,
// and does not start: what ran before runs on.
func UpdateFailed(view kv.View, o *messages.Object) bool {
	if o.GetProcessor().GetCanaryRun().GetState() == messages.CanaryRejected {
		return true
	}
	if o.GetProcessor().GetServing() == nil {
		return false
	}
	deployments := fleet.SampleDeployments(view, o)
	tried := func(d *messages.Object) bool { return d.GetDeployment().NextStatus == store.Failed }
	return len(deployments) > 0 && !slices.ContainsFunc(deployments, func(d *messages.Object) bool { return !tried(d) })
}

// Updating names in refusals what is attempted.
const Updating = "update processor"

// ShortCommit is a commit's hash as people write it.
func ShortCommit(name string) string {
	if messages.IsVersion(name) {
		return name
	}
	commit, overrides, pinned := strings.Cut(name, "+")
	commit = commit[:min(len(commit), 12)]
	if pinned {
		commit += "+" + overrides[:min(len(overrides), 4)]
	}
	return commit
}

// Rereads reports whether an update has read a processor's repository again. That finds no functions
// for an app.
func Rereads(o *messages.Object, m *messages.Update) bool {
	return len(m.Functions) > 0 || o.GetProcessor().HasManifest() && slices.Contains(m.Fields, "processor.resolved_commit")
}
