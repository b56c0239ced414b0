package access

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// Rule says what a method asks for.
type Rule struct {
	who   who
	needs func(proto.Message) []Need // by what is requested; nil: nothing more
}

// who may call a method at all.
type who int

const (
	anybody  who = iota + 1 // without saying who it is
	known                   // whoever says who it is
	filtered                // likewise, and hears only of what it may see
)

// asks is the rule of a method that who is known may call with the rights that a request needs.
func asks[M proto.Message](needs func(M) []Need) Rule {
	return Rule{who: known, needs: func(m proto.Message) []Need { return needs(m.(M)) }}
}

// call is the rule of a method that is about one call.
func call[M interface {
	proto.Message
	GetId() string
}](right Right) Rule {
	return asks(func(m M) []Need { return []Need{ofCall(m.GetId(), right)} })
}

// network is the rule of a method that is about the network as a whole.
func network[M proto.Message](right Right) Rule {
	return asks(func(M) []Need { return []Need{{Any: []Right{right}}} })
}

const (
	tasks   = "/flow.v1.Tasks/"
	objects = "/flow.v1.Objects/"
	whole   = "/flow.v1.Operations/"
	steers  = "/flow.v1.Workflows/"
	compose = "/flow.v1.Compose/"
	table   = "/flow.v1.Tables/"

	accounts = "/flow.v1.Access/"

	readSocket Right = "READ_SOCKET"
	updateUser Right = "UPDATE_USER"
)

// methods has a row for each method of the API. A method without one is refused, and fails
// TestEachMethodHasItsRight.
var methods = map[string]Rule{
	tasks + "Run":         asks(run),
	tasks + "Submit":      asks(run),
	tasks + "SubmitBatch": asks(submitBatch),
	tasks + "Publish":     asks(publish),
	tasks + "Stream":      {who: known}, // each request in it is one of Run
	tasks + "Send":        {who: known}, // each item is checked as a Submit or SubmitBatch
	tasks + "Wait":        {who: known}, // each item is checked as a Result

	tasks + "Result":  call[*messages.ResultRequest](readSocket),
	tasks + "Results": asks(func(m *messages.ResultsRequest) []Need { return []Need{ofCall(m.First, readSocket)} }),
	tasks + "GetCall": call[*messages.GetCallRequest](readSocket),
	tasks + "GetDead": call[*messages.GetDeadRequest](readSocket),
	tasks + "Explain": call[*messages.ExplainRequest](readSocket),
	tasks + "Logs":    call[*messages.LogsRequest](readSocket),
	tasks + "Follow":  call[*messages.FollowRequest](readSocket),

	tasks + "ListCalls": {who: filtered},
	tasks + "FindCalls": {who: filtered},
	tasks + "ListDead":  {who: filtered},
	tasks + "Listen":    {who: filtered},

	tasks + "CancelCall":  call[*messages.CancelCallRequest](CancelTask),
	tasks + "CancelCalls": asks(func(m *messages.CancelCallsRequest) []Need { return ofCalls(m.Ids, CancelTask) }),
	tasks + "PatchDead":   asks(patch),
	tasks + "DropDead":    asks(func(m *messages.DropDeadRequest) []Need { return ofCalls(m.Ids, CancelTask) }),
	tasks + "EditDead":    asks(func(m *messages.EditDeadRequest) []Need { return sendAgain(m.Id) }),
	tasks + "RedriveDead": asks(redrive),

	steers + "Get":         call[*messages.GetWorkflowRequest](readSocket),
	steers + "GetQuestion": call[*messages.QuestionRequest](readSocket),
	steers + "Members":     call[*messages.MembersRequest](readSocket),
	steers + "Check":       asks(run),

	steers + "Rerun":  asks(rerun),
	steers + "Pause":  asks(steer),
	steers + "Resume": asks(steer),
	steers + "Answer": asks(answer),

	objects + "Create":  asks(create),
	objects + "Update":  asks(update),
	objects + "Delete":  asks(remove),
	objects + "Get":     asks(get),
	objects + "Watch":   asks(get),
	objects + "Control": asks(control),
	objects + "Inspect": asks(inspect),

	accounts + "Login":        {who: anybody}, // with a password
	accounts + "Join":         {who: anybody}, // with an invite
	accounts + "WhoAmI":       {who: known},
	accounts + "Can":          asks(can),
	accounts + "AddToken":     asks(func(m *messages.AddTokenRequest) []Need { return owner(m.User) }),
	accounts + "RevokeTokens": asks(revokeTokens),
	accounts + "ListAudit":    network[*messages.ListAuditRequest]("LS_AUDIT"),
	accounts + "CheckClosing": network[*messages.CheckClosingRequest](All),
	accounts + "Rotate":       network[*messages.RotateRequest](All), // whoever has the secret is trusted with everything
	accounts + "Invite":       asks(func(*messages.InviteRequest) []Need { return []Need{{Any: []Right{"ADD_NODE"}}} }),
	objects + "ListSlots":     asks(func(*messages.ListSlotsRequest) []Need { return []Need{{Any: []Right{"LS_WORKERS"}}} }),

	objects + "List":          {who: filtered},
	objects + "ListSchedules": {who: filtered},
	objects + "Topology":      {who: filtered},
	objects + "GetNetwork":    {who: filtered},
	objects + "GetHistory": asks(func(m *messages.GetHistoryRequest) []Need {
		if m.Socket == "" {
			return []Need{{Any: []Right{readSocket}}}
		}
		return []Need{on(messages.Kind_KIND_SOCKET, m.Socket, readSocket)}
	}),

	objects + "GetRates":        asks(func(*messages.GetRatesRequest) []Need { return []Need{{Any: []Right{readSocket}}} }),
	tasks + "SummarizeDead":     {who: filtered},
	objects + "ListFlows":       {who: filtered},
	objects + "PreviewSchedule": {who: known},
	objects + "Place":           asks(func(*messages.PlaceRequest) []Need { return []Need{{Any: []Right{"UPDATE_SOCKET"}}} }), // a view is everybody's
	objects + "ListCommits": asks(func(m *messages.ListCommitsRequest) []Need {
		return []Need{on(messages.Kind_KIND_PROCESSOR, m.Processor, ViewProcessorCode)}
	}),
	objects + "ListVersions": asks(func(m *messages.ListVersionsRequest) []Need {
		return []Need{on(messages.Kind_KIND_PROCESSOR, m.Processor, ViewProcessorCode)}
	}),

	table + "Select":   {who: filtered}, // it reads by the methods above
	table + "Describe": {who: known},

	whole + "Backup":        network[*messages.BackupRequest](All), // it holds what nobody else may read
	whole + "BackupKept":    network[*messages.BackupKeptRequest](All),
	whole + "Pause":         network[*messages.PauseRequest](InitDB),
	whole + "Resume":        network[*messages.ResumeRequest](InitDB),
	whole + "FinishUpgrade": network[*messages.FinishUpgradeRequest](InitDB),

	// Compose works on the objects that the caller may read. Apply also needs what Changes returns.
	compose + "Export": asks(func(*messages.ExportRequest) []Need { return []Need{somewhere(Read)} }),
	compose + "Plan":   asks(func(*messages.ComposeRequest) []Need { return []Need{somewhere(Read)} }),
	compose + "Apply":  asks(func(m *messages.ComposeRequest) []Need { return append(owner(m.Owner), somewhere(Read)) }),
}

// Profiles is where a node serves its profiles, which may show the arguments of any call.
const Profiles = "/debug/pprof/"

// paths has a row for each path that is no method.
var paths = map[string]Rule{
	"/":        {who: anybody},
	"/healthz": {who: anybody},
	"/readyz":  {who: anybody},
	"/ui/":     {who: anybody}, // the page's files: what it shows it asks of the methods
	Profiles:   {who: known, needs: func(proto.Message) []Need { return []Need{{Any: []Right{All}}} }},
	"/metrics": {who: known, needs: func(proto.Message) []Need { return []Need{{Any: []Right{"READ_NODE"}}} }},
}

// Paths are those that are no methods.
func Paths() []string { return slices.Sorted(maps.Keys(paths)) }

// Of gives the rule of a method, by its procedure, or of another path. ok is false for what has none.
func Of(path string) (r Rule, ok bool) {
	if r, ok = methods[path]; !ok {
		r, ok = paths[path]
	}
	return r, ok
}

// Public says that nobody has to say who they are.
func (r Rule) Public() bool { return r.who == anybody }

// Filtered says that everybody may ask, and is to hear only of what they may see.
func (r Rule) Filtered() bool { return r.who == filtered }

// Needs gives what a request asks for. All of it must be allowed.
func (r Rule) Needs(m proto.Message) []Need {
	if r.needs == nil {
		return nil
	}
	return r.needs(m)
}
