package root

import (
	"cmp"
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// Times at which everything in a fake network happens: 2021-09-13, as in the
// tables that the golden files show.
const (
	fakeReceived = 1631561419844512
	fakeStarted  = 1631561419847282
	fakeFinished = 1631561419885440
	fakeUpdated  = 1631561419885993
)

// fake is a network in memory behind the real API.
type fake struct {
	level uint32 // the feature level

	durable *fakeDurable // serves actors, mailboxes, journals and items; may be nil

	oldPassword string                   // what every Update must send
	deleted     *messages.ObjectResponse // its objects and workflows are added to each Delete's response

	cause string // that Get gives

	paused bool // the network is paused

	mayDoAll bool // otherwise joe has only READ

	node2Yields bool // node2 has transferred its leadership and its votes

	pinned string // the socket that an open workflow has a step of

	staleLists atomic.Int32 // how many more lists report that partition 2 has no quorum

	problem string // why partition 1 serves nobody
	messagesconnect.UnimplementedTasksHandler
	messagesconnect.UnimplementedObjectsHandler
	messagesconnect.UnimplementedAccessHandler

	mu      sync.Mutex
	objects []*messages.Object
	slots   []*messages.NodeSlots
	flow    []*messages.FlowSocket // where calls wait
	lost    error                  // in place of the slots
	stored  []string               // the data of the calls that Send has stored
	calls   []*messages.CallInfo   // oldest first
	atGates int64                  // messages at gates
	onWay   []*messages.CallInfo   // messages between partitions: each is a call after somebody has asked for its run

	protected          string // the ID of a call that the user may not cancel
	listsLackArguments bool   // as below level 16

	asked []proto.Message // the requests that came, in order
	users []string        // the user whom each named

	sources   map[string]string                                      // texts of the functions
	functions []string                                               // what Inspect finds
	statuses  []*messages.Object                                     // what Watch shows of a processor, one after the other
	related   []*messages.Object                                     // with each of them
	answer    func(*messages.RunRequest) (*messages.CallInfo, error) // what a call gives
	redriven  bool                                                   // the first dead letter was sent again before
	ends      <-chan struct{}                                        // Run answers when it is closed; nil: at once
	looked    func(*messages.CallInfo) *messages.CallInfo            // what GetCall shows of a call
	notices   []*messages.Notice                                     // what a listener hears
	cpus      int32                                                  // how many a new processor gets at most; 0: all it asks for
	gate      *messages.Gate                                         // of each socket
	conflicts int                                                    // updates that are refused since the version moved on
	compose   *fakeCompose                                           // nil: it has none
	metrics   *fakeMetrics                                           // nil: it has none
	tables    messagesconnect.TablesHandler                          // nil: it has none
	pages     bool                                                   // it serves some
	authority string                                                 // a file for the certificate: it serves HTTPS
	stop      func()                                                 // nobody answers there any more
	onNetwork func()                                                 // what happens each time that somebody looks at the network
}

// serveEmpty serves a method whose response is always empty.
func serveEmpty[Request, Response any](mux *http.ServeMux, procedure string) {
	mux.Handle(procedure, connect.NewUnaryHandlerSimple(procedure, func(context.Context, *Request) (*Response, error) { return new(Response), nil }))
}

// serve starts a fake network and gives its address.
func (f *fake) serve(t *testing.T) string {
	t.Helper()
	mux := http.NewServeMux()
	mux.Handle(messagesconnect.NewTasksHandler(f, connect.WithInterceptors(wireErrors{f})))
	mux.Handle(messagesconnect.NewObjectsHandler(f, connect.WithInterceptors(wireErrors{f})))
	mux.Handle(messagesconnect.NewAccessHandler(f, connect.WithInterceptors(wireErrors{f})))
	mux.Handle(messagesconnect.NewWorkflowsHandler(fakeWorkflows{f: f}, connect.WithInterceptors(wireErrors{f})))
	serveEmpty[messages.GetBlobUsageRequest, messages.BlobUsage](mux, messagesconnect.OperationsGetBlobUsageProcedure)
	serveEmpty[messages.ResumeRequest, messages.ObjectResponse](mux, messagesconnect.OperationsResumeProcedure)
	serveEmpty[messages.ImportRequest, messages.ImportResponse](mux, messagesconnect.OperationsImportProcedure)
	serveEmpty[messages.PruneIndexesRequest, messages.PruneIndexesResponse](mux, messagesconnect.ActorsPruneIndexesProcedure)
	serveEmpty[messages.PruneLimitsRequest, messages.PruneLimitsResponse](mux, messagesconnect.LimitsPruneProcedure)
	if f.durable != nil {
		f.durable.serve(mux, connect.WithInterceptors(wireErrors{f}))
	}
	if f.compose != nil {
		mux.Handle(messagesconnect.NewComposeHandler(f.compose, connect.WithInterceptors(wireErrors{f})))
	}
	if f.metrics != nil {
		mux.Handle(messagesconnect.NewMetricsHandler(f.metrics))
	}
	if f.tables != nil {
		mux.Handle(messagesconnect.NewTablesHandler(f.tables, connect.WithInterceptors(wireErrors{f})))
	}
	if f.pages {
		mux.HandleFunc("/ui/", func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Content-Type", "text/html") })
	}
	server := httptest.NewUnstartedServer(mux)
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetHTTP1(true)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	if f.authority != "" {
		server.EnableHTTP2 = true
		server.Config.Protocols.SetHTTP2(true)
		server.StartTLS()
		text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
		if err := os.WriteFile(f.authority, text, 0o600); err != nil {
			t.Fatal(err)
		}
	} else {
		server.Start()
	}
	t.Cleanup(server.Close)
	f.stop = func() {
		_ = server.Listener.Close()
		server.CloseClientConnections()
	}
	return server.Listener.Addr().String()
}

// wireErrors sends errors as the real API does, and notes what was asked.
type wireErrors struct{ fake *fake }

func (w wireErrors) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, r connect.AnyRequest) (connect.AnyResponse, error) {
		w.fake.note(r.Any().(proto.Message), r.Header().Get("Flow-User"))
		answer, err := next(ctx, r)
		return answer, onTheWire(err)
	}
}

// onTheWire is an error with its kind as a detail; nil stays nil, and so does what
// the protocol's own layer says.
func onTheWire(err error) error {
	if err == nil || errors.As(err, new(*connect.Error)) {
		return err
	}
	wire := connect.NewError(connect.CodeUnknown, err)
	if detail, bad := connect.NewErrorDetail(messages.InfoOf(err)); bad == nil {
		wire.AddDetail(detail)
	}
	return wire
}

func (w wireErrors) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

func (w wireErrors) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error { return onTheWire(next(ctx, conn)) }
}

func (f *fake) note(m proto.Message, user string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.asked = append(f.asked, proto.Clone(m))
	f.users = append(f.users, user)
}

// last is the latest request of a type.
func last[M proto.Message](t *testing.T, f *fake) M {
	t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, m := range slices.Backward(f.asked) {
		if found, ok := m.(M); ok {
			return found
		}
	}
	var none M
	t.Fatalf("nobody sent a %T", none)
	return none
}

// requests returns the number of requests of a type.
func requests[M proto.Message](f *fake) (n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, m := range f.asked {
		if _, ok := m.(M); ok {
			n++
		}
	}
	return n
}

func (f *fake) find(kind messages.Kind, name string) (*messages.Object, error) {
	for _, o := range f.objects {
		if o.Kind == kind && (o.Name == name || o.Id == name) {
			return o, nil
		}
	}
	word := strings.ToLower(strings.TrimPrefix(kind.String(), "KIND_"))
	return nil, messages.Errorf(messages.NotFound, "get", word+" "+name, "there is no such %s", word)
}

func (f *fake) add(o *messages.Object) *messages.Object {
	o.Id = fmt.Sprintf("00000000-0000-4000-8000-%012d", len(f.objects)+1)
	o.Created, o.Lastupdated, o.Version = fakeReceived, fakeUpdated, uint64(len(f.objects)+1)
	o.Status = cmp.Or(o.Status, "ready")
	f.objects = append(f.objects, o)
	return o
}

func (f *fake) Create(_ context.Context, r *connect.Request[messages.CreateRequest]) (*connect.Response[messages.ObjectResponse], error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	o := proto.CloneOf(r.Msg.Object)
	if _, err := f.find(o.Kind, o.Name); err == nil {
		return nil, messages.Errorf(messages.Conflict, "add", o.Name, "the name is taken")
	}
	if o.Kind == messages.Kind_KIND_SOCKET {
		if _, err := f.find(messages.Kind_KIND_PROCESSOR, o.GetSocket().Processor); err != nil {
			return nil, err
		}
	}
	if p := o.GetProcessor(); p != nil && f.cpus > 0 {
		p.Shortfall = max(0, p.Concurrency-f.cpus)
	}
	return connect.NewResponse(&messages.ObjectResponse{Object: f.add(o)}), nil
}

func (f *fake) Update(_ context.Context, r *connect.Request[messages.UpdateRequest]) (*connect.Response[messages.ObjectResponse], error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	o, err := f.find(r.Msg.Kind, r.Msg.Name)
	if err != nil {
		return nil, err
	}
	if r.Msg.OldPassword != f.oldPassword {
		return nil, messages.Errorf(messages.Denied, "update", o.Name, "it needs the current password")
	}
	if f.conflicts > 0 {
		f.conflicts--
		return nil, messages.Errorf(messages.Conflict, "update", o.Name, "its version moved on")
	}
	for _, path := range r.Msg.Fields {
		to, from := o.ProtoReflect(), r.Msg.Object.ProtoReflect()
		name := path
		if spec, rest, nested := strings.Cut(path, "."); nested {
			step := to.Descriptor().Fields().ByName(protoreflect.Name(spec))
			to, from, name = to.Mutable(step).Message(), from.Get(step).Message(), rest
		}
		field := to.Descriptor().Fields().ByName(protoreflect.Name(name))
		if to.Clear(field); from.Has(field) {
			to.Set(field, from.Get(field))
		}
	}
	if o.Kind == messages.Kind_KIND_TASK { // as the API does: the code is the processor's
		if o, err = f.find(messages.Kind_KIND_PROCESSOR, o.GetTask().GetProcessor()); err != nil {
			return nil, err
		}
	}
	return connect.NewResponse(&messages.ObjectResponse{Object: o}), nil
}

func (f *fake) Delete(_ context.Context, r *connect.Request[messages.DeleteRequest]) (*connect.Response[messages.ObjectResponse], error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	o, err := f.find(r.Msg.Kind, r.Msg.Name)
	if err != nil {
		return nil, err
	}
	f.objects = slices.DeleteFunc(f.objects, func(other *messages.Object) bool { return other == o })
	return connect.NewResponse(&messages.ObjectResponse{Object: o, Objects: f.deleted.GetObjects(), Cancelled: f.deleted.GetCancelled()}), nil
}

func (f *fake) Get(_ context.Context, r *connect.Request[messages.GetRequest]) (*connect.Response[messages.ObjectResponse], error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	o, err := f.find(r.Msg.Kind, r.Msg.Name)
	if err != nil {
		return nil, err
	}
	response := &messages.ObjectResponse{Object: o, Cause: f.cause}
	if o.Kind == messages.Kind_KIND_SOCKET {
		response.Gate, response.Pinned = f.gate, r.Msg.Pins && o.Name == f.pinned
	}
	for _, other := range f.objects {
		if d := other.GetDeployment(); d != nil && d.Processor == o.Id {
			response.Related = append(response.Related, other)
		}
	}
	return connect.NewResponse(response), nil
}

func (f *fake) List(_ context.Context, r *connect.Request[messages.ListRequest]) (*connect.Response[messages.ListResponse], error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	response := &messages.ListResponse{}
	if name, ok := strings.CutPrefix(r.Msg.Filter, "processor="); ok {
		if _, err := f.find(messages.Kind_KIND_PROCESSOR, name); err != nil {
			return nil, err
		}
	}
	for _, o := range f.objects {
		if o.Kind == r.Msg.Kind && f.passes(o, r.Msg.Filter) {
			response.Objects = append(response.Objects, o)
		}
	}
	slices.SortFunc(response.Objects, func(a, b *messages.Object) int { return cmp.Compare(a.Name, b.Name) })
	response.Total = int64(len(response.Objects))
	for r.Msg.PageToken != "" && len(response.Objects) > 0 && response.Objects[0].Name <= r.Msg.PageToken {
		response.Objects = response.Objects[1:]
	}
	if rows := int(r.Msg.Rows); rows > 0 && len(response.Objects) > rows {
		response.Objects = response.Objects[:rows]
		response.NextPageToken = response.Objects[rows-1].Name
	}
	return connect.NewResponse(response), nil
}

func (f *fake) passes(o *messages.Object, filter string) bool {
	name, ok := strings.CutPrefix(filter, "processor=")
	return !ok || cmp.Or(o.GetSocket().GetProcessor(), o.GetTask().GetProcessor()) == name
}

func (f *fake) Control(_ context.Context, r *connect.Request[messages.ControlRequest]) (*connect.Response[messages.ObjectResponse], error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	o, err := f.find(messages.Kind_KIND_PROCESSOR, r.Msg.Processor)
	if err != nil {
		return nil, err
	}
	o.RequestedStatus = map[string]string{"stop": "stopped", "pause": "paused"}[r.Msg.Action]
	o.RequestedStatus = cmp.Or(o.RequestedStatus, "running")
	return connect.NewResponse(&messages.ObjectResponse{Object: o}), nil
}

func (f *fake) Inspect(_ context.Context, r *connect.Request[messages.InspectRequest]) (*connect.Response[messages.InspectResponse], error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if r.Msg.Of == "" && r.Msg.Processor.GetModule() == "" {
		return nil, messages.Errorf(messages.Invalid, "find module", "", "no module was given")
	}
	if f.functions == nil {
		return nil, messages.Errorf(messages.NotFound, "inspect", "module", "there is no such module").WithHint("there are: pyfi.processors.sample")
	}
	response := &messages.InspectResponse{Commit: "0123456789abcdef0123456789abcdef01234567"}
	for _, name := range f.functions {
		response.Functions = append(response.Functions, &messages.Function{Name: name, Source: f.sources[name]})
	}
	return connect.NewResponse(response), nil
}

func (f *fake) Watch(ctx context.Context, r *connect.Request[messages.GetRequest], stream *connect.ServerStream[messages.ObjectResponse]) error {
	for _, o := range f.statuses {
		if err := stream.Send(&messages.ObjectResponse{Object: o, Related: f.related, Cause: f.cause}); err != nil {
			return err
		}
	}
	<-ctx.Done()
	return ctx.Err()
}

// Login knows one password.
func (f *fake) Login(_ context.Context, r *connect.Request[messages.LoginRequest]) (*connect.Response[messages.Credential], error) {
	if r.Msg.Password != "12345" {
		return nil, messages.Errorf(messages.Denied, "log in", "user "+r.Msg.User, "the name or the password is wrong")
	}
	return connect.NewResponse(&messages.Credential{Token: "flow_id1_" + r.Msg.User, Id: "id1", User: r.Msg.User}), nil
}

// WhoAmI is that of an open network, unless a token comes.
func (f *fake) WhoAmI(_ context.Context, r *connect.Request[messages.WhoAmIRequest]) (*connect.Response[messages.Identity], error) {
	token, ok := strings.CutPrefix(r.Header().Get("Authorization"), "Bearer flow_id1_")
	if !ok {
		return connect.NewResponse(&messages.Identity{Access: "open"}), nil
	}
	return connect.NewResponse(&messages.Identity{Access: "closed", User: token, Token: "id1", Roles: []string{"viewer"}, Privileges: []string{"READ"}}), nil
}

func (f *fake) RevokeTokens(_ context.Context, r *connect.Request[messages.RevokeTokensRequest]) (*connect.Response[messages.RevokeTokensResponse], error) {
	return connect.NewResponse(&messages.RevokeTokensResponse{Revoked: r.Msg.Ids}), nil
}

func (f *fake) Can(_ context.Context, r *connect.Request[messages.CanRequest]) (*connect.Response[messages.CanResponse], error) {
	return connect.NewResponse(&messages.CanResponse{Allowed: r.Msg.Right == "READ" || f.mayDoAll, Why: "joe has READ"}), nil
}

func (f *fake) ListSlots(context.Context, *connect.Request[messages.ListSlotsRequest]) (*connect.Response[messages.ListSlotsResponse], error) {
	if f.lost != nil {
		return nil, f.lost
	}
	return connect.NewResponse(&messages.ListSlotsResponse{Nodes: f.slots}), nil
}

// Explain knows the calls that have waited for the longest.
func (f *fake) Explain(_ context.Context, r *connect.Request[messages.ExplainRequest]) (*connect.Response[messages.Explanation], error) {
	for _, at := range f.flow {
		if at.Oldest.GetId() == r.Msg.Id {
			return connect.NewResponse(at.Oldest), nil
		}
	}
	return nil, messages.Errorf(messages.NotFound, "explain", "call "+r.Msg.Id, "there is no such call")
}

func (f *fake) Topology(context.Context, *connect.Request[messages.TopologyRequest]) (*connect.Response[messages.TopologyResponse], error) {
	return connect.NewResponse(&messages.TopologyResponse{Sockets: f.flow, Total: int64(len(f.flow))}), nil
}

func (f *fake) GetNetwork(context.Context, *connect.Request[messages.GetNetworkRequest]) (*connect.Response[messages.NetworkInfo], error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.onNetwork != nil {
		f.onNetwork()
	}
	info := &messages.NetworkInfo{NetworkId: "6f1c", Name: "flow", LossesTolerated: 1, Version: "1.0", Cpus: 6, CpusUsed: 5, FeatureLevel: f.level, Paused: f.paused}
	for _, o := range f.objects {
		if o.Kind == messages.Kind_KIND_NODE {
			info.Nodes = append(info.Nodes, o)
		}
	}
	info.Groups = []*messages.GroupInfo{
		{Group: 0, Leader: "node1", Voters: []string{"node1", "node2", "node3"}, Applied: 12, LossesTolerated: 1},
		{Group: 1, Leader: "node2", Voters: []string{"node1", "node2", "node3"}, Applied: 40, LossesTolerated: 1, Calls: 7, Queued: 2, Running: 1},
	}
	if f.node2Yields {
		for _, g := range info.Groups {
			g.Leader, g.Voters = "node1", []string{"node1"}
		}
	}
	if f.problem != "" {
		info.SeenBy, info.Age, info.Unreachable = "node1", 2500, []string{"node2", "node3"}
		info.Groups[1].Problem = f.problem
	}
	return connect.NewResponse(info), nil
}

// run carries out a call: by default it gives the first argument back.
func (f *fake) run(r *messages.RunRequest) (*messages.CallInfo, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if _, err := f.find(messages.Kind_KIND_SOCKET, r.Socket); err != nil {
		return nil, err
	}
	if f.answer != nil {
		return f.answer(r)
	}
	call := fakeCall(r.Socket, len(f.calls)+1)
	result := r.GetData()
	if len(r.Positional) > 0 {
		result = r.Positional[0]
	}
	call.Result = &result
	f.calls = append(f.calls, call)
	return call, nil
}

// fakeCall is a call that has finished.
func fakeCall(socket string, n int) *messages.CallInfo {
	result := fmt.Sprint(n)
	return &messages.CallInfo{
		Id: fmt.Sprintf("0193a1b2-c3d4-7001-8f00-%012d", n), Name: socket, Socket: socket, State: "finished", Owner: "postgres",
		Received: fakeReceived, Started: fakeStarted, Finished: fakeFinished, Lastupdated: fakeUpdated,
		Tracking: fmt.Sprintf("0193a1b2-c3d4-7001-8f00-%012d", n), Attempts: 1, Result: &result,
		Events: []*messages.Event{
			{Name: "received", Time: fakeReceived},
			{Name: "prerun", Time: fakeStarted, Attempt: 1, Node: "node1"},
			{Name: "postrun", Time: fakeFinished, Note: "ran 98µs", Attempt: 1, Node: "node1"},
		},
	}
}

func (f *fake) Run(ctx context.Context, r *connect.Request[messages.RunRequest]) (*connect.Response[messages.CallInfo], error) {
	call, err := f.run(r.Msg)
	if err != nil {
		return nil, err
	}
	if f.ends != nil {
		select {
		case <-f.ends:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return connect.NewResponse(call), nil
}

// Send stores calls, which run when Stream waits for them.
func (f *fake) Send(_ context.Context, r *connect.Request[messages.SendRequest]) (*connect.Response[messages.SendResponse], error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	response := new(messages.SendResponse)
	for _, item := range r.Msg.Items {
		f.stored = append(f.stored, item.Run.GetData())
		response.Results = append(response.Results, &messages.SendResult{Id: item.Run.Id, State: "queued"})
	}
	return connect.NewResponse(response), nil
}

// Stream answers what came together in the opposite order.
func (f *fake) Stream(_ context.Context, stream *connect.BidiStream[messages.StreamRequest, messages.StreamResponse]) error {
	for {
		frame, err := stream.Receive()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		for _, m := range slices.Backward(append([]*messages.StreamRequest{frame}, frame.More...)) {
			f.note(m.Run, "")
			answer := &messages.StreamResponse{Tag: m.Tag}
			if answer.Call, err = f.run(m.Run); err != nil {
				answer.Error = messages.InfoOf(err)
			}
			if err := stream.Send(answer); err != nil {
				return err
			}
		}
	}
}

func (f *fake) Submit(_ context.Context, r *connect.Request[messages.RunRequest]) (*connect.Response[messages.SubmitResponse], error) {
	call, err := f.run(r.Msg)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&messages.SubmitResponse{Id: call.Id, State: "queued"}), nil
}

func (f *fake) call(id string) (*messages.CallInfo, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, c := range f.calls {
		if c.Id == id {
			return c, nil
		}
	}
	return nil, messages.Errorf(messages.NotFound, "get", "call "+id, "there is no such call")
}

func (f *fake) Result(_ context.Context, r *connect.Request[messages.ResultRequest]) (*connect.Response[messages.CallInfo], error) {
	call, err := f.call(r.Msg.Id)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(call), nil
}

func (f *fake) GetCall(_ context.Context, r *connect.Request[messages.GetCallRequest]) (*connect.Response[messages.CallInfo], error) {
	call, err := f.call(r.Msg.Id)
	if err != nil {
		return nil, err
	}
	if f.looked != nil {
		call = f.looked(call)
	}
	return connect.NewResponse(call), nil
}

func (f *fake) Logs(_ context.Context, r *connect.Request[messages.LogsRequest]) (*connect.Response[messages.LogsResponse], error) {
	call, err := f.call(r.Msg.Id)
	if err != nil {
		return nil, err
	}
	logs := &messages.LogsResponse{Call: call}
	if call.Log != "" {
		logs.Logs = []*messages.AttemptLog{{Attempt: 1, Text: call.Log}}
	}
	return connect.NewResponse(logs), nil
}

func (f *fake) CancelCall(_ context.Context, r *connect.Request[messages.CancelCallRequest]) (*connect.Response[messages.CallInfo], error) {
	if r.Msg.Id == f.protected {
		return nil, errProtected
	}
	call, err := f.call(r.Msg.Id)
	if err != nil {
		return nil, err
	}
	if !view.HasEnded(call) {
		f.mu.Lock()
		defer f.mu.Unlock()
		call.State = "cancelled"
	}
	return connect.NewResponse(call), nil
}

// CancelCalls fails as a whole if the user may not cancel one of the calls.
func (f *fake) CancelCalls(ctx context.Context, r *connect.Request[messages.CancelCallsRequest]) (*connect.Response[messages.CancelCallsResponse], error) {
	if slices.Contains(r.Msg.Ids, f.protected) {
		return nil, errProtected
	}
	response := &messages.CancelCallsResponse{}
	for _, id := range r.Msg.Ids {
		call, err := f.CancelCall(ctx, connect.NewRequest(&messages.CancelCallRequest{Id: id}))
		if err != nil {
			return nil, err
		}
		response.Calls = append(response.Calls, &messages.CancelledCall{Id: id, State: call.Msg.State})
	}
	return connect.NewResponse(response), nil
}

var errProtected = messages.Errorf(messages.Denied, "cancel", "call", "the permission CANCEL_TASK is missing")

func (f *fake) ListCalls(_ context.Context, r *connect.Request[messages.ListCallsRequest]) (*connect.Response[messages.ListCallsResponse], error) {
	if r.Msg.Arguments && f.listsLackArguments {
		return nil, messages.Errorf(messages.Conflict, "list", "calls", "upgrade required").WithCode(messages.ErrorCode_UPGRADE_REQUIRED)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	var chosen []*messages.CallInfo
	for _, c := range slices.Backward(f.calls) {
		if (!r.Msg.Workflows || c.IsWorkflow) && (!r.Msg.Durable || c.Kind.Durable()) && (r.Msg.Socket == "" || c.Socket == r.Msg.Socket) && (r.Msg.Tracking == "" || c.Tracking == r.Msg.Tracking) &&
			(!r.Msg.Unfinished || !view.HasEnded(c)) && (len(r.Msg.States) == 0 || slices.Contains(r.Msg.States, c.State)) {
			if c = proto.CloneOf(c); !r.Msg.Arguments {
				c.Arguments = nil
			}
			chosen = append(chosen, c)
		}
	}
	if r.Msg.Ascend {
		slices.Reverse(chosen)
	}
	total := len(chosen)
	from, _ := strconv.Atoi(r.Msg.PageToken)
	from = min(total, from+int((max(r.Msg.Page, 1)-1)*r.Msg.Rows))
	chosen = chosen[from:]
	chosen = chosen[:min(len(chosen), int(r.Msg.Rows))]
	response := &messages.ListCallsResponse{Calls: chosen, Total: int64(total), AtGates: f.atGates}
	if f.staleLists.Add(-1) >= 0 {
		response.AsOf = []*messages.Position{{Group: 1, Index: 40}, {Group: 2}}
	}
	if next := from + len(chosen); len(chosen) > 0 && next < total {
		response.NextPageToken = strconv.Itoa(next)
	}
	if r.Msg.Unfinished && len(f.onWay) > 0 {
		response.UnderWay = int64(len(f.onWay))
		f.calls, f.onWay = append(f.calls, f.onWay[0]), f.onWay[1:]
	}
	return connect.NewResponse(response), nil
}
