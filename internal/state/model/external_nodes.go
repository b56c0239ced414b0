package model

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/placement"
	"github.com/elasticcode/flow/messages"
)

// maxAppText limits the bytes of an external node's module, and separately those of its options.
const maxAppText = 4 << 10

// externalCode checks the code that a node announces against its join token, and returns it as the
// model stores it. The result is nil for an ordinary node. known is the node's object, if it has one.
func (c *change) externalCode(op string, info *messages.NodeInfo, known *messages.Object) (*messages.ExternalCode, *messages.Error) {
	token, e := load(c, messages.Kind_KIND_JOIN_TOKEN, info.JoinToken), info.External
	id := token.GetJoinToken().GetProcessor()
	invalid := func(format string, args ...any) *messages.Error {
		return messages.Errorf(messages.Invalid, op, info.Name, format, args...)
	}
	switch {
	case !hasExternal(c) || e == nil && id == "" || token == nil && info.JoinToken != "": // admitWorker refuses a deleted token
		return nil, nil
	case e == nil:
		return nil, invalid("join token %s is for the external nodes of processor %s", token.Name, load(c, messages.Kind_KIND_PROCESSOR, id).Name).
			WithHint("in the app's environment, run: flow-node worker")
	case token != nil && id == "":
		return nil, invalid("join token %s has no processor, so it works only with flow-node --role worker", token.Name).
			WithHint("create a token for this node: flowcli add join-token NAME --processor PROCESSOR")
	case !c.isWorker(info) || !messages.ValidVersion(e.Version) || !isAppKind(e.App) || e.Module == "":
		return nil, invalid("invalid version %.150q or kind of app %.20q", e.Version, e.App)
	case max(len(e.Module), len(strings.Join(e.AppOptions, " "))) > maxAppText:
		return nil, invalid("the app's modules or options are too long (limit %d bytes)", maxAppText)
	case known.GetStatus() == Up && known.GetNode().Boot == info.Boot && known.GetNode().External != nil:
		return known.GetNode().External, nil // the announcement was repeated
	case token == nil:
		o, refusal := c.externalProcessor(op, e.Processor, info.Id, network(c).Owner, DefaultScheduler)
		if refusal != nil {
			return nil, refusal
		}
		id = o.Id
	}
	stored := &messages.ExternalCode{Processor: id, Version: e.Version, App: e.App, Module: e.Module, AppOptions: e.AppOptions, PinnedOnly: e.PinnedOnly,
		InProcess: e.InProcess && FeatureLevel(c) >= messages.LevelEmbeddedServers}
	return withIdentity(c, stored, e, token != nil), nil
}

func isAppKind(kind string) bool {
	switch kind {
	case messages.AppPython, messages.AppDjango, messages.AppCelery, messages.AppNodeJS, messages.AppGo:
		return true
	}
	return false
}

// withExternalCode returns an announcement with the result of externalCode, which must have accepted it.
func (c *change) withExternalCode(op string, info *messages.NodeInfo, known *messages.Object) *messages.NodeInfo {
	if isEmbedded(c, info) {
		return c.withEmbeddedCode(op, info, known)
	}
	stored := proto.CloneOf(info)
	stored.External, _ = c.externalCode(op, info, known)
	return stored
}

func codeOfNode(view kv.View, e *messages.ExternalCode) *messages.Code {
	return &messages.Code{Commit: e.Version, CommitLevel: versionLevel(view, e), App: e.App, Module: e.Module, AppOptions: e.AppOptions}
}

// hasLoaded reports whether an external node has imported its app, and its manifest was accepted.
func hasLoaded(e *messages.ExternalCode) bool { return e.GetRevision() != 0 && e.Refusal == "" }

// versionPool takes the place of a scheduler in placement, so that slots go only to one version's nodes.
func versionPool(processor, version string) string { return processor + pathSeparator + version }

// canServe reports whether an external node can run calls of its processor.
func (f fitter) canServe(node, processor *messages.Object) bool {
	want, host := f.want(processor), f.host(node)
	host.Scheduler = want.Scheduler
	return takesWork(node) && hasLoaded(node.GetNode().External) && want.Most(host) > 0
}

// asSeenBy returns an external node's processor with that node's code, or nil if the processor is gone.
// The node never learns of other code, so a takeover does not restart its workers.
func asSeenBy(view kv.View, node *messages.Object) *messages.Object {
	e := node.GetNode().External
	o := load(view, messages.Kind_KIND_PROCESSOR, e.Processor)
	if o == nil || o.Status == Deleting {
		return nil
	}
	o = clone(o) // an ObjectCache shares it
	p := o.GetProcessor()
	current := servingCode(p).Commit == e.Version
	// An agent opens spare slots only for proven code.
	p.Proven = wantedSlots(o) > 0 && newFitter(view).canServe(node, o) && (!current || !e.PinnedOnly)
	if !current || nodesDiffer(view, o.Id) {
		p.Strategy = placement.Balanced // a packed processor would get no spare slots
	}
	putVersion(p, codeOfNode(view, e))
	p.External, p.Apart, p.CanaryRun, p.ManifestRevision, o.Message = true, false, nil, e.Revision, ""
	if mustReportAgain(view, e) {
		p.ManifestRevision = 0
	}
	return o
}

// WithoutBuild returns a processor without its repository and build secrets, which its external nodes
// must not read.
func WithoutBuild(processor *messages.Object) *messages.Object {
	o := clone(processor)
	putVersion(o.GetProcessor(), &messages.Code{})
	return o
}
