package compose

import (
	"context"
	"errors"
	"net/http"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// maxTries limits how often a document is compared again after concurrent changes to the model.
const maxTries = 5

// Network is what Service needs from the rest of the API.
type Network interface {
	// Latest performs a linearizable read of the model.
	Latest(ctx context.Context, read func(view kv.View, applied uint64) error) error
	// Change proposes a command to the model and waits for it to take effect.
	Change(ctx context.Context, command proto.Message) (*messages.ObjectResponse, error)
	// Inspect reads a processor's code from its repository.
	Inspect(ctx context.Context, p *messages.Processor) (*messages.InspectResponse, error)
	// CheckEdition rejects code that would change a processor's edition unasked. chosen is the new Processor.edition.
	CheckEdition(view kv.View, processor *messages.Object, chosen uint32, found *messages.InspectResponse) error
	// CheckOverrides rejects a new commit if an override would hide its change of a function.
	CheckOverrides(ctx context.Context, processor *messages.Object, fresh *messages.Processor, commit string) error
	// Allow returns an error if the caller may not make the changes.
	Allow(ctx context.Context, changes *messages.ApplyChanges) error
	// CheckLevel rejects changes that need a higher feature level than a view has.
	CheckLevel(view kv.View, changes *messages.ApplyChanges) error
	// SeesAccounts reports whether the caller may read all users and roles.
	SeesAccounts(ctx context.Context) bool
	// Readable returns a filter for the objects that the caller may read, or nil for all.
	Readable(ctx context.Context, view kv.View) func(*messages.Object) bool
	// RefuseHeld rejects the deletion of objects that have pending calls.
	RefuseHeld(ctx context.Context, op string, o *messages.Object) error
	// RefuseLoss rejects the changes that would delete actor state or break pinned calls.
	RefuseLoss(ctx context.Context, changes *messages.ApplyChanges) []error
	// CheckSchedule rejects an invalid cron expression or time zone.
	CheckSchedule(op string, o *messages.Object) error
	// Misfit returns the reason why a socket's schedule would create no calls, or "".
	Misfit(view kv.View, socket *messages.Object) string
	// SealAddress encrypts the credentials in a repository's address, the same way each time.
	SealAddress(ctx context.Context, address string) (string, error)
	// Owner returns the owner of the objects that a request creates.
	Owner(field string, header http.Header) (string, error)
}

// Service serves flow.v1.Compose.
type Service struct{ network Network }

// New creates the service.
func New(network Network) *Service { return &Service{network} }

var _ messagesconnect.ComposeHandler = (*Service)(nil)

// Export returns the current state as a document.
func (s *Service) Export(ctx context.Context, request *connect.Request[messages.ExportRequest]) (*connect.Response[messages.ExportResponse], error) {
	m := request.Msg
	response, accounts := &messages.ExportResponse{}, s.network.SeesAccounts(ctx)
	err := s.network.Latest(ctx, func(view kv.View, applied uint64) error {
		part := Describe(view).only(s.network.Readable(ctx, view)).of(m.Document)
		if !accounts {
			part = part.withoutAccounts()
		}
		if m.Document != "" && len(part.Objects) == 0 {
			return messages.Errorf(messages.NotFound, "export", "document "+m.Document, "no objects were created from a compose file with this name").
				WithHint("omit the name to export all user-created objects")
		}
		if len(m.Names) > 0 {
			part = part.named(m.Names)
		}
		if m.Json {
			response.Text = part.JSON()
		} else {
			response.Text = part.withoutImplied().YAML()
		}
		for _, o := range part.Objects {
			response.Seen = append(response.Seen, &messages.Seen{Kind: o.Kind, Name: o.Name, Mark: o.mark()})
		}
		response.AsOf = &messages.Position{Index: applied}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(response), nil
}

// Plan returns the changes that a document would make.
func (s *Service) Plan(ctx context.Context, request *connect.Request[messages.ComposeRequest]) (*connect.Response[messages.ComposePlan], error) {
	if request.Msg.Read != "" {
		return s.readOne(ctx, request.Msg)
	}
	p, err := s.prepare(ctx, request.Msg, "")
	if err != nil {
		return nil, err
	}
	if !request.Msg.Quick {
		for _, refusal := range append(s.held(ctx, p.changes), s.network.RefuseLoss(ctx, p.entry)...) {
			p.warn("%s", reason(refusal))
		}
		if err := s.network.Allow(ctx, p.entry); err != nil {
			p.warn("you do not have permission to make these changes: %s", reason(err))
		}
	}
	return connect.NewResponse(p.answer()), nil
}

// readOne reads one processor's repository, so that the client can show progress. The node caches the
// result for the plan.
func (s *Service) readOne(ctx context.Context, m *messages.ComposeRequest) (*connect.Response[messages.ComposePlan], error) {
	quick := proto.CloneOf(m)
	quick.Quick = true
	p, err := s.prepare(ctx, quick, "")
	if err != nil {
		return nil, err
	}
	answer := &messages.ComposePlan{Document: p.document.Name}
	for _, c := range p.changes {
		code := p.reads[c.Reference]
		if c.Name != m.Read || code == nil {
			continue
		}
		found, err := s.network.Inspect(ctx, code)
		if err != nil {
			return nil, err
		}
		answer.Changes = append(answer.Changes, &messages.ComposeChange{Action: c.Action, Kind: c.Kind, Name: c.Name, Reads: true,
			Values: []*messages.ComposeValue{{Word: "commit", After: short(found.Commit)}}})
	}
	return connect.NewResponse(answer), nil
}

// reason formats an error as a warning, with its hint and without the operation.
func reason(err error) string {
	var e *messages.Error
	if !errors.As(err, &e) {
		return err.Error()
	}
	text := e.Subject + ": " + e.Reason
	if e.Hint != "" {
		text += " (" + e.Hint + ")"
	}
	return text
}

// Apply changes the model to match a document.
func (s *Service) Apply(ctx context.Context, request *connect.Request[messages.ComposeRequest]) (*connect.Response[messages.ComposePlan], error) {
	m := proto.CloneOf(request.Msg)
	m.Quick = false
	owner, err := s.network.Owner(m.Owner, request.Header())
	if err != nil {
		return nil, err
	}
	for try := 1; ; try++ {
		p, err := s.prepare(ctx, m, owner)
		if err != nil {
			return nil, err
		}
		if err := p.checkSeen(); err != nil {
			return nil, err
		}
		if len(p.entry.Changes) == 0 {
			return connect.NewResponse(p.answer()), nil
		}
		if err := s.network.Allow(ctx, p.entry); err != nil {
			return nil, err
		}
		if !m.Force {
			if refusals := append(s.held(ctx, p.changes), s.network.RefuseLoss(ctx, p.entry)...); len(refusals) > 0 {
				return nil, withOthers(refusals[0], refusals[1:])
			}
		}
		response, err := s.network.Change(ctx, p.entry)
		if errors.Is(err, messages.Conflict) && try < maxTries {
			continue // the dry run just succeeded, so the model has changed since
		}
		if err != nil {
			return nil, err
		}
		answer := p.answer()
		answer.Position, answer.Pending, answer.Unconfirmed = response.Position, response.Pending, response.Unconfirmed
		return connect.NewResponse(answer), nil
	}
}

// maxListedRefusals limits the further refusals that withOthers names.
const maxListedRefusals = 10

// withOthers adds to a refusal's hint the other refusals that --force would override.
func withOthers(first error, others []error) error {
	var refusal *messages.Error
	if len(others) == 0 || !errors.As(first, &refusal) {
		return first
	}
	complete := *refusal
	complete.Hint += ". --force also overrides " + rpc.Count(int64(len(others)), "other refusal")
	for _, other := range others[:min(len(others), maxListedRefusals)] {
		complete.Hint += "; " + other.Error()
	}
	return &complete
}
