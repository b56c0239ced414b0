// Package target is what a call is sent to: a socket with the signature of its function, found in the
// model, and arguments that fit it.
package target

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/external"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// maxCachedSockets bounds the sockets whose readings are kept. When there are as
// many, all are dropped: those that are called often are soon there again.
const maxCachedSockets = 16 << 10

// Socket is what a call to a socket needs to know of it.
type Socket struct {
	ID   string
	Name string
	// Partition is the socket's home, until ForBatch or Locate has chosen a shard and set Stamp.
	Partition messages.GroupID
	Stamp     uint32
	Route     *messages.Route    // nil if the processor has no shards
	processor string             // ID
	shards    []messages.GroupID // that are open; nil if the processor has none
	isMethod  bool               // also if the socket is only expected
	function
}

// function is what a call to a socket needs to know of the function behind it,
// which many sockets may share.
type function struct {
	signature signature
	unchecked bool   // there is none to check the arguments against
	retired   bool   // it exists only in code that calls are pinned to
	mayReturn bool   // a retired function accepts calls, because versions switch without a command
	options   int    // see optionsPosition
	valueName string // with the setting batch: the parameter for a call's one value, if it can be passed by position
	saved     string // the document of a saved workflow
	class     string // for an actor's method, the processor's ID and the class's name
	readOnly  bool
	edition   uint32 // as in Task.edition

	Tables map[string]int32 // as in GetEditionResponse.tables
}

// Edition returns the edition of the socket's code. Code without a project table uses edition 1.
func (s *Socket) Edition() uint32 { return max(s.edition, 1) }

// IsReadOnly reports whether the socket's function is a read-only method.
func (s *Socket) IsReadOnly() bool { return s.readOnly }

// Lane returns a name that is equal for sockets whose calls must stay in one order.
func (s *Socket) Lane() string { return cmp.Or(s.class, s.ID) }

// Cache finds sockets in the model. What it read is kept until the model
// changes, since every call asks.
type Cache struct {
	// QuorumProblem is as in api.Config. Set it before the first request.
	QuorumProblem func(messages.GroupID) (why, remedy string)

	reads *backend.Reader
	keys  *shardquery.Keys

	mu        sync.Mutex
	changed   <-chan struct{}     // closed: what is known is old
	known     map[string]*Socket  // by the name or id that was asked for
	functions map[string]function // by task
	queues    map[string]*Queue   // by the name or id that was asked for
}

// NewCache makes a cache that knows no socket yet.
func NewCache(r *backend.Reader) *Cache {
	return &Cache{reads: r, keys: shardquery.NewKeys(r.QueryReplica)}
}

// Find gives a socket by name or id. When this node's replica does not have it,
// it may lag behind: then the latest state is asked.
func (s *Cache) Find(ctx context.Context, op, name string) (*Socket, error) {
	changed, t := s.current(name)
	if t != nil {
		return t, nil
	}
	var found *Socket
	err := s.reads.View(ctx, func(view kv.View, _ uint64) error {
		found = targetOf(view, name, func(socket *messages.Object) function { return s.function(changed, view, socket) })
		return nil
	})
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, "socket "+name)
	}
	if found == nil {
		return s.FindLatest(ctx, op, name)
	}
	s.keep(changed, name, found)
	return found, nil
}

// FindLatest gives a socket from a state that has all that was acknowledged.
func (s *Cache) FindLatest(ctx context.Context, op, name string) (found *Socket, err error) {
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	err = s.reads.Latest(bounded, nil, func(view kv.View, _ uint64) error {
		if found = Read(view, name); found == nil {
			if external.NeedsMixedMethods(view, name) {
				return messages.Errorf(messages.NotFound, op, "socket "+name, "no such socket").
					WithHint("only a version that is not current yet has this method; to call it during a rollout, run: flowcli update processor NAME --mixed-methods")
			}
			return backend.NotFound(view, op, messages.Kind_KIND_SOCKET, name)
		}
		return nil
	})
	return found, rpc.Annotate(ctx, err, op, "socket "+name)
}

// FindForReading is like Find, but also finds an expected socket by its name.
func (s *Cache) FindForReading(ctx context.Context, op, name string) (*Socket, error) {
	to, err := s.Find(ctx, op, name)
	if errors.Is(err, messages.NotFound) {
		_ = s.reads.View(ctx, func(view kv.View, _ uint64) error { // on failure, the first error stands
			if o, ok := model.Get(view, messages.Kind_KIND_SOCKET, name); ok {
				to, err = Read(view, o.Id), nil
			}
			return nil
		})
	}
	return to, err
}

// current gives what is known of a socket now, and the channel that tells its age.
func (s *Cache) current(name string) (changed <-chan struct{}, known *Socket) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.changed == nil || wake.Closed(s.changed) {
		s.changed = s.reads.Changed() // before any reading that is kept under it
		s.known, s.functions, s.queues = map[string]*Socket{}, map[string]function{}, map[string]*Queue{}
	}
	return s.changed, s.known[name]
}

// keep remembers a reading, unless the model has changed since changed was taken.
func (s *Cache) keep(changed <-chan struct{}, name string, t *Socket) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.changed != changed {
		return
	}
	if len(s.known) >= maxCachedSockets {
		clear(s.known)
	}
	s.known[name] = t
}

// function gives the function behind a socket, as of before changed was closed. It
// is remembered like the socket.
func (s *Cache) function(changed <-chan struct{}, view kv.View, socket *messages.Object) function {
	task := socket.GetSocket().GetTask()
	s.mu.Lock()
	f, known := s.functions[task]
	known = known && s.changed == changed
	s.mu.Unlock()
	if known {
		return f
	}
	f = readFunction(view, socket)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.changed == changed && len(s.functions) < maxCachedSockets {
		s.functions[task] = f
	}
	return f
}

// Read reads a socket and the signature of its function, or gives nil.
func Read(view kv.View, name string) *Socket {
	return targetOf(view, name, func(socket *messages.Object) function { return readFunction(view, socket) })
}

func targetOf(view kv.View, name string, functionOf func(socket *messages.Object) function) *Socket {
	object, ok := model.Get(view, messages.Kind_KIND_SOCKET, name)
	expected := model.IsExpected(view, object)
	if !ok || expected && name != object.Id { // only ExpectSocket reveals the ID
		return nil
	}
	t := &Socket{ID: object.Id, Name: object.Name, Partition: shard.Home(object.GetSocket(), shard.Routing), Route: model.Route(view, object),
		processor: object.GetSocket().GetProcessor(), function: functionOf(object)}
	t.isMethod = t.class != "" || object.GetSocket().GetKind().Method()
	if t.Route != nil {
		processor, _ := model.Get(view, messages.Kind_KIND_PROCESSOR, t.processor)
		t.shards = shard.Open(processor.GetProcessor())
	}
	if expected { // the caller's code may have another signature
		t.function = function{unchecked: true, edition: t.edition, options: t.options}
	}
	return t
}

func readFunction(view kv.View, socket *messages.Object) (f function) {
	processor, _ := model.Get(view, messages.Kind_KIND_PROCESSOR, socket.GetSocket().GetProcessor())
	task, ok := model.TaskOf(view, socket)
	f.retired, f.edition = task.GetTask().GetRetired(), task.GetTask().GetEdition()
	f.mayReturn = processor.GetProcessor().RunsExternally() &&
		(!processor.GetProcessor().RolledBack || f.retired && external.IsArrivingMethod(view, processor, task.GetTask().GetFunction()))
	if task.GetTask().GetKind().Method() {
		class, _ := messages.SplitMethod(task.GetTask().GetFunction())
		f.class = socket.GetSocket().GetProcessor() + "/" + class
		f.readOnly = task.GetTask().GetKind() == messages.FunctionKind_FUNCTION_READONLY_METHOD
	}
	f.Tables = tableParameters(view, task)
	f.saved = savedTree(processor, socket.GetSocket().GetFunction())
	if f.unchecked = !ok || takesAll(processor, task); !f.unchecked {
		f.signature = signature{function: socket.GetSocket().GetFunction(), parameters: givenByCaller(model.TaskArguments(view, task.Id))}
		f.options = optionsPosition(processor.GetProcessor().GetApp(), task.GetTask(), f.signature.parameters)
		if all := f.signature.parameters; socket.GetSocket().Batch > 0 && len(all) > 0 && all[0].GetArgument().Kind == messages.ArgumentKind_POSITIONAL_OR_KEYWORD {
			f.valueName = all[0].Name
		}
	}
	return f
}

// takesAll says whether the arguments of a function are not known: those of the built-in echo, and
// of what a decorator puts in its place.
func takesAll(processor, task *messages.Object) bool {
	return processor.GetProcessor().GetBuiltinEcho() && task.GetTask().GetCode() == "" || decorated(task.GetTask())
}

// givenByCaller leaves out the arguments that the worker gives.
func givenByCaller(parameters []*messages.Object) []*messages.Object {
	return slices.DeleteFunc(parameters, model.GivenByWorker)
}
