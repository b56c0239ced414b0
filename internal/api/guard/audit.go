package guard

import (
	"context"
	"encoding/base64"
	"net/http"
	"strings"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/auditlog"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

type byKey struct{}

// skipsAudit lists the methods that never change the model, so that calls do not pay for auditing.
const skipsAudit = "/" + messagesconnect.TasksName + "/"

// withRequester records the sender in the request's context, for the audit log.
func (g *Guard) withRequester(ctx context.Context, procedure string, request connect.AnyRequest) context.Context {
	if procedure == messagesconnect.ActorsReadProcedure || procedure == messagesconnect.ActorsLiveProcedure || strings.HasPrefix(procedure, skipsAudit) && !editsCalls(procedure) && procedure != messagesconnect.TasksEraseProcedure && procedure != messagesconnect.TasksExpectSocketProcedure {
		return ctx
	}
	return context.WithValue(ctx, byKey{}, g.requester(ctx, request.Peer(), request.Header()))
}

// requester describes the sender of a request that has been authorized.
func (g *Guard) requester(ctx context.Context, peer connect.Peer, header http.Header) *messages.By {
	by := &messages.By{Address: hostOf(peer.Addr)}
	by.User, _ = rpc.Owner("", header) // an invalid name is rejected where it is used
	if c := known(ctx); c != nil && c.token != "" {
		by.Token, _ = splitToken(c.token)
		if f := c.found.Load(); f != nil && f.who.token != nil {
			by.Checked = f.by.version
		}
	}
	by.Limited = g.restricted(ctx) != nil
	if g.config.Name != nil {
		by.Node = g.config.Name()
	}
	return by
}

// as returns a context for a request whose sender has been identified.
func as(ctx context.Context, user string) context.Context {
	by, _ := ctx.Value(byKey{}).(*messages.By)
	if by == nil {
		return ctx
	}
	by = proto.CloneOf(by)
	by.User, by.Checked = user, 0
	return context.WithValue(ctx, byKey{}, by)
}

// User returns the name of the user who has sent a unary request.
func User(ctx context.Context) string {
	by, _ := ctx.Value(byKey{}).(*messages.By)
	return by.GetUser()
}

// Sign records the requester in a model change.
func Sign(ctx context.Context, change proto.Message) {
	by, _ := ctx.Value(byKey{}).(*messages.By)
	switch m := change.(type) {
	case *messages.Create:
		m.By = by
	case *messages.Update:
		m.By = by
	case *messages.Delete:
		m.By = by
	case *messages.ApplyChanges:
		m.By = by
	case *messages.ExpectSocket:
		m.By = by
	case *messages.Rollback:
		m.By = by
	case *messages.PruneIndexes:
		m.By = by
	case *messages.PruneLimits:
		m.By = by
	case *messages.RecordEdit:
		m.By = by
	case *messages.BeginErasure:
		m.By = by
	case *messages.StoreCommit:
		m.By = by
	case *messages.DropRepository:
		m.By = by
	case *messages.RecordLogin:
		m.By = by
	}
}

const auditRows = 100

// ListAudit lists the changes to the model and who made them.
func (s service) ListAudit(ctx context.Context, request *connect.Request[messages.ListAuditRequest]) (*connect.Response[messages.ListAuditResponse], error) {
	m := request.Msg
	rows, err := rpc.Rows("list", "changes", m.Rows, auditRows, messages.MaxPageRows)
	if err != nil {
		return nil, err
	}
	behind, err := base64.RawURLEncoding.DecodeString(m.PageToken)
	if err != nil {
		return nil, messages.Errorf(messages.Invalid, "list", "changes", "invalid page token")
	}
	if m.PageToken == "" {
		behind = nil
	}
	if err := s.config.Latest(ctx); err != nil {
		return nil, err
	}
	answer := &messages.ListAuditResponse{}
	err = s.config.Model.View(ctx, func(view kv.View, _ uint64) error {
		found, next := auditlog.Audit(view, m, behind, rows)
		answer.Changes, answer.NextPageToken = found, base64.RawURLEncoding.EncodeToString(next)
		return nil
	})
	return rpc.Respond(answer, err)
}
