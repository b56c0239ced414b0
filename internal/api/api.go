// Package api serves the public API of messages/api.proto: it names the owner
// of a request, checks what it asks for against the model, hands it to the
// cluster, and tells the outcome, errors included, in words that survive the
// wire. One port serves gRPC, Connect, and JSON over plain HTTP POST.
package api

import (
	"context"
	"io/fs"
	"log/slog"
	"net/http"
	"slices"

	"connectrpc.com/connect"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/elasticcode/flow/internal/api/admission"
	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/blobs"
	"github.com/elasticcode/flow/internal/api/bulk"
	"github.com/elasticcode/flow/internal/api/calls"
	"github.com/elasticcode/flow/internal/api/compose"
	"github.com/elasticcode/flow/internal/api/endpoints"
	"github.com/elasticcode/flow/internal/api/erasures"
	"github.com/elasticcode/flow/internal/api/exports"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/journals"
	"github.com/elasticcode/flow/internal/api/keyed"
	"github.com/elasticcode/flow/internal/api/letters"
	"github.com/elasticcode/flow/internal/api/levelgate"
	"github.com/elasticcode/flow/internal/api/listen"
	"github.com/elasticcode/flow/internal/api/live"
	"github.com/elasticcode/flow/internal/api/metrics"
	"github.com/elasticcode/flow/internal/api/objects"
	"github.com/elasticcode/flow/internal/api/operations"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/scoped"
	"github.com/elasticcode/flow/internal/api/stream"
	"github.com/elasticcode/flow/internal/api/tables"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/internal/api/tasks"
	"github.com/elasticcode/flow/internal/api/webhooks"
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// MaxMessage bounds the bytes of one request, or of one frame of a stream: in JSON a text may be twice as long.
const MaxMessage = 2*messages.MaxValue + 1<<20

// The sizes in bytes from which responses are compressed. Compressing a smaller one costs more than it
// saves. The lower limit is for the lists that the web UI polls every second, whose rows are much alike.
const (
	compressFrom      = 64 << 10
	compressModelFrom = 4 << 10
)

// Config is what the API knows of its node. The zero Config works.
type Config struct {
	Node    messages.NodeID
	Name    func() string // the node's; nil: it has none
	Version string
	Logger  *slog.Logger // nil: none

	// Connections is how many may be open at one time; 0: maxConnections, which is the most.
	Connections int

	// WebSockets limits the open WebSockets of pages, which do not count as connections. If it is 0, the limit is 1,024.
	WebSockets int
	// SendPresence sends presence to the API of another server. If it is nil, there are no other servers.
	SendPresence func(messages.NodeID, *messages.Presence)

	// Ready says whether the node serves, with a report for /readyz. nil: always.
	Ready func() (ready bool, report any)

	// AtMinLevel reports whether all groups have reached messages.MinLevel. Until then, the API serves only
	// status and administration. If it is nil, they have.
	AtMinLevel func() bool

	// Levels has the feature levels of methods and fields. If it is nil, they come from the options in
	// messages/api.proto and its imports.
	Levels *levelgate.Rules

	// Hosts are names that lead here, besides the machine's and the node's own: browsers may use them.
	Hosts []string

	// Pages are sites whose web pages may call functions over HTTP: https://shop.example. None: no other than the node's.
	Pages []string

	// UI are the files of the web UI, served at /ui/. nil: there is none.
	UI fs.FS

	// Mounted has handlers, by path, that do their own authentication. No middleware applies to them.
	Mounted map[string]http.Handler

	// Backup writes backups of the network. nil: there are none.
	Backup operations.Backup

	// Snapshots holds partitions for an export. If it is nil, there are no exports.
	Snapshots exports.Snapshots

	// Blobs stores the data of blobs. Uploads and downloads need it.
	Blobs blobs.Store
	// Uploads stores the commits of local repositories. If it is nil, they are rejected.
	Uploads Uploads
	// CheckBlobStore tests an S3 address with the named secret. It may be nil.
	CheckBlobStore func(ctx context.Context, address, secret string) error
	// CheckBackup tests the keys and the bucket in a network's backup settings. It may be nil.
	CheckBackup func(context.Context, *messages.Network) error
	// QueryLeader sends a query to a partition's leader. If it is nil, sources have no reports.
	QueryLeader func(context.Context, *messages.QueryRequest) (*messages.QueryResponse, error)
	// QuorumProblem returns why a partition lacks a quorum, and a remedy, or empty strings. It may be nil.
	QuorumProblem func(messages.GroupID) (why, remedy string)
	// SQL runs the statements of flow.v1.Tables. nil: nothing does.
	SQL tables.Engine

	// Expressions checks and previews the expressions of workflows. If nil, they are rejected.
	Expressions Expressions

	// Reader runs reads of actors. If it is nil, they become ordinary calls.
	Reader tasks.Reader

	// Traced says that the node tells a collector of traces.
	Traced bool

	// Access says who may do what, as far as the node knows it by itself.
	Access Access

	// Metrics are served at /metrics, with the API's own among them. nil: none are.
	Metrics *prometheus.Registry

	// SocketTotals returns the data for the per-socket series of /metrics, by socket ID. It may be nil.
	SocketTotals func() map[string]*metric.Row
	// SocketProblems returns the retrying sockets of the partitions that this node leads. It may be nil.
	SocketProblems func() []*messages.SocketActivity

	// Demand returns what processors and schedulers need. If it is nil, nothing is reported.
	Demand func(context.Context) (*messages.DemandReport, error)
}

// What the API stands on: node fills these interfaces.
type (
	Cluster = backend.Cluster
	Model   = backend.Model
	Source  = backend.Source
	Network = backend.Network
	Uploads = backend.Uploads

	Expressions = tasks.Expressions
)

// API is the whole API. Serve serves it.
type API struct {
	http.Handler
	guard       *guard.Guard
	levels      levelChecker
	tasks       callStarter
	blobs       blobAuthorizer
	objects     manifestReviewer
	direct      *direct
	hub         liveHub
	endUsers    interface{ Close() }
	connections int // Config.Connections
}

// These interfaces hide the services' handlers. If a field of API led to a handler, every package that
// uses an API would compile Connect's generic types again.
type (
	callStarter interface {
		Answer(ctx context.Context, call messages.CallID, document, input []byte) (*messages.StartWorkflow, error)
		Deliver(context.Context, tasks.Delivery) (*messages.SubmitResponse, error)
		ResolveRequests(context.Context, tasks.RequestGuard, tasks.Requester, []*messages.Request) error
	}
	blobAuthorizer interface {
		Allow(ctx context.Context, call messages.CallID, processor string, urls []string) ([]messages.Reference, error)
	}
	levelChecker interface {
		CheckMinLevel(context.Context) error
	}
	liveHub interface {
		Server() string
		ReceivePresence(*messages.Presence)
		Close()
	}
	manifestReviewer interface {
		ReviewManifest(context.Context, objects.Review) error
	}
)

// ReviewManifest checks what new code would remove or misread, and proposes the verdict.
func (a *API) ReviewManifest(ctx context.Context, review objects.Review) error {
	if err := a.levels.CheckMinLevel(ctx); err != nil {
		return err
	}
	return a.objects.ReviewManifest(ctx, review)
}

// VisitServer returns the name that this server has in its visits.
func (a *API) VisitServer() string { return a.hub.Server() }

// ReceivePresence handles what another server has passed to Config.SendPresence.
func (a *API) ReceivePresence(m *messages.Presence) { a.hub.ReceivePresence(m) }

// New makes the API of a node.
func New(config Config, cluster Cluster, replica Model, source Source, network Network) *API {
	if config.Logger == nil {
		config.Logger = slog.New(slog.DiscardHandler)
	}
	if config.Name == nil {
		config.Name = func() string { return "" }
	}
	if config.Demand == nil {
		config.Demand = func(context.Context) (*messages.DemandReport, error) { return &messages.DemandReport{}, nil }
	}
	running, waiting := new(admission.InFlight), new(admission.InFlight) // to run something, for results
	cluster = changeTracker{cluster}
	reader := backend.NewReader(cluster, replica)
	sockets := target.NewCache(reader)
	sockets.QuorumProblem = config.QuorumProblem
	levels := levelgate.New(config.Levels, reader, config.AtMinLevel)
	var (
		dead *letters.Service
		runs *calls.Service
	)
	asks := config.guard(cluster, reader)
	asks.Call = func(ctx context.Context, id string) (*messages.Call, error) { return dead.Whose(ctx, id) }
	asks.InRun = func(ctx context.Context, run string, sight *messages.Sight) (bool, error) {
		return runs.InRun(ctx, run, sight)
	}
	asks.Tree = func(ctx context.Context, id string) (string, error) { return dead.Tree(ctx, id) }
	guard := guard.New(asks)
	calls := calls.New(cluster, network, reader, sockets, guard, waiting, config.Logger)
	calls.Traced, runs = config.Traced, calls
	dead = letters.New(calls, cluster, reader, sockets, guard)
	tasks := tasks.New(calls, cluster, reader, sockets, running)
	tasks.Guard, tasks.Levels, tasks.Reader, tasks.QueryLeader = guard, levels, config.Reader, config.QueryLeader
	handler := &tasksHandler{
		tasks, calls,
		dead,
		stream.New(tasks, calls, cluster, sockets, running, guard, levels, config.Logger),
		listen.New(cluster, reader),
		bulk.New(tasks, calls, cluster, sockets, waiting, guard, levels, config.Logger),
		erasures.New(cluster, reader),
	}

	paths := newPaths()
	errors := rpc.NewErrorMapper(config.Logger)
	calls.Blobs = blobs.New(config.Blobs, cluster, reader, sockets, guard, errors)
	options := []connect.HandlerOption{
		connect.WithInterceptors(errors, stream.Heartbeats(), guard, levels, connect.UnaryInterceptorFunc(repeatForNewShards)),
		connect.WithRequestGate(admission.RefuseOverload(running)),
		connect.WithReadMaxBytes(MaxMessage),
		connect.WithCodec(messages.Codec{}),
		connect.WithCodec(jsonCodec{jsonName}),
		connect.WithCodec(jsonCodec{jsonUTF8}),
		connect.WithCompressMinBytes(compressFrom),
		connect.WithRecover(rpc.Recovered(config.Logger)),
	}
	polled := slices.Concat(options, []connect.HandlerOption{connect.WithCompressMinBytes(compressModelFrom)})
	tasksPrefix, callHandler := messagesconnect.NewTasksHandler(handler, options...)
	_, listHandler := messagesconnect.NewTasksHandler(handler, polled...)
	paths.service(tasksPrefix, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == messagesconnect.TasksListCallsProcedure {
			listHandler.ServeHTTP(w, r)
		} else {
			callHandler.ServeHTTP(w, r)
		}
	}))
	model := objects.New(cluster, reader, source, network, guard, tasks)
	model.IsLost = sockets.IsLost
	model.Blobs, model.Levels, model.Uploads = calls.Blobs, levels, config.Uploads
	model.CheckBlobStore, model.CheckBackup, model.QueryLeader = config.CheckBlobStore, config.CheckBackup, config.QueryLeader
	tasks.Expressions, tasks.Evaluator = config.Expressions, model
	stored := metrics.New(cluster, reader, guard)
	stored.Demand, calls.Demand = config.Demand, config.Demand
	paths.service(messagesconnect.NewObjectsHandler(objectsHandler{model, stored.History()}, polled...))
	paths.service(messagesconnect.NewMetricsHandler(stored, polled...))
	paths.service(messagesconnect.NewComposeHandler(compose.New(objects.Composing{Service: model}), options...))
	mailboxes, actors := keyed.New(cluster, reader, calls.Blobs)
	hub := live.New(live.Config{Node: config.Node, Cluster: cluster, Reads: reader, Runner: tasks, Send: config.SendPresence})
	actors.Hub = hub
	paths.service(messagesconnect.NewMailboxesHandler(mailboxes, options...))
	paths.service(messagesconnect.NewLimitsHandler(keyed.NewLimits(cluster, reader), options...))
	paths.service(messagesconnect.NewActorsHandler(actorsHandler{actors, tasks, hub}, options...))
	durable := journals.New(calls, cluster, reader, waiting, guard)
	paths.service(messagesconnect.NewJournalsHandler(durable, options...))
	paths.service(messagesconnect.NewRecordingsHandler(durable.Recordings(guard), options...))
	paths.service(messagesconnect.NewGeneratorsHandler(durable, options...))
	paths.service(messagesconnect.NewTablesHandler(tables.New(config.SQL, tables.Sources{Calls: calls, Letters: dead, Objects: model, Actors: actors, Metrics: stored, Guard: guard, Levels: levels,
		Partitions: reader.Partitions, IsLost: sockets.IsLost}), options...))
	paths.service(messagesconnect.NewOperationsHandler(operationsHandler{operations.New(cluster, replica, config.Backup), calls.Blobs, exports.New(cluster, reader, calls.Blobs, config.Snapshots)}, options...))
	paths.service(serveAccess(guard, options))
	paths.service(messagesconnect.NewWorkflowsHandler(tasks.Workflows(), polled...))
	memory := admission.NewBudget()
	submit := levelgate.Checked(levels, messagesconnect.TasksSubmitProcedure, tasks.Submit)
	inProcess := &direct{guard: guard, errors: errors, overload: admission.RefuseOverload(running), memory: memory, logger: config.Logger,
		methods: map[string]connect.UnaryFunc{
			messagesconnect.TasksRunProcedure:    unary(levelgate.Checked(levels, messagesconnect.TasksRunProcedure, tasks.Run)),
			messagesconnect.TasksSubmitProcedure: unary(submit),
			messagesconnect.TasksResultProcedure: unary(levelgate.Checked(levels, messagesconnect.TasksResultProcedure, calls.Result)),
			messagesconnect.ActorsReadProcedure:  unary(levelgate.Checked(levels, messagesconnect.ActorsReadProcedure, tasks.Read)),
		}}
	functions := endpoints.New(reader, guard, calls.Blobs, paths.mux, inProcess.serve)
	paths.endpoints = functions.Serve
	paths.mux.HandleFunc("GET "+endpoints.WatchPath+"{class}/{id...}", functions.Watch)
	hooks := webhooks.New(reader, guard, tasks, calls, config.Access.Secret, config.Logger)
	stored.WebhookProblem = hooks.Problem
	addHealth(paths, config, levels)
	paths.mux.Handle("GET "+demandPath+"{scheduler}", serveDemand(guard, stored, errors))
	addUI(paths, config.UI)
	if config.Metrics != nil {
		addMetrics(config.Metrics, running, waiting, memory)
		paths.get("/metrics", serveMetrics(config, stored))
		config.Metrics.MustRegister(deniedCounter(guard), hooks.Rejected)
		config.Metrics.MustRegister(tasks.ReadMetrics()...)
	}
	served := model.RouteUploads(calls.Blobs.Route(explainPlain(paths, stream.Interruptible(admission.LimitMemory(memory, paths.mux)))))
	known := guard.Identify(paths.route(served, levels.FromMinLevel(served)))
	public := levels.FromMinLevel(admission.LimitMemory(memory, hooks))
	routed := hooks.Route(webhooks.Routes{
		Public:        public,
		Authenticated: guardBrowsers(config, guard.Identify(public)),
		Other:         allowOrigins(config.Pages, config.hosts(), paths, guardBrowsers(config, known), known),
		Taken:         functions.Takes,
	})
	endUsers := scoped.New(guard, scoped.Backend{Submit: submit, Result: calls.Result, GetCall: calls.GetCall, Items: durable.Items, Watch: repeating(actors.Watch),
		TryRead: tasks.TryRead, TypedRequest: functions.TypedRequest, Hub: hub, Metrics: stored.Query, MaxWebSockets: config.WebSockets,
		CheckLive: func(ctx context.Context) error {
			return levels.Check(ctx, messagesconnect.ActorsLiveProcedure, new(messages.LiveRequest))
		},
		Probe: func(ctx context.Context) error {
			_, err := cluster.ReadIndex(ctx, messages.Meta)
			return err
		}}, config.Logger)
	routed = scoped.Route(levels.FromMinLevel(admission.LimitMemory(memory, endUsers)), routed, functions.Covers)
	return &API{objects: model, direct: inProcess, hub: hub, endUsers: endUsers,
		Handler:     mount(config.Mounted, onLargeStack(drained(reportProtocol(routed)))),
		guard:       guard,
		levels:      levels,
		tasks:       tasks,
		blobs:       calls.Blobs,
		connections: config.Connections,
	}
}

// tasksHandler serves flow.v1.Tasks: each of these packages has some of its methods.
type tasksHandler struct {
	*taskMethods
	*callMethods
	*letterMethods
	*streamMethods
	*listenMethods
	*bulkMethods
	*erasureMethods
}

// actorsHandler serves flow.v1.Actors.
type actorsHandler struct {
	*keyed.Actors
	tasks *tasks.Service
	hub   *live.Hub
}

func (h actorsHandler) Live(ctx context.Context, request *connect.Request[messages.LiveRequest]) (*connect.Response[messages.LiveResponse], error) {
	return h.hub.Live(ctx, request)
}

func (h actorsHandler) Read(ctx context.Context, request *connect.Request[messages.RunRequest]) (*connect.Response[messages.CallInfo], error) {
	return h.tasks.Read(ctx, request)
}

// objectsHandler serves flow.v1.Objects.
type objectsHandler struct {
	*objects.Service
	metrics.History
}

// operationsHandler serves flow.v1.Operations.
type operationsHandler struct {
	*operations.Service
	*blobMethods
	*exportMethods
}

// An embedded type needs a name of its own.
type (
	taskMethods    = tasks.Service
	callMethods    = calls.Service
	letterMethods  = letters.Service
	streamMethods  = stream.Service
	listenMethods  = listen.Service
	bulkMethods    = bulk.Service
	erasureMethods = erasures.Service
	blobMethods    = blobs.Service
	exportMethods  = exports.Service
)

// Tree makes the command that starts the workflow that the function of a call has answered with,
// as Tasks/Submit does of one that a client sends.
func (a *API) Tree(ctx context.Context, call messages.CallID, document, input []byte) (*messages.StartWorkflow, error) {
	if err := a.levels.CheckMinLevel(ctx); err != nil {
		return nil, err
	}
	if err := a.guard.AllowAnswer(ctx, call.String(), &messages.RunRequest{Workflow: string(document)}); err != nil {
		return nil, err
	}
	return a.tasks.Answer(ctx, call, document, input)
}

// Delivery is a call that the node makes itself.
type Delivery = tasks.Delivery

// Deliver sends a socket sink's call, and returns when it is durable.
func (a *API) Deliver(ctx context.Context, d Delivery) error {
	if err := a.levels.CheckMinLevel(ctx); err != nil {
		return err
	}
	_, err := a.tasks.Deliver(ctx, d)
	return err
}

// Resolve prepares the requests of an actor's method or a durable function for the log. They run as
// the processor's account. An error is temporary.
func (a *API) Resolve(ctx context.Context, call messages.CallID, processor, commit string, requests []*messages.Request) error {
	if err := a.levels.CheckMinLevel(ctx); err != nil {
		return err
	}
	return a.tasks.ResolveRequests(ctx, a.guard, tasks.Requester{Call: call, Processor: processor, Commit: commit}, requests)
}

// AllowBlobs returns the blob of each handle URL that a running call sends to its node. The URL's call
// must name the blob, and be the running call or one that the processor's account may read. Errors of
// the kind NotFound are final, and others are temporary.
func (a *API) AllowBlobs(ctx context.Context, call messages.CallID, processor string, urls []string) ([]messages.Reference, error) {
	return a.blobs.Allow(ctx, call, processor, urls)
}
