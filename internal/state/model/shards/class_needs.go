package shards

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/sharedlimits"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
	codesetting "github.com/elasticcode/flow/messages/setting"
)

// Needs says, by class, which setting works only if all actors of the class are in one shard. The model sends
// such a class home, but it does not know whether the class has actors. The API therefore refuses a new need of
// a class whose actors are not at home yet.
type Needs map[string]string

const uniqueIndex = "it has a unique index"

// ClassNeeds returns the needs of a processor's classes.
func ClassNeeds(view kv.View, processor *messages.Object, configurationOf Configurations) Needs {
	needs, hasLimits := Needs{}, len(sharedlimits.Limits(view, processor.Id)) > 0
	for _, o := range livingSockets(view, processor) {
		if s := o.GetSocket(); s.Kind.Method() {
			needs.add(s.Function, whyOneShard(view, s, configurationOf(o), hasLimits))
		}
	}
	needs.addIndexes(store.ReadRecord(view, store.Path(store.ActorIndexesPrefix, processor.Id), new(messages.ConfigureIndexes)).Indexes)
	return needs
}

// Unconstrained returns the classes of a processor that have no need, and that have had actors outside home.
func Unconstrained(view kv.View, processor *messages.Object, configurationOf Configurations) []*messages.ClassRoute {
	classes := slices.DeleteFunc(Classes(view, processor.Id), func(r *messages.ClassRoute) bool {
		return !slices.ContainsFunc(r.Widths, func(width uint32) bool { return width > 1 })
	})
	if len(classes) == 0 {
		return nil
	}
	needs := ClassNeeds(view, processor, configurationOf)
	return slices.DeleteFunc(classes, func(r *messages.ClassRoute) bool { return needs[r.Class] != "" })
}

// AddCode adds the needs of code that is not serving yet. sockets has the settings that it declares.
func (n Needs) AddCode(view kv.View, processor string, functions []*messages.Function, sockets []*messages.Socket) {
	hasLimits := len(sharedlimits.Limits(view, processor)) > 0 || slices.ContainsFunc(functions, func(f *messages.Function) bool {
		return !f.Retired && slices.ContainsFunc(f.Settings, codesetting.IsOfLimit)
	})
	for _, f := range functions {
		if f.Retired || !f.Kind.Method() {
			continue
		}
		indexes, _ := codesetting.Indexes(f.Name, f.Kind, f.Settings) // the deployment reports invalid settings
		n.addIndexes(indexes)
		n.add(f.Name, whyOneShard(view, &messages.Socket{Kind: f.Kind}, new(messages.ConfigureSocket), hasLimits))
		for _, s := range sockets {
			if s.GetFunction() == f.Name {
				method := proto.CloneOf(s)
				method.Kind = f.Kind
				n.add(f.Name, whyOneShard(view, method, new(messages.ConfigureSocket), false))
			}
		}
	}
}

func (n Needs) add(function, why string) {
	if class, method := messages.SplitMethod(function); why != "" && n[class] == "" {
		n[class] = "it has the method " + method + ", and " + why
	}
}

func (n Needs) addIndexes(indexes []*messages.DeclaredIndex) {
	for _, index := range indexes {
		if index.Unique {
			n[index.Class] = uniqueIndex
		}
	}
}
