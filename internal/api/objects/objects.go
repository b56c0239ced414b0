// Package objects serves flow.v1.Objects: the objects of the model, their schedules, the code of their
// functions, and how the flow stands between them.
package objects

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"
	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/blobs"
	"github.com/elasticcode/flow/internal/api/compose"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/levelgate"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// lookPatience is for code that is looked at, which may have to be fetched first.
const lookPatience = 5 * time.Minute

// Service serves flow.v1.Objects.
type Service struct {
	// CheckBlobStore tests an S3 address with the named secret. It may be nil.
	CheckBlobStore func(ctx context.Context, address, secret string) error
	// CheckBackup tests the keys and the bucket in a network's backup settings. It may be nil.
	CheckBackup func(context.Context, *messages.Network) error

	// QueryLeader sends a query to a partition's leader. It may be nil.
	QueryLeader func(context.Context, *messages.QueryRequest) (*messages.QueryResponse, error)

	// IsLost reports whether a partition is known to have no quorum. It may be nil.
	IsLost func(messages.GroupID) bool

	Blobs  *blobs.Service
	Levels *levelgate.Gate

	// Uploads is nil if the node accepts no uploads.
	Uploads backend.Uploads

	searches conversionSearches

	cluster backend.Cluster
	reads   *backend.Reader
	source  backend.Source
	network backend.Network
	acks    *outboxAcks
	guard   *guard.Guard
	saved   Workflows
	earlier readings

	evaluators [messages.MaxPartitions + 1]atomic.Pointer[evaluator] // the results of Evaluator, by its argument
}

// Workflows reads those that are saved in processors without code.
type Workflows interface {
	// Saved gives the functions that answer with them, and what stands for a commit.
	Saved(ctx context.Context, p *messages.Processor) (commit string, functions []*messages.Function, err error)
	// RunningWorkflows returns the ids of the unfinished workflows that a user has started since a time.
	RunningWorkflows(ctx context.Context, owner string, since int64) ([]string, error)
}

// New makes the service, which api.New serves.
func New(cluster backend.Cluster, reads *backend.Reader, source backend.Source, network backend.Network, guard *guard.Guard, saved Workflows) *Service {
	return &Service{guard: guard, saved: saved, cluster: cluster, reads: reads, source: source, network: network, acks: newOutboxAcks(reads)}
}

func (o *Service) Create(ctx context.Context, request *connect.Request[messages.CreateRequest]) (*connect.Response[messages.ObjectResponse], error) {
	object, op := request.Msg.Object, "add"
	if object == nil {
		return nil, messages.Errorf(messages.Invalid, op, "object", "an object is required")
	}
	owner, err := rpc.Owner(object.Owner, request.Header())
	if err != nil {
		return nil, err
	}
	object = proto.CloneOf(object)
	object.Owner = owner
	if object.Id, err = idFor(op, object); err != nil {
		return nil, err
	}
	if err := checkNotEvaluator(op, object); err != nil {
		return nil, err
	}
	if p := object.GetProcessor(); p != nil && p.Module == "" && strings.HasPrefix(p.Gitrepo, messages.BuiltinPrefix) {
		p.Module, _ = messages.BuiltinOf(p.Gitrepo)
	}
	if err := checkSchedule(op, subjectOf(object.Kind, object.Name), object); err != nil {
		return nil, err
	}
	if err := checkSinkAddress(op, subjectOf(object.Kind, object.Name), object); err != nil {
		return nil, err
	}
	if err := o.unmaskSinkAddress(ctx, op, subjectOf(object.Kind, object.Name), "", object.GetSink()); err != nil {
		return nil, err
	}
	if err := o.checkSinkSocket(ctx, op, object); err != nil {
		return nil, err
	}
	if s := object.GetSocket(); s.GetScheduled() || s.GetScheduleData() != "" {
		if err := o.checkTickData(ctx, op, func(view kv.View) (*target.Socket, string) { return target.Future(view, object), s.GetScheduleData() }); err != nil {
			return nil, err
		}
	}
	create := &messages.Create{Object: object}
	if processor := object.GetProcessor(); processor != nil && object.Kind == messages.Kind_KIND_PROCESSOR && (!processor.BuiltinEcho || len(processor.Overrides) > 0) {
		processor.CommitLevel, processor.Serving = 0, nil // the model sets them
		if !processor.External {
			processor.ResolvedCommit = "" // a copy of another processor has new code
		}
		found, err := o.inspect(ctx, processor)
		if err != nil {
			return nil, rpc.Annotate(ctx, err, op, subjectOf(object.Kind, object.Name))
		}
		processor.ResolvedCommit, processor.CommitEdition, create.Functions = found.Commit, found.Edition, found.Functions
	}
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	response, err := o.change(bounded, create)
	return rpc.Respond(response, rpc.Annotate(ctx, err, op, subjectOf(object.Kind, object.Name)))
}

func (o *Service) Delete(ctx context.Context, request *connect.Request[messages.DeleteRequest]) (*connect.Response[messages.ObjectResponse], error) {
	m, op := request.Msg, "delete"
	if m.NewOwner != "" && m.Kind != messages.Kind_KIND_USER {
		return nil, messages.Errorf(messages.Invalid, op, subjectOf(m.Kind, m.Name), "the field new_owner applies only to users")
	}
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	if m.NewOwner != "" { // below, NOT_FOUND means that the object is already gone
		if _, err := o.find(bounded, op, messages.Kind_KIND_USER, m.NewOwner); err != nil {
			return nil, rpc.Annotate(ctx, err, op, subjectOf(m.Kind, m.Name))
		}
	}
	object, err := o.find(bounded, op, m.Kind, m.Name)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subjectOf(m.Kind, m.Name))
	}
	if err := checkNotEvaluator(op, object); err != nil {
		return nil, err
	}
	if !m.Force {
		if err := o.refuseNonEmpty(bounded, op, object); err != nil {
			return nil, rpc.Annotate(ctx, o.withForcedLoss(bounded, err, object, nil), op, subjectOf(m.Kind, m.Name))
		}
	}
	response, err := o.change(bounded, &messages.Delete{Kind: m.Kind, Name: object.Id, Force: m.Force, NewOwner: m.NewOwner})
	if errors.Is(err, messages.NotFound) {
		// It was there a moment ago: this command was carried out before, and
		// its answer lost, or somebody else deleted it. It is gone, as asked.
		response, err = &messages.ObjectResponse{Object: compose.Shown(object)}, nil
	}
	if !m.Force {
		err = o.withForcedLoss(bounded, err, object, nil)
	}
	return rpc.Respond(response, rpc.Annotate(ctx, err, op, subjectOf(m.Kind, m.Name)))
}

func (o *Service) Inspect(ctx context.Context, request *connect.Request[messages.InspectRequest]) (*connect.Response[messages.InspectResponse], error) {
	p := request.Msg.Processor
	if name := request.Msg.Of; name != "" {
		var err error
		if p, err = o.known(ctx, name, p); err != nil {
			return nil, rpc.Annotate(ctx, err, "inspect", "processor "+name)
		}
	}
	if p == nil {
		return nil, messages.Errorf(messages.Invalid, "inspect", "", "a processor is required")
	}
	if p.RunsExternally() {
		return nil, messages.Errorf(messages.Conflict, "inspect", request.Msg.Of, "the processor has no repository, because its external nodes bring its code")
	}
	response, err := o.inspectProject(ctx, p)
	if sockets := request.Msg.Sockets; err == nil && len(sockets) > 0 {
		err = o.checkSockets(ctx, p, response.Functions, sockets)
	}
	return rpc.Respond(response, rpc.Annotate(ctx, err, "inspect", "module "+p.Module))
}

// inspect looks at a processor's code for somebody who waits. That a repository
// cannot be reached is an answer for them: as UNAVAILABLE, which is about the
// network, the client would send the request to every node, again and again.
func (o *Service) inspect(ctx context.Context, p *messages.Processor) (*messages.InspectResponse, error) {
	if err := o.loadUpload(ctx, p, nil); err != nil {
		return nil, err
	}
	return o.inspectWith(ctx, p, o.guard.LendsKeys(ctx, p.Gitrepo))
}

// inspectWith is inspect with the files and keys of the node's own user, or without them.
func (o *Service) inspectWith(ctx context.Context, p *messages.Processor, keys bool) (*messages.InspectResponse, error) {
	if p.External { // its nodes report the functions, and the model refuses other code
		return &messages.InspectResponse{Commit: p.ResolvedCommit}, nil
	}
	found, err := o.parseInEdition(ctx, p, keys)
	if err == nil {
		found.Functions = withoutPlaceholders(found.Functions)
	}
	return found, err
}

// parse returns a processor's commit, and its functions with the parser's placeholders.
func (o *Service) parse(ctx context.Context, p *messages.Processor, keys bool) (string, []*messages.Function, error) {
	bounded, cancel := context.WithTimeout(ctx, lookPatience)
	defer cancel()
	if p.BuiltinEcho {
		return o.saved.Saved(bounded, p)
	}
	p = proto.CloneOf(p)
	p.Apart = !keys
	commit, functions, err := o.source.Inspect(bounded, p)
	return commit, functions, unreachable(ctx, err)
}

// unreachable changes the error about an unreachable repository to one that clients do not retry.
func unreachable(ctx context.Context, err error) error {
	var e *messages.Error
	if ctx.Err() == nil && errors.Is(err, messages.Unavailable) && errors.As(err, &e) {
		final := *e
		final.Kind = messages.ErrorKind_NOT_FOUND
		if final.Hint == "" {
			final.Hint = "check the address; it must be reachable from the node that handles the request"
		}
		err = &final
	}
	return err
}

func (o *Service) GetNetwork(ctx context.Context, _ *connect.Request[messages.GetNetworkRequest]) (*connect.Response[messages.NetworkInfo], error) {
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	info, err := o.network.Info(bounded)
	return rpc.Respond(info, rpc.Annotate(ctx, err, "describe", "network"))
}

// idFor is the id of a new object: a new UUID, or the one that the client made,
// so that it can send the same request again when it got no answer.
func idFor(op string, object *messages.Object) (string, error) {
	if object.Id == "" {
		return uuid.NewString(), nil
	}
	id, err := uuid.Parse(object.Id)
	if err != nil || id.String() != object.Id {
		return "", messages.Errorf(messages.Invalid, op, subjectOf(object.Kind, object.Name), "the id %.40q is not a UUID", object.Id)
	}
	return object.Id, nil
}

// find gives an object as the latest state has it, credentials included.
func (o *Service) find(ctx context.Context, op string, kind messages.Kind, name string) (*messages.Object, error) {
	var found *messages.Object
	err := o.reads.Latest(ctx, nil, func(view kv.View, _ uint64) error {
		object, ok := model.Get(view, kind, name)
		if !ok {
			return backend.NotFound(view, op, kind, name)
		}
		found = object
		return nil
	})
	return found, err
}

func subjectOf(kind messages.Kind, name string) string { return kind.Word() + " " + name }
