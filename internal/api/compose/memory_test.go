package compose

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/messages"
)

// memory is an in-memory network: the real model state machine, partitions that acknowledge
// immediately, and a repository whose modules all have the same functions.
type memory struct {
	t         *testing.T
	state     *kv.Map
	index     uint64
	commit    string
	inspected atomic.Int32
	held      string                 // a socket that holds calls
	between   func()                 // is called before each change, once
	functions []*messages.Function   // of every module
	proposed  *messages.ApplyChanges // last
	blind     bool                   // the caller may not read users
}

func newMemory(t *testing.T) *memory {
	m := &memory{t: t, state: kv.NewMap(), commit: "5d0c1f0e6a7b8c9d0e1f2a3b4c5d6e7f8a9b0c1d"}
	for name, parameters := range map[string]string{"start": "order", "price": "order", "stock": "order", "bill": "price stock"} {
		f := &messages.Function{Name: name}
		for parameter := range strings.FieldsSeq(parameters) {
			f.Parameters = append(f.Parameters, &messages.Parameter{Name: parameter, Kind: messages.ArgumentKind_POSITIONAL_OR_KEYWORD})
		}
		m.functions = append(m.functions, f)
	}
	founder := &messages.NodeInfo{Id: "node-a", Name: "a", Boot: 1, Cpus: 64, Hostname: "a", FeatureLevel: messages.FeatureLevel}
	m.must(&messages.Found{NetworkId: "net", Name: "net", Partitions: 2, Founder: founder})
	m.must(&messages.NodeUp{Node: founder})
	m.must(&messages.RaiseFeatureLevel{Level: messages.FeatureLevel})
	return m
}

func (m *memory) must(command proto.Message) {
	m.t.Helper()
	if _, err := m.Change(m.t.Context(), command); err != nil {
		m.t.Fatal(err)
	}
}

func (m *memory) Latest(_ context.Context, read func(kv.View, uint64) error) error {
	return read(m.state.Clone(), m.index)
}

func (m *memory) Readable(context.Context, kv.View) func(*messages.Object) bool { return nil }

func (m *memory) CheckOverrides(context.Context, *messages.Object, *messages.Processor, string) error {
	return nil
}

func (m *memory) SeesAccounts(context.Context) bool { return !m.blind }

func (m *memory) Change(_ context.Context, command proto.Message) (*messages.ObjectResponse, error) {
	if before := m.between; before != nil {
		m.between = nil
		before()
	}
	if all, ok := command.(*messages.ApplyChanges); ok {
		m.proposed = all
	}
	err := m.apply(command)
	for partition := messages.GroupID(1); partition <= 2 && err == nil; partition++ {
		err = m.apply(&messages.Delivered{To: uint32(partition), Seq: outbox.Last(m.state, partition)})
	}
	return &messages.ObjectResponse{Position: &messages.Position{Index: m.index}}, err
}

func (m *memory) apply(one proto.Message) error {
	command, err := messages.NewCommand(one)
	if err != nil {
		return err
	}
	over := kv.NewOverlay(m.state)
	m.index++
	result, err := model.Machine{Supports: messages.FeatureLevel}.Apply(over, m.index, int64(m.index)*1000, command)
	if err != nil {
		return err
	}
	if refusal := result.Reply.GetError().Err(); refusal != nil {
		if over.Len() > 0 {
			m.t.Errorf("%T was refused, and changed %d keys", one, over.Len())
		}
		return refusal
	}
	m.state.Commit(over)
	return nil
}

func (*memory) CheckEdition(kv.View, *messages.Object, uint32, *code) error { return nil }

func (m *memory) Inspect(_ context.Context, p *messages.Processor) (*code, error) {
	if p.BuiltinEcho {
		var functions []*messages.Function
		for _, w := range p.Overrides {
			functions = append(functions, &messages.Function{Name: w.Function, Code: w.Code, Mixin: true})
		}
		return &code{Commit: messages.WorkflowsCommit(p.Overrides), Functions: functions}, nil
	}
	m.inspected.Add(1)
	if strings.Contains(p.Gitrepo, "nowhere") {
		return nil, messages.Errorf(messages.NotFound, "read repository", p.Gitrepo, "there is none")
	}
	commit := m.commit
	if p.Commit != "" {
		commit = p.Commit
	}
	return &code{Commit: messages.PinnedCommit(commit, p.Overrides), Functions: m.functions}, nil
}

func (m *memory) RefuseLoss(context.Context, *messages.ApplyChanges) []error { return nil }

func (m *memory) RefuseHeld(_ context.Context, op string, o *messages.Object) error {
	if o.Name != m.held {
		return nil
	}
	return messages.Errorf(messages.Conflict, op, "socket "+o.Name, "it holds 3 calls that have not ended")
}

func (m *memory) Allow(context.Context, *messages.ApplyChanges) error           { return nil }
func (m *memory) SealAddress(_ context.Context, address string) (string, error) { return address, nil }
func (m *memory) CheckSchedule(string, *messages.Object) error                  { return nil }
func (m *memory) Misfit(kv.View, *messages.Object) string                       { return "" }
func (m *memory) Owner(field string, _ http.Header) (string, error)             { return field, nil }
func (m *memory) plan(r *messages.ComposeRequest) *messages.ComposePlan         { return m.ask(New(m).Plan, r) }
func (m *memory) compose(r *messages.ComposeRequest) *messages.ComposePlan {
	return m.ask(New(m).Apply, r)
}

type method func(context.Context, *connect.Request[messages.ComposeRequest]) (*connect.Response[messages.ComposePlan], error)

func (m *memory) ask(call method, r *messages.ComposeRequest) *messages.ComposePlan {
	m.t.Helper()
	response, err := call(m.t.Context(), connect.NewRequest(r))
	if err != nil {
		m.t.Fatalf("%v\n%s", err, r.Text)
	}
	return response.Msg
}

// refused checks that an Apply changes nothing and fails with an error that contains all words.
func (m *memory) refused(r *messages.ComposeRequest, kind messages.KindError, words ...string) {
	m.t.Helper()
	before := m.export("")
	_, err := New(m).Apply(m.t.Context(), connect.NewRequest(r))
	wantError(m.t, err, kind, words...)
	if after := m.export(""); after != before {
		m.t.Errorf("it was refused, and changed\n%s\nto\n%s", before, after)
	}
}

func (m *memory) export(name string) string {
	m.t.Helper()
	response, err := New(m).Export(m.t.Context(), connect.NewRequest(&messages.ExportRequest{Document: name}))
	if err != nil {
		m.t.Fatal(err)
	}
	return response.Msg.Text
}

func (m *memory) tryCompose(r *messages.ComposeRequest) (*messages.ComposePlan, error) {
	response, err := New(m).Apply(m.t.Context(), connect.NewRequest(r))
	if err != nil {
		return nil, err
	}
	return response.Msg, nil
}

func (*memory) CheckLevel(kv.View, *messages.ApplyChanges) error { return nil }
