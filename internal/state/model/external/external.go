package external

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/deployed"
	"github.com/elasticcode/flow/internal/state/model/pools"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
)

// This file has the settings of external processors. Their nodes are in external_nodes.go, and the
// choice of the current version is in takeover.go.

const ExternalField = "processor.external"

// codeSettings are the processor fields that select or build code. External nodes bring their own.
var codeSettings = strings.Fields("gitrepo branch commit gittag module modulepath requirements python build build_secrets overrides " +
	"app app_options manage_sockets builtin_echo use_container container_image container_version resolved_commit upload")

// UsesExternal reports whether a processor or a join token needs LevelExternal.
func UsesExternal(o *messages.Object) bool {
	return o.GetProcessor().GetExternal() || o.GetJoinToken().GetProcessor() != ""
}

// KnowsExternal returns an error below LevelExternal, where older servers would treat an external node
// as an ordinary worker node.
func KnowsExternal(view kv.View, op, subject string) *messages.Error {
	if level := store.FeatureLevel(view); level < messages.LevelExternal {
		return messages.Errorf(store.LowLevelKind(level), op, subject, "upgrade required: the network is at feature level %d, but external nodes need level %d", level, messages.LevelExternal).
			WithHint("flowcli upgrade check lists the nodes that need an upgrade")
	}
	return nil
}

// externalProcessor returns the processor that a join token or a node names, and creates a missing one.
// by is the ID of the token or node.
func externalProcessor(c Context, op, name, by, owner, scheduler string) (*messages.Object, *messages.Error) {
	if store.Find(c, messages.Kind_KIND_PROCESSOR, name) == nil {
		o := &messages.Object{Id: store.Derive(by, "processor", name, fmt.Sprint(c.Index())), Name: name, Owner: owner, Kind: messages.Kind_KIND_PROCESSOR,
			Spec: &messages.Object_Processor{Processor: &messages.Processor{External: true}}}
		if scheduler != store.DefaultScheduler {
			o.GetProcessor().Scheduler = scheduler
		}
		if refusal := c.Create(&messages.Create{Object: o}); refusal != nil {
			return nil, refusal
		}
	}
	o, refusal := store.Living(c, op, name, messages.Kind_KIND_PROCESSOR, name)
	if refusal != nil {
		return nil, refusal
	}
	return o, checkIsApp(op, o)
}

func checkIsApp(op string, o *messages.Object) *messages.Error {
	if p := o.GetProcessor(); p.App == "" && !p.External {
		return messages.Errorf(messages.Invalid, op, o.Name, "processor %s runs a single module, but only apps can run on external nodes", o.Name).
			WithHint("choose another name, or delete that processor")
	}
	return nil
}

// CheckUpdate checks an update that involves external nodes, and prepares a move back to git.
func CheckUpdate(c Context, op string, old, fresh *messages.Object, fields []string) *messages.Error {
	if slices.Contains(fields, ExternalField) {
		if refusal := KnowsExternal(c, op, old.Name); refusal != nil {
			return refusal
		}
	}
	before, after := old.GetProcessor(), fresh.GetProcessor()
	switch {
	case after.GetExternal():
		if refusal := checkIsApp(op, old); refusal != nil {
			return refusal
		}
		if before.ResolvedCommit != "" && before.AppPrefix != after.AppPrefix { // nodes that have loaded the app would not follow
			return messages.Errorf(messages.Conflict, op, old.Name, "cannot change the prefix, because the app is already deployed").
				WithHint("create another processor, and set its prefix before you start its nodes")
		}
		return cmp.Or(checkVariables(c, op, old, fresh), KeepCode(op, before, fresh))
	case before.RunsExternally():
		// The version cannot serve during the build, because the slots move to other nodes.
		before.Proven, after.PreviousCommit = false, ""
		if after.App == "" {
			after.App = messages.AppPython // no version has arrived
		}
		if after.App == messages.AppCelery && HasNodeQueues(c) && !slices.Contains(fields, "processor.app_options") {
			after.AppOptions = optionsOfNodes(deployed.StoredVersions(c, old.Id))
		}
	}
	return nil
}

// KeepCode refuses new values for the code settings of an external processor. Clearing one has no
// effect, because a compose file clears the settings that it omits.
func KeepCode(op string, before *messages.Processor, o *messages.Object) *messages.Error {
	from, to := before.ProtoReflect(), o.GetProcessor().ProtoReflect()
	for _, name := range codeSettings {
		f := to.Descriptor().Fields().ByName(protoreflect.Name(name))
		if to.Has(f) && !to.Get(f).Equal(from.Get(f)) {
			return messages.Errorf(messages.Invalid, op, o.Name, "cannot set %s, because the processor's external nodes bring its code", name).
				WithHint("deploy a new image, or move the app to git: flowcli update processor %s --external no -g URL", o.Name)
		}
		if from.Has(f) {
			to.Set(f, from.Get(f))
		}
	}
	return nil
}

// putVersion replaces a processor's code with a version. The revision stays, so no node imports its
// app again.
func putVersion(p *messages.Processor, code *messages.Code) {
	fields := p.ProtoReflect()
	for _, name := range codeSettings {
		fields.Clear(fields.Descriptor().Fields().ByName(protoreflect.Name(name)))
	}
	code = proto.CloneOf(code)
	code.Restarted = p.Restarted
	code.PutInto(p)
}

// Delete deletes the versions and join tokens of a processor that is being deleted.
func Delete(c Context, o *messages.Object) {
	if !store.HasExternal(c) {
		return
	}
	for _, token := range store.All(c, messages.Kind_KIND_JOIN_TOKEN) {
		if token.GetJoinToken().Processor == o.Id {
			pools.DeleteJoinToken(c, token)
		}
	}
	for _, v := range deployed.StoredVersions(c, o.Id).Versions {
		c.Delete(deployed.ManifestKey(o.Id, v))
	}
	store.DropRecord(c, store.Path(store.VersionListsPrefix, o.Id))
	store.DropRecord(c, store.Path(store.QueueRoutingsPrefix, o.Id))
	for _, digest := range store.KeysBelow(c, PartKey(o.Id, "")) {
		c.Delete(PartKey(o.Id, digest))
	}
	store.DropRecord(c, store.Path(store.ExpectationsPrefix, o.Id))
	dropDepartures(c, o.Id)
}
