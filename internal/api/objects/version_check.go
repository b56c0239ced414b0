package objects

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// checkSupported rejects features that this node or another node is too old for. The model cannot do
// this: older nodes accept new objects with unknown fields, and all replicas must agree.
func (o *Service) checkSupported(ctx context.Context, command proto.Message) error {
	if messages.HasUnknown(command.ProtoReflect()) {
		return messages.Errorf(messages.Invalid, "change", "the configuration", "the request has fields that this node (version %s) does not support", messages.Version).
			WithHint("the client is newer than the node; upgrade the nodes to the client's version")
	}
	if sets(command, func(o *messages.Object) bool { return o.GetSocket().GetSharedLimit() != "" }) {
		if refusal := model.KnowsLimits(o.cluster.Level(), "change", "the configuration"); refusal != nil {
			return refusal
		}
	}
	if adds(command, (*messages.Processor).GetMixedMethods) {
		if refusal := model.KnowsMixedMethods(o.cluster.Level(), "add processor", ""); refusal != nil {
			return refusal
		}
	}
	if err := o.checkStallsSupported(ctx, command); err != nil {
		return err
	}
	needs, secrets := usesNewFields(command)
	placing := adds(command, func(p *messages.Processor) bool { return p.GetScheduler()+p.GetStrategy()+p.GetPrefer() != "" })
	forces := adds(command, (*messages.Processor).GetForceMin)
	builds := adds(command, func(p *messages.Processor) bool { return p.GetBuild() != "" })
	fences := adds(command, func(p *messages.Processor) bool { return p.GetLostAfter() != 0 })
	chooses := adds(command, func(p *messages.Processor) bool { return p.GetRequestedPartition() != 0 })
	resources := adds(command, func(p *messages.Processor) bool { return len(p.GetResources()) > 0 })
	keys := addsKeySettings(command)
	apps := adds(command, model.UsesApps)
	hooks, blobs := sets(command, model.UsesWebhooks), sets(command, model.UsesBlobSettings)
	auto := adds(command, model.UsesAuto)
	managed := adds(command, (*messages.Processor).GetManageSockets)
	pools := sets(command, model.UsesPoolLimits)
	rollouts := adds(command, model.UsesRollouts)
	external := sets(command, model.UsesExternal)
	waits := adds(command, func(p *messages.Processor) bool { return p.GetWaitForCode() != 0 })
	if !waits && !external && !rollouts && !pools && !managed && !auto && !chooses && !resources && !hooks && !blobs && !apps && !needs && !secrets && !placing && !forces && !builds && !fences && !keys {
		return nil
	}
	return o.reads.Latest(ctx, nil, func(view kv.View, _ uint64) error {
		if external {
			if refusal := model.KnowsExternal(view, "change", "the configuration"); refusal != nil {
				return refusal
			}
		}
		if waits {
			if refusal := model.KnowsWaitForCode(view, "add processor", ""); refusal != nil {
				return refusal
			}
		}
		if keys {
			if refusal := model.KnowsDurable(model.FeatureLevel(view), "add socket", "", "settings per key"); refusal != nil {
				return refusal
			}
		}
		if hooks {
			if refusal := model.KnowsWebhooks(model.FeatureLevel(view), "change", "the configuration"); refusal != nil {
				return refusal
			}
		}
		if pools {
			if refusal := model.KnowsPoolLimits(view, "change", "the configuration"); refusal != nil {
				return refusal
			}
		}
		if blobs {
			if refusal := model.KnowsBlobSettings(view, "change", "the configuration"); refusal != nil {
				return refusal
			}
		}
		if apps {
			if refusal := model.KnowsApps(view, "add processor", ""); refusal != nil {
				return refusal
			}
		}
		if rollouts {
			if refusal := model.KnowsRollouts(view, "add processor", ""); refusal != nil {
				return refusal
			}
		}
		if managed {
			if refusal := model.KnowsManifests(view, "add processor", ""); refusal != nil {
				return refusal
			}
		}
		if builds {
			if refusal := model.KnowsBuild(view, "add processor", ""); refusal != nil {
				return refusal
			}
		}
		if fences {
			if refusal := model.KnowsLostAfter(view, "add processor", ""); refusal != nil {
				return refusal
			}
		}
		if chooses {
			if refusal := model.KnowsZones(view, "add processor", "", "--partition"); refusal != nil {
				return refusal
			}
		}
		if resources {
			if refusal := model.KnowsResources(view, "add processor", ""); refusal != nil {
				return refusal
			}
		}
		if auto {
			if refusal := model.KnowsDemand(view, "add processor", ""); refusal != nil {
				return refusal
			}
		}
		if forces {
			if refusal := model.KnowsForcedMin(view, "add processor", ""); refusal != nil {
				return refusal
			}
		}
		if placing {
			if refusal := model.KnowsSchedulers(view, "add processor", ""); refusal != nil {
				return refusal
			}
		}
		if secrets {
			if refusal := model.KnowsSecrets(view, "add processor", ""); refusal != nil {
				return refusal
			}
		}
		if needs {
			if refusal := model.KnowsLabels(view, "add processor", ""); refusal != nil {
				return refusal
			}
		}
		return nil
	})
}

func (o *Service) checkStallsSupported(ctx context.Context, command proto.Message) error {
	if !sets(command, model.UsesStalls) {
		return nil
	}
	return o.reads.Latest(ctx, nil, func(view kv.View, _ uint64) error {
		if refusal := model.KnowsStalls(model.FeatureLevel(view), "change", "the configuration"); refusal != nil {
			return refusal
		}
		return nil
	})
}

// usesNewFields reports whether a command adds a processor that needs labels, or one that has secrets.
func usesNewFields(command proto.Message) (needs, secrets bool) {
	switch m := command.(type) {
	case *messages.Create:
		p := m.GetObject().GetProcessor()
		return len(p.GetNeeds()) > 0, len(p.GetSecrets()) > 0
	case *messages.ApplyChanges:
		for _, one := range m.GetChanges() {
			n, s := usesNewFields(one.GetCreate())
			needs, secrets = needs || n, secrets || s
		}
	}
	return needs, secrets
}

// adds reports whether a command adds such a processor.
func adds(command proto.Message, such func(*messages.Processor) bool) bool {
	switch m := command.(type) {
	case *messages.Create:
		return such(m.GetObject().GetProcessor())
	case *messages.ApplyChanges:
		return slices.ContainsFunc(m.GetChanges(), func(one *messages.ModelChange) bool { return adds(one.GetCreate(), such) })
	}
	return false
}

// addsKeySettings reports whether a command adds a socket with settings that need LevelDurable.
func addsKeySettings(command proto.Message) bool {
	switch m := command.(type) {
	case *messages.Create:
		return model.UsesDurable(m.GetObject().GetSocket())
	case *messages.ApplyChanges:
		return slices.ContainsFunc(m.GetChanges(), func(one *messages.ModelChange) bool { return addsKeySettings(one.GetCreate()) })
	}
	return false
}

// sets reports whether a command creates or updates an object with matching settings.
func sets(command proto.Message, matches func(*messages.Object) bool) bool {
	switch m := command.(type) {
	case *messages.Create:
		return matches(m.GetObject())
	case *messages.Update:
		return matches(m.GetObject())
	case *messages.ApplyChanges:
		return slices.ContainsFunc(m.GetChanges(), func(one *messages.ModelChange) bool {
			return sets(one.GetCreate(), matches) || sets(one.GetUpdate(), matches)
		})
	}
	return false
}
