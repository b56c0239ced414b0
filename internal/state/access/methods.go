package access

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// Rule describes the permissions that a method requires.
type Rule struct {
	who   who
	needs func(proto.Message) []Need // derives further needs from the request; may be nil
}

// who is the class of callers that may call a method.
type who int

const (
	public        who = iota + 1 // no authentication required
	authenticated                // any authenticated user
	filtered                     // any authenticated user, with results filtered by permission
)

// requires returns a rule that admits authenticated users who satisfy the request's needs.
func requires[M proto.Message](needs func(M) []Need) Rule {
	return Rule{who: authenticated, needs: func(m proto.Message) []Need { return needs(m.(M)) }}
}

// call returns the rule of a method that acts on one call.
func call[M interface {
	proto.Message
	GetId() string
}](right Right) Rule {
	return requires(func(m M) []Need { return []Need{onCall(m.GetId(), right)} })
}

// socket returns the rule of a method that acts on one socket.
func socket[M interface {
	proto.Message
	GetSocket() string
}](right Right) Rule {
	return requires(func(m M) []Need { return []Need{on(messages.Kind_KIND_SOCKET, m.GetSocket(), right)} })
}

// schedule returns the rule of a method that stops a named schedule. Resuming one runs its socket.
func schedule[M interface {
	proto.Message
	GetSocket() string
}]() Rule {
	return requires(func(m M) []Need {
		if pause, ok := any(m).(*messages.PauseScheduleRequest); ok && !pause.Paused {
			return []Need{on(messages.Kind_KIND_SOCKET, m.GetSocket(), RunTask)}
		}
		return []Need{on(messages.Kind_KIND_SOCKET, m.GetSocket(), RunTask, "UPDATE_SOCKET")}
	})
}

// backfill returns the needs of a backfill. Rerunning failed ticks retries dead letters.
func backfill(m *messages.BackfillScheduleRequest) []Need {
	needs := []Need{on(messages.Kind_KIND_SOCKET, m.Socket, RunTask)}
	if m.Failed {
		needs = append(needs, on(messages.Kind_KIND_SOCKET, m.Socket, readSocket))
	}
	return needs
}

// class returns the rule of a method that acts on the actors of a class. It needs the permission on
// their processor. A Celery result store needs RUN_TASK on its socket instead, because callers and
// workers both write to it.
func class[M interface {
	proto.Message
	GetClass() string
}](right Right) Rule {
	return requires(func(m M) []Need {
		if IsResultStore(m.GetClass()) {
			return []Need{on(messages.Kind_KIND_SOCKET, m.GetClass(), RunTask)}
		}
		processor, _ := messages.SplitClass(m.GetClass())
		need := on(messages.Kind_KIND_PROCESSOR, processor, right)
		need.Class = m.GetClass()
		return []Need{need}
	})
}

// readClass returns the needs of a request that a processor's functions may send for their own classes.
func readClass[M interface {
	proto.Message
	GetClass() string
}](m M) []Need {
	needs := class[M](readSocket).needs(m)
	needs[0].OwnFunctions = true
	return needs
}

// onProcessor returns the rule of a method that needs a permission on the processor that it names.
func onProcessor[M interface {
	proto.Message
	GetProcessor() string
}](right Right) Rule {
	return requires(func(m M) []Need { return []Need{on(messages.Kind_KIND_PROCESSOR, m.GetProcessor(), right)} })
}

// socketMetrics returns the rule of a method that reads metrics. Each named socket needs READ_SOCKET.
// A request without names covers only the sockets that the caller may read.
func socketMetrics[M interface {
	proto.Message
	GetSockets() []string
}]() Rule {
	rule := requires(func(m M) (needs []Need) {
		names := m.GetSockets()
		for _, name := range names[:min(len(names), messages.MaxMetricSockets)] { // the method rejects a longer list
			needs = append(needs, on(messages.Kind_KIND_SOCKET, name, readSocket))
		}
		return needs
	})
	rule.who = filtered
	return rule
}

// network returns the rule of a method that acts on the whole network.
func network[M proto.Message](right Right) Rule {
	return requires(func(M) []Need { return []Need{{Any: []Right{right}}} })
}

const (
	tasks   = "/flow.v1.Tasks/"
	objects = "/flow.v1.Objects/"
	whole   = "/flow.v1.Operations/"
	steers  = "/flow.v1.Workflows/"
	compose = "/flow.v1.Compose/"
	table   = "/flow.v1.Tables/"

	accounts = "/flow.v1.Access/"

	metrics    = "/flow.v1.Metrics/"
	limits     = "/flow.v1.Limits/"
	mailboxes  = "/flow.v1.Mailboxes/"
	actors     = "/flow.v1.Actors/"
	journals   = "/flow.v1.Journals/"
	generators = "/flow.v1.Generators/"
	recordings = "/flow.v1.Recordings/"

	readSocket Right = "READ_SOCKET"
	updateUser Right = "UPDATE_USER"
)

// methods has an entry for each API method. A method without an entry is denied, and fails
// TestEveryMethodHasAPermission.
var methods = map[string]Rule{
	tasks + "Run":         requires(run),
	tasks + "Submit":      requires(run),
	tasks + "SubmitBatch": requires(submitBatch),
	tasks + "Publish":     requires(publish),
	tasks + "Stream":      {who: authenticated}, // each request is checked as a Run
	tasks + "Send":        {who: authenticated}, // each item is checked as a Submit or SubmitBatch
	tasks + "Wait":        {who: authenticated}, // each item is checked as a Result

	tasks + "GetEdition": socket[*messages.GetEditionRequest](RunTask),

	tasks + "ExpectSocket": {who: authenticated}, // the handler checks RUN_TASK on the socket that it would create

	tasks + "Result":  call[*messages.ResultRequest](readSocket),
	tasks + "Results": requires(func(m *messages.ResultsRequest) []Need { return []Need{onCall(m.First, readSocket)} }),
	tasks + "GetCall": call[*messages.GetCallRequest](readSocket),
	tasks + "GetDead": call[*messages.GetDeadRequest](readSocket),
	tasks + "Explain": call[*messages.ExplainRequest](readSocket),
	tasks + "Logs":    call[*messages.LogsRequest](readSocket),
	tasks + "Follow":  call[*messages.FollowRequest](readSocket),

	tasks + "ListCalls": {who: filtered},
	tasks + "FindCalls": {who: filtered},
	tasks + "Resolve":   {who: filtered},
	tasks + "ListDead":  {who: filtered},
	tasks + "Listen":    {who: filtered},

	tasks + "CancelCall":  call[*messages.CancelCallRequest](CancelTask),
	tasks + "CancelCalls": requires(func(m *messages.CancelCallsRequest) []Need { return ofCalls(m.Ids, CancelTask) }),
	tasks + "RetryCalls":  requires(retryCalls),
	tasks + "ResolveCall": requires(resolveCall),
	tasks + "PatchDead":   requires(patch),
	tasks + "DropDead":    requires(func(m *messages.DropDeadRequest) []Need { return ofCalls(m.Ids, CancelTask) }),
	tasks + "EditDead":    requires(func(m *messages.EditDeadRequest) []Need { return retryDead(m.Id) }),
	tasks + "RedriveDead": requires(redrive),

	tasks + "Erase":        network[*messages.EraseRequest](Erase),
	tasks + "ListErasures": requires(func(*messages.ListErasuresRequest) []Need { return []Need{everywhere(Erase, "LS_AUDIT")} }),

	steers + "Get":         call[*messages.GetWorkflowRequest](readSocket),
	steers + "GetQuestion": call[*messages.QuestionRequest](readSocket),
	steers + "Members":     call[*messages.MembersRequest](readSocket),
	steers + "Check":       requires(run),
	steers + "Evaluate":    requires(evaluate),
	steers + "Convert":     {who: authenticated}, // reads nothing

	steers + "Rerun":  requires(rerun),
	steers + "Pause":  requires(steer),
	steers + "Resume": requires(steer),
	steers + "Answer": requires(answer),
	steers + "Ask":    requires(answer),

	steers + "AnswerSocket": requires(answerSocket),
	steers + "ListAnswers":  socket[*messages.ListAnswersRequest](readSocket),

	mailboxes + "List":   socket[*messages.ListMailboxesRequest](readSocket),
	mailboxes + "Update": socket[*messages.UpdateMailboxRequest]("UPDATE_SOCKET"),

	limits + "List":   onProcessor[*messages.ListLimitsRequest](readSocket),
	limits + "Update": onProcessor[*messages.UpdateLimitRequest]("UPDATE_SOCKET"),
	limits + "Prune":  onProcessor[*messages.PruneLimitsRequest](EditProcessorCode),

	actors + "List":   class[*messages.ListActorsRequest](readSocket),
	actors + "Get":    class[*messages.GetActorRequest](readSocket),
	actors + "Set":    class[*messages.SetActorRequest](EditProcessorCode),
	actors + "Delete": class[*messages.DeleteActorRequest](EditProcessorCode),

	actors + "Find":         requires(readClass[*messages.FindActorsRequest]),
	actors + "Rewrite":      class[*messages.RewriteActorsRequest](EditProcessorCode),
	actors + "PruneIndexes": onProcessor[*messages.PruneIndexesRequest](EditProcessorCode),

	actors + "Read":    requires(run),
	actors + "Live":    requires(func(m *messages.LiveRequest) []Need { return run(&messages.RunRequest{Socket: m.Socket}) }),
	actors + "ReadMap": class[*messages.ReadMapRequest](readSocket),
	actors + "Watch":   requires(readClass[*messages.WatchActorRequest]),

	journals + "Get":     requires(func(m *messages.GetJournalRequest) []Need { return []Need{readJournal(m.Id)} }),
	journals + "Upgrade": requires(upgrade),
	journals + "Rewind":  requires(rewind),
	journals + "Repair":  requires(func(m *messages.RepairCallsRequest) []Need { return owner(m.Owner) }), // each call needs what a rewind does
	generators + "Items": call[*messages.ItemsRequest](readSocket),

	recordings + "Get": requires(func(m *messages.GetRecordingRequest) []Need { return []Need{readJournal(m.Id)} }),
	recordings + "GetProcessor": requires(func(m *messages.GetRecordedProcessorRequest) []Need {
		return []Need{on(messages.Kind_KIND_PROCESSOR, m.Processor, readSocket)}
	}),

	objects + "Create":  requires(create),
	objects + "Update":  requires(update),
	objects + "Delete":  requires(remove),
	objects + "Get":     requires(get),
	objects + "Watch":   requires(get),
	objects + "Control": requires(control),
	objects + "Inspect": requires(inspect),

	objects + "ListShards": requires(listShards),

	accounts + "Login":        {who: public}, // with a password
	accounts + "Join":         {who: public}, // with an invite
	accounts + "WhoAmI":       {who: authenticated},
	accounts + "Can":          requires(can),
	accounts + "AddToken":     requires(func(m *messages.AddTokenRequest) []Need { return owner(m.User) }),
	accounts + "RevokeTokens": requires(revokeTokens),
	accounts + "ListAudit":    network[*messages.ListAuditRequest]("LS_AUDIT"),
	accounts + "CheckClosing": network[*messages.CheckClosingRequest](All),
	accounts + "Rotate":       network[*messages.RotateRequest](All), // the network secret grants full access
	accounts + "Invite":       requires(func(*messages.InviteRequest) []Need { return []Need{{Any: []Right{"ADD_NODE"}}} }),
	objects + "ListSlots":     requires(func(*messages.ListSlotsRequest) []Need { return []Need{{Any: []Right{"LS_WORKERS"}}} }),

	objects + "List":          {who: filtered},
	objects + "ListSchedules": {who: filtered},
	objects + "Topology":      {who: filtered},
	objects + "GetNetwork":    {who: filtered},
	objects + "GetHistory": requires(func(m *messages.GetHistoryRequest) []Need {
		if m.Socket == "" {
			return []Need{{Any: []Right{readSocket}}}
		}
		return []Need{on(messages.Kind_KIND_SOCKET, m.Socket, readSocket)}
	}),

	// Changing another user's schedule also needs UPDATE_SOCKET, which the methods check.
	objects + "SetSchedule":      socket[*messages.SetScheduleRequest](RunTask),
	objects + "PauseSchedule":    schedule[*messages.PauseScheduleRequest](),
	objects + "DeleteSchedule":   schedule[*messages.DeleteScheduleRequest](),
	objects + "BackfillSchedule": requires(backfill),

	objects + "GetRates":        requires(func(*messages.GetRatesRequest) []Need { return []Need{{Any: []Right{readSocket}}} }),
	tasks + "SummarizeDead":     {who: filtered},
	objects + "ListFlows":       {who: filtered},
	objects + "PreviewSchedule": {who: authenticated},
	objects + "Place":           requires(func(*messages.PlaceRequest) []Need { return []Need{{Any: []Right{"UPDATE_SOCKET"}}} }), // the graph layout is shared by all users
	objects + "ListCommits": requires(func(m *messages.ListCommitsRequest) []Need {
		return []Need{on(messages.Kind_KIND_PROCESSOR, m.Processor, ViewProcessorCode)}
	}),
	objects + "ListVersions": requires(func(m *messages.ListVersionsRequest) []Need {
		return []Need{on(messages.Kind_KIND_PROCESSOR, m.Processor, ViewProcessorCode)}
	}),

	objects + "CommitFiles":    requires(commitFiles),
	objects + "ReadRepository": requires(func(m *messages.ReadRepositoryRequest) []Need { return onRepository(m.Repository, ViewProcessorCode) }),
	objects + "DeleteRepository": requires(func(m *messages.DeleteRepositoryRequest) []Need {
		return onRepository(m.Repository, "DELETE_PROCESSOR")
	}),
	objects + "ListRepositories": {who: filtered},

	objects + "PrepareUpload": {who: authenticated, needs: upload},

	accounts + "CreateScopedToken": {who: authenticated}, // checked as each request that the token allows

	accounts + "GetOIDC":   {who: public},
	accounts + "LoginOIDC": {who: public}, // with a code from the provider

	metrics + "Query":     socketMetrics[*messages.QueryMetricsRequest](),
	metrics + "Watch":     socketMetrics[*messages.QueryMetricsRequest](),
	metrics + "GetHealth": socketMetrics[*messages.GetHealthRequest](),
	metrics + "GetDemand": network[*messages.GetDemandRequest]("READ_NODE"), // also for GET /flow.v1/demand/SCHEDULER

	table + "Select":   {who: filtered}, // reads through the methods above
	table + "Describe": {who: authenticated},

	whole + "Backup":        network[*messages.BackupRequest](All), // a backup contains everything
	whole + "Export":        requires(exportData),
	whole + "Import":        requires(importActors),
	whole + "BackupKept":    network[*messages.BackupKeptRequest](All),
	whole + "Pause":         network[*messages.PauseRequest](InitDB),
	whole + "Resume":        network[*messages.ResumeRequest](InitDB),
	whole + "FinishUpgrade": network[*messages.FinishUpgradeRequest](InitDB),
	whole + "GetBlobUsage":  network[*messages.GetBlobUsageRequest]("READ_NODE"),

	// Compose works on the objects that the caller may read. Apply also needs what Changes returns.
	compose + "Export": requires(func(*messages.ExportRequest) []Need { return []Need{somewhere(Read)} }),
	compose + "Plan":   requires(func(*messages.ComposeRequest) []Need { return []Need{somewhere(Read)} }),
	compose + "Apply":  requires(func(m *messages.ComposeRequest) []Need { return append(owner(m.Owner), somewhere(Read)) }),
}

// Profiles is the path of a node's profiles, which can reveal the arguments of any call.
const Profiles = "/debug/pprof/"

// paths has an entry for each HTTP path that is not an API method.
var paths = map[string]Rule{
	"/":        {who: public},
	"/healthz": {who: public},
	"/readyz":  {who: public},
	"/ui/":     {who: public}, // static files; the UI gets its data from the API
	Profiles:   {who: authenticated, needs: func(proto.Message) []Need { return []Need{{Any: []Right{All}}} }},
	"/metrics": {who: authenticated, needs: func(proto.Message) []Need { return []Need{{Any: []Right{"READ_NODE"}}} }},

	// This rule is for uploads. A download needs the permission to read the call in its URL.
	messages.BlobPath: {who: authenticated, needs: func(proto.Message) []Need { return []Need{somewhere(RunTask)} }},

	messages.UploadPath: {who: authenticated, needs: upload},
}

// Paths returns the HTTP paths that are not API methods.
func Paths() []string { return slices.Sorted(maps.Keys(paths)) }

// Of returns the rule for a procedure or another HTTP path. If there is none, ok is false.
func Of(path string) (r Rule, ok bool) {
	if r, ok = methods[path]; !ok {
		r, ok = paths[path]
	}
	return r, ok
}

// Public reports whether the method can be called without authentication.
func (r Rule) Public() bool { return r.who == public }

// Filtered reports whether any authenticated user may call the method, with results limited to what
// they may see.
func (r Rule) Filtered() bool { return r.who == filtered }

// Needs returns the needs of a request. All of them must be satisfied.
func (r Rule) Needs(m proto.Message) []Need {
	if r.needs == nil {
		return nil
	}
	return r.needs(m)
}
