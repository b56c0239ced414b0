package guard

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"
	"unicode"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

const (
	opScoped = "create scoped token"

	scopedTTL        = 15 * time.Minute
	maxScopedTTL     = 24 * time.Hour
	maxScopedMethods = 32
)

func invalidScope(format string, args ...any) *messages.Error {
	return messages.Errorf(messages.Invalid, opScoped, "", format, args...)
}

// CreateScopedToken creates a token for an end user. It stores nothing.
func (s service) CreateScopedToken(ctx context.Context, request *connect.Request[messages.CreateScopedTokenRequest]) (*connect.Response[messages.ScopedToken], error) {
	if err := checkScopeRequest(request.Msg); err != nil {
		return nil, err
	}
	token, err := s.createScoped(ctx, request.Msg)
	if err != nil { // the class or the permission may have just been added on another node
		s.catchUp(ctx)
		token, err = s.createScoped(ctx, request.Msg)
	}
	return rpc.Respond(token, s.refused(ctx, messagesconnect.AccessCreateScopedTokenProcedure, err))
}

func checkScopeRequest(m *messages.CreateScopedTokenRequest) error {
	isForActor := m.Class != "" || m.ActorId != "" || len(m.Methods) > 0 || m.Watch || m.Visit
	switch {
	case m.Lifetime < 0 || m.Lifetime > maxScopedTTL.Milliseconds():
		return invalidScope("the lifetime must be positive, and at most one day")
	case len(m.Subject) > messages.MaxSubject:
		return invalidScope("the subject is too long: %d bytes (limit %d)", len(m.Subject), messages.MaxSubject)
	case strings.ContainsFunc(m.Subject, unicode.IsControl):
		return invalidScope("the subject contains a control character")
	case m.Call != "" && isForActor:
		return invalidScope("a token for a call cannot have an actor, methods, watch or visit")
	case m.Metrics != nil && (isForActor || m.Call != ""):
		return invalidScope("a token for metrics cannot have an actor or a call")
	case m.Metrics.GetUntil() != 0:
		return invalidScope("a live query of metrics cannot have an end time").WithHint("omit the field `until`")
	case m.Presence && !m.Visit:
		return invalidScope("presence needs visit")
	case m.Visit && m.Subject == "":
		return invalidScope("a token with visit needs a subject").WithHint("use the ID of the end user who gets the token")
	case m.History && !m.Watch:
		return invalidScope("history needs watch")
	case m.Call != "" || m.Metrics != nil:
		return nil
	case m.Class == "" || m.ActorId == "":
		return invalidScope("specify a call, or an actor's class and ID")
	case len(m.ActorId) > messages.MaxMailboxKey:
		return invalidScope("the actor ID is too long: %d bytes (limit %d)", len(m.ActorId), messages.MaxMailboxKey)
	case len(m.Methods) == 0 && !m.Watch && !m.Visit:
		return invalidScope("the token would allow nothing").WithHint("specify methods, watch or both")
	case len(m.Methods) > maxScopedMethods:
		return invalidScope("too many methods: %d (limit %d)", len(m.Methods), maxScopedMethods)
	case len(m.Methods) > 0 && m.Subject == "":
		return invalidScope("a token with methods needs a subject").WithHint("use the ID of the end user who gets the token")
	}
	return nil
}

func (g *Guard) createScoped(ctx context.Context, m *messages.CreateScopedTokenRequest) (*messages.ScopedToken, error) {
	if !g.Closed() {
		return nil, invalidScope("this network does not require authentication, so a token would restrict nobody").WithHint("see docs/operations/security.md")
	}
	who, err := g.identify(g.now(), known(ctx))
	if err != nil {
		return nil, err
	}
	c := &claims{Call: m.Call, Actor: m.ActorId, Watch: m.Watch, Visit: m.Visit, Presence: m.Presence, Subject: m.Subject, Creator: who.Name}
	if err := g.recordCreator(ctx, who, c); err != nil {
		return nil, err
	}
	if m.Metrics != nil {
		if err = g.allowMetrics(ctx, who, m.Metrics); err == nil {
			c.Metrics, err = protojson.Marshal(m.Metrics)
		}
	} else if m.Call == "" {
		err = g.resolveActor(ctx, who, m, &c.Scope)
	} else if err = g.has(ctx, who, c.streamNeed()); err == nil {
		_, err = g.config.Call(ctx, m.Call)
	}
	if err != nil {
		return nil, err
	}
	if g.config.ScopedKey == nil {
		return nil, invalidScope("this network has no network secret to encrypt tokens with").WithHint("see docs/operations/security.md")
	}
	life := cmp.Or(time.Duration(m.Lifetime)*time.Millisecond, scopedTTL)
	if c.Ends, err = limitExpiry(opScoped, who.token, g.config.Now().Add(life).UnixMicro(), false); err != nil {
		return nil, err
	}
	token, err := c.encode(g.config.ScopedKey())
	return &messages.ScopedToken{Token: token, Ends: c.Ends}, err
}

// recordCreator adds the claims from which asCreator restores an identity.
func (g *Guard) recordCreator(ctx context.Context, who *identity, c *claims) error {
	c.Token, c.TokenID, c.Local = who.token.GetName(), who.token.GetId(), who.token == nil && who.bound == nil
	if who.worker == nil {
		if who.bound != nil {
			return messages.Errorf(messages.Denied, opScoped, "", "a processor's password cannot create tokens").WithHint("use a token from `flowcli token add`")
		}
		return nil
	}
	c.Function = who.worker.processor
	return g.config.Model.View(ctx, func(view kv.View, _ uint64) error {
		if node := who.worker.node; node != nil {
			c.Node, c.JoinToken, c.External = node.ID, node.Token, node.External != nil && node.External(view)
		}
		return nil
	})
}

// resolveActor adds the requested class and methods to a scope, if the caller may use them.
func (g *Guard) resolveActor(ctx context.Context, who *identity, m *messages.CreateScopedTokenRequest, scope *Scope) error {
	scope.Methods = map[string]string{}
	var hooks map[string]string
	if err := g.config.Model.View(ctx, func(view kv.View, _ uint64) error {
		scope.NoHistory = m.Watch && !m.History && model.FeatureLevel(view) >= messages.Level080 // older nodes cannot read signed offsets
		if processor, class := classes.FindClass(view, m.Class); processor != nil {
			scope.Processor, scope.Class, hooks = processor.Id, class, model.Hooks(view, processor, class)
			for _, method := range m.Methods {
				scope.Methods[method] = scope.findSocket(view, m.Class, method)
			}
		}
		return nil
	}); err != nil {
		return err
	}
	for _, method := range m.Methods {
		err := g.has(ctx, who, scope.methodNeed(method))
		if scope.Methods[method] == "" || errors.Is(err, messages.NotFound) {
			return messages.Errorf(messages.NotFound, opScoped, "", "the method %.200s.%.200s does not exist, or %s lacks the permission RUN_TASK on it", m.Class, method, who.Name)
		} else if err != nil {
			return err
		} else if hooks[method] != "" {
			return invalidScope("the method %.200s.%.200s is a hook, which only Flow calls", m.Class, method).WithHint("remove it from the methods, and specify visit")
		}
	}
	if m.Visit {
		if err := g.allowHooks(ctx, who, scope, messages.NotFound); err != nil {
			return err
		}
	}
	if !m.Watch && len(m.Methods) > 0 {
		return nil
	}
	err := g.has(ctx, who, scope.streamNeed())
	if scope.Processor == "" || errors.Is(err, messages.NotFound) {
		return messages.Errorf(messages.NotFound, opScoped, "", "the class %.200s does not exist, or %s lacks the permission READ_SOCKET on its processor", m.Class, who.Name)
	}
	return err
}

// findSocket returns the ID of a method's socket, or "". It prefers the socket that clients would call
// for the class name, because a method can have several.
func (s *Scope) findSocket(view kv.View, class, method string) string {
	matches := func(o *messages.Object) bool { return s.isSocketOf(o, method) }
	if o, _ := model.Get(view, messages.Kind_KIND_SOCKET, class+"."+method); matches(o) {
		return o.Id
	}
	for _, o := range classes.SocketsNear(view, s.Processor, s.Class) {
		if matches(o) {
			return o.Id
		}
	}
	return ""
}
