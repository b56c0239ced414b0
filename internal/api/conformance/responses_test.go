package conformance

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// A scriptedResponse is what the cluster returns to the API, in a state that a script cannot cause.
type scriptedResponse struct {
	to      string
	repeats bool
	delay   time.Duration
	err     error
	reply   *messages.Reply         // replaces a command, which is then not applied
	query   *messages.QueryResponse // is merged into the real response
}

// respond runs the step "respond TO [DELAY] RESPONSE", which scripts the next response to TO.
//
// TO is the type of a command, the name of a field of QueryRequest, or leaderN for the read index of
// group N. RESPONSE is a Reply or a QueryResponse in YAML, the kind of an error, or "real". The reason of
// an error is "injected".
func (n *network) respond(line string, repeats bool) {
	to, text, _ := strings.Cut(line, " ")
	r := &scriptedResponse{to: to, repeats: repeats}
	first, rest, _ := strings.Cut(text, " ")
	if delay, err := time.ParseDuration(first); err == nil {
		r.delay, text = delay, rest
	}
	switch kind, fails := messages.ErrorKind_value[text]; {
	case fails:
		r.err = messages.Errorf(messages.KindError(kind), "", "", "injected")
	case text == "real":
	case to == strings.ToLower(to):
		r.query = fromYAML(n, text, new(messages.QueryResponse))
	default:
		r.reply = fromYAML(n, text, new(messages.Reply))
	}
	if n.node.script == nil {
		n.node.script = new([]*scriptedResponse)
		n.restart()
	}
	n.Mu.Lock()
	defer n.Mu.Unlock()
	*n.node.script = append(*n.node.script, r)
}

// next waits for the next scripted response. If there is none, the result is empty.
func (f fakeNode) next(to string) (r scriptedResponse) {
	if f.script == nil {
		return r
	}
	f.Mu.Lock()
	if i := slices.IndexFunc(*f.script, func(r *scriptedResponse) bool { return r.to == to }); i >= 0 {
		if r = *(*f.script)[i]; !r.repeats {
			*f.script = slices.Delete(*f.script, i, i+1)
		}
	}
	f.Mu.Unlock()
	time.Sleep(r.delay)
	return r
}

func (f fakeNode) Propose(ctx context.Context, group messages.GroupID, m proto.Message) (*messages.Reply, *messages.Position, error) {
	r := f.next(string(proto.MessageName(m).Name()))
	if r.reply == nil && r.err == nil {
		return f.Server.Propose(ctx, group, m)
	}
	f.Mu.Lock()
	defer f.Mu.Unlock()
	f.Proposed = append(f.Proposed, m)
	return proto.CloneOf(r.reply), &messages.Position{Group: uint32(group)}, r.err
}

func (f fakeNode) ReadIndex(ctx context.Context, group messages.GroupID) (uint64, error) {
	if r := f.next(fmt.Sprint("leader", uint32(group))); r.err != nil {
		return 0, r.err
	}
	return f.Server.ReadIndex(ctx, group)
}

func (f fakeNode) scriptedQuery(ctx context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	m := q.ProtoReflect()
	r := f.next(m.WhichOneof(m.Descriptor().Oneofs().ByName("query")).TextName())
	if r.err != nil {
		return nil, r.err
	}
	response, err := f.Server.Query(ctx, q)
	if err == nil && r.query != nil {
		proto.Merge(response, r.query)
	}
	return response, err
}
