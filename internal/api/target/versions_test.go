package target

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// rollout is a model with the processor shop, whose external nodes bring versions of the class Cart.
type rollout struct {
	backend.Cluster
	backend.Model
	t     *testing.T
	state *kv.Map
	index uint64
}

func (r *rollout) View(_ context.Context, read func(kv.View, uint64) error) error {
	return read(r.state, r.index)
}

func (*rollout) WaitApplied(context.Context, uint64) error { return nil }

func (*rollout) ReadIndex(context.Context, messages.GroupID) (uint64, error) { return 0, nil }

func (r *rollout) apply(changes ...proto.Message) {
	r.t.Helper()
	for _, m := range changes {
		command, _ := messages.NewCommand(m)
		r.index++
		result, err := model.Machine{Supports: messages.FeatureLevel}.Apply(r.state, r.index, int64(r.index), command)
		if err = errors.Join(err, result.Reply.GetError().Err()); err != nil {
			r.t.Fatalf("%v: %v", m, err)
		}
	}
}

func (r *rollout) shop() *messages.Object {
	o, _ := model.Get(r.state, messages.Kind_KIND_PROCESSOR, "shop")
	return o
}

// start adds a node with a version that has some methods.
func (r *rollout) start(version string, methods ...string) {
	r.t.Helper()
	id := fmt.Sprint("w", r.index)
	r.apply(&messages.NodeUp{Node: &messages.NodeInfo{Id: id, Name: "node-" + id, Boot: 1, Cpus: 1, Role: messages.RoleWorker, FeatureLevel: messages.FeatureLevel,
		External: &messages.ExternalCode{Processor: "shop", Version: version + "~0123456789ab", App: messages.AppPython, Module: "shop"}}})
	m := &messages.Manifest{Revision: r.shop().GetProcessor().AppRevision(), Digest: version}
	for _, method := range methods {
		m.Functions = append(m.Functions, &messages.Function{Name: "Cart." + method, Kind: messages.FunctionKind_FUNCTION_METHOD, Parameters: []*messages.Parameter{{Name: "actor_id"}}})
		m.Sockets = append(m.Sockets, &messages.AppSocket{Name: "Cart." + method, Socket: &messages.Socket{Function: "Cart." + method}})
	}
	r.apply(&messages.Report{Node: id, Boot: 1, VersionManifest: m})
}

func (r *rollout) expect(method, refusal string) {
	r.t.Helper()
	to, err := NewCache(backend.NewReader(r, r)).FindLatest(r.t.Context(), "run", "Cart."+method)
	if err == nil {
		err = to.CheckCurrent("run")
	}
	if (err == nil) != (refusal == "") || err != nil && !strings.Contains(err.Error(), refusal) {
		r.t.Errorf("%s: got %v, want the refusal %q", method, err, refusal)
	}
}

func TestAMethodAcceptsCallsWhileAVersionWithItCanTakeOver(t *testing.T) {
	r, server := &rollout{t: t, state: kv.NewMap()}, &messages.NodeInfo{Id: "a", Name: "a", Boot: 1, Cpus: 1, FeatureLevel: messages.FeatureLevel}
	r.apply(&messages.Found{NetworkId: "net", Name: "net", Partitions: 1, Founder: server}, &messages.RaiseFeatureLevel{Level: messages.FeatureLevel})
	r.start("v1", "add", "old")
	r.start("v2", "add")
	r.start("v2", "add")
	r.start("v2", "add")
	r.expect("old", "") // v1 takes over again if the nodes of v2 stop

	r.start("v3", "add", "bad")
	r.expect("bad", "--mixed-methods")
	r.expect("typo", "no such socket; list them")
	r.apply(&messages.Update{Kind: messages.Kind_KIND_PROCESSOR, Name: "shop", Fields: []string{"processor.mixed_methods"},
		Object: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{MixedMethods: true}}}})
	r.expect("bad", "")

	r.apply(&messages.Rollback{Processor: r.shop().Id, Commit: r.shop().GetProcessor().ResolvedCommit})
	r.start("v4", "add", "new")
	r.expect("add", "")
	r.expect("bad", "removed from the code")
	r.expect("new", "")
}
