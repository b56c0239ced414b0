package objects

import (
	"context"
	"errors"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/rollouts"
	"github.com/elasticcode/flow/internal/state/model/shards"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/setting"
)

// This file checks the changes that move actors. The model knows neither the actors nor the quorums.

const opMove = "change"

// newNeed is a setting that a change gives to a class which has been spread, and that needs one shard.
type newNeed struct {
	class       shardquery.Class
	why, socket string
}

// classChanges is what a command does to the classes of processors with shards.
type classChanges struct {
	needs []newNeed
	moved *move // one that it starts, now or once its new shards open
}

// move names a move in a refusal.
type move struct{ op, subject string }

func keyMove(socket *messages.Object) *move {
	return &move{"move the keys of", "socket " + socket.Name}
}

// checkClasses refuses a command that needs one shard for actors that are in several, or that would start a
// move which cannot finish. staged is the code of a ReviewManifest, and otherwise nil.
func (o *Service) checkClasses(ctx context.Context, command proto.Message, staged *messages.Manifest) error {
	mayMove := false
	err := o.reads.View(ctx, func(view kv.View, _ uint64) error {
		mayMove = store.HasClassRoutes(view) || sets(command, func(o *messages.Object) bool {
			return o.GetProcessor().GetShards() > 1 || o.GetSocket().Keyed() && store.HasShards(view)
		})
		return nil
	})
	if err != nil || !mayMove {
		return err
	}
	var changes classChanges
	err = o.reads.Latest(ctx, nil, func(view kv.View, applied uint64) error {
		signed := proto.Clone(command)
		if staged == nil {
			guard.Sign(ctx, signed)
		}
		if after, refusal := preview(view, applied, signed); refusal == nil { // the model reports its own refusals
			changes = compareClasses(view, after, command, staged)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if changes.moved != nil {
		if err := o.checkQuorums(ctx, changes.moved); err != nil {
			return err
		}
	}
	for _, need := range changes.needs {
		if err := o.checkAtHome(ctx, need); err != nil {
			return err
		}
	}
	return nil
}

func compareClasses(before, after kv.View, command proto.Message, staged *messages.Manifest) (changes classChanges) {
	for _, processor := range store.All(after, messages.Kind_KIND_PROCESSOR) {
		if !shard.IsSharded(processor.GetProcessor()) {
			continue
		}
		was, existed := model.Get(before, processor.Kind, processor.Id)
		if !existed {
			continue
		}
		had, needs := model.ClassNeeds(before, was), model.ClassNeeds(after, processor)
		addStagedNeeds(before, was, command, staged, needs)
		isRaised := len(shard.All(processor.GetProcessor())) > len(shard.All(was.GetProcessor()))
		for _, r := range shards.ClassesAndKeys(after, processor.Id) {
			earlier := model.ClassRoute(before, was, r.Class)
			if !isRaised && (len(r.Unfinished) == 0 || len(r.Widths) <= len(earlier.GetWidths())) {
				continue
			}
			if r.Key == nil {
				changes.moved = &move{"move the actors of", "class " + r.Class}
			} else if socket := store.Load(after, messages.Kind_KIND_SOCKET, r.Sockets[0]); socket != nil {
				changes.moved = keyMove(socket)
			}
		}
		if isRaised && changes.moved == nil { // keys get a route only when they leave home
			for _, socket := range socketsOf(after, processor) {
				if s := socket.GetSocket(); s.Keyed() && !s.Kind.Method() && model.WhyHome(after, socket) == "" {
					changes.moved = keyMove(socket)
				}
			}
		}
		for _, name := range slices.Sorted(maps.Keys(needs)) {
			if route := model.ClassRoute(before, was, name); had[name] == "" && shard.Version(route) > 0 {
				changes.needs = append(changes.needs, newNeed{shardquery.Class{Processor: was, Name: name, Route: route}, needs[name], firstMethod(before, was, name)})
			}
		}
	}
	return changes
}

// addStagedNeeds adds the needs of a command's new code, whose settings may apply only after a rollout or a canary.
func addStagedNeeds(view kv.View, processor *messages.Object, command proto.Message, staged *messages.Manifest, needs shards.Needs) {
	var functions []*messages.Function
	var sockets []*messages.Socket
	switch m := command.(type) {
	case *messages.ApplyChanges:
		for _, change := range m.Changes {
			addStagedNeeds(view, processor, change.GetUpdate(), nil, needs)
		}
	case *messages.Update:
		if m.GetKind() == processor.Kind && (m.Name == processor.Id || m.Name == processor.Name) {
			// Only a worker knows the values of computed settings. Its manifest is reviewed later.
			functions, sockets = slices.DeleteFunc(slices.Clone(m.Functions), setting.IsComputed), declaredSettings(m.Functions)
		}
	case *messages.Rollback:
		if m.Processor == processor.Id && !hasPendingUpdate(processor) {
			functions, sockets = rollouts.Previous(view, processor.Id).Functions, m.Settings.GetAfter()
		}
	case *messages.ReviewManifest:
		if m.Processor == processor.Id {
			functions = staged.GetFunctions()
			for _, s := range staged.GetSockets() {
				sockets = append(sockets, s.Socket)
			}
		}
	}
	needs.AddCode(view, processor.Id, functions, sockets)
}

// hasPendingUpdate reports whether a rollback would return to the code that is still serving.
func hasPendingUpdate(processor *messages.Object) bool {
	return processor.GetProcessor().GetServing() != nil
}

// firstMethod returns the name of a socket of a class.
func firstMethod(view kv.View, processor *messages.Object, class string) (name string) {
	for _, socket := range socketsOf(view, processor) {
		if _, own := store.ClassOf(socket); own == class && (name == "" || socket.Name < name) {
			name = socket.Name
		}
	}
	return name
}

// checkAtHome refuses a need unless its class has no actors, or all of them have arrived at home.
func (o *Service) checkAtHome(ctx context.Context, need newNeed) error {
	c := need.class
	isSpread := shard.Spreads(c.Route)
	if !isSpread {
		if err := c.CheckSettled(ctx, o.queryLatest, opMove); !errors.Is(err, messages.Unavailable) {
			return err
		}
	}
	total, err := o.countActors(ctx, c.Processor, c.Name)
	if err != nil || total == 0 {
		return err
	}
	subject := "class " + c.Name
	if isSpread {
		return messages.Errorf(messages.Conflict, opMove, subject, "the class has %s in several shards, but would need one shard, because %s", rpc.Count(total, "actor"), need.why).
			WithHint("first send its actors home with `flowcli update socket %s --home`, and then repeat this change", need.socket)
	}
	return messages.Errorf(messages.Conflict, opMove, subject, "its actors are still moving home, but the class would need one shard, because %s", need.why).
		WithHint("repeat this change when `flowcli ls shards %s` shows neither a move nor an actor that is held back", c.Processor.Name)
}

// checkQuorums refuses a move while any partition is unavailable, because each must confirm the new route.
func (o *Service) checkQuorums(ctx context.Context, m *move) error {
	info, err := o.network.Info(ctx)
	if err != nil {
		return err
	}
	for _, g := range info.Groups {
		if g.Problem != "" {
			return messages.Errorf(messages.Conflict, m.op, m.subject, "a move needs all partitions, but %s is unavailable: %s", messages.GroupID(g.Group).Name(), g.Problem).
				WithHint("retry when `flowcli network` shows a leader for it")
		}
	}
	return nil
}
