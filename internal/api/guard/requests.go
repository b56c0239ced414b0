package guard

import (
	"context"
	"errors"

	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// An allowedCall is a socket that a processor may call, or a topic that it may publish to.
type allowedCall struct {
	processor, socket, topic string
	external                 bool
}

// AllowRequest returns an error if a processor's actors and durable functions may not submit a call
// or workflow. Unlike AllowAnswer, it ignores who sent the running call: a customer who places an
// order needs no permission for the sockets that fulfil it.
func (g *Guard) AllowRequest(ctx context.Context, processor string, request *messages.RunRequest) error {
	if !g.Closed() {
		return nil
	}
	allowed, key := &g.latest.Load().allowed, allowedCall{processor: processor, socket: request.Socket, external: isExternal(ctx)}
	if request.Workflow == "" && allowed.get(key) {
		return nil
	}
	err := g.allowRequest(ctx, processor, request)
	if err == nil && request.Workflow == "" {
		allowed.set(key, true)
	}
	if errors.Is(err, messages.Denied) { // a denial is recorded, so it must not come from an outdated model
		g.catchUp(ctx)
		err = g.allowRequest(ctx, processor, request)
	}
	return err
}

// AllowMessage is like AllowRequest for a message to a topic.
func (g *Guard) AllowMessage(ctx context.Context, processor, topic string) error {
	if !g.Closed() {
		return nil
	}
	allowed, key := &g.latest.Load().allowed, allowedCall{processor: processor, topic: topic, external: isExternal(ctx)}
	if allowed.get(key) {
		return nil
	}
	err := g.allowMessage(ctx, processor, topic)
	if err == nil {
		allowed.set(key, true)
	}
	if errors.Is(err, messages.Denied) { // a denial is recorded, so it must not come from an outdated model
		g.catchUp(ctx)
		err = g.allowMessage(ctx, processor, topic)
	}
	return err
}

func (g *Guard) allowMessage(ctx context.Context, processor, topic string) error {
	who, err := g.functionsOf(ctx, g.now(), processor)
	if err != nil {
		return err
	}
	err = g.has(ctx, who, access.Need{Any: []access.Right{access.RunTask}, Kind: messages.Kind_KIND_QUEUE, Name: topic})
	if errors.Is(err, messages.NotFound) { // do not reveal whether it exists
		return messages.Errorf(messages.Denied, "publish to", "topic "+topic, "%s lacks the permission %s", who.Name, access.RunTask).
			WithHint("%s", who.grantHint(access.RunTask, []string{topic}))
	}
	return err
}

// Closed reports whether the network requires authentication.
func (g *Guard) Closed() bool { return g.closed(g.now()) }

func (g *Guard) allowRequest(ctx context.Context, processor string, request *messages.RunRequest) error {
	p := g.now()
	if !g.closed(p) {
		return nil
	}
	who, err := g.functionsOf(ctx, p, processor)
	if err != nil {
		return err
	}
	rule, _ := access.Of("/flow.v1.Tasks/Run")
	for _, need := range rule.Needs(request) {
		if need.Somewhere { // a workflow without steps runs nothing
			continue
		}
		if err := g.has(ctx, who, need); errors.Is(err, messages.NotFound) { // do not reveal which applies
			return messages.Errorf(messages.Denied, "submit to", "socket "+need.Name, "%s lacks the permission %s, or the socket does not exist", who.Name, access.RunTask).
				WithHint("%s", who.grantHint(access.RunTask, []string{need.Name}))
		} else if err != nil {
			return err
		}
	}
	return nil
}

// functionsOf returns the identity of a processor's functions.
func (g *Guard) functionsOf(ctx context.Context, p *policy, processor string) (*identity, error) {
	var who *identity
	err := g.config.Model.View(ctx, func(view kv.View, _ uint64) error {
		o, ok := model.Get(view, messages.Kind_KIND_PROCESSOR, processor)
		if !ok {
			return messages.Errorf(messages.Denied, "submit", "", "the processor was deleted")
		}
		who = p.functions(view, o, isExternal(ctx))
		return nil
	})
	return who, err
}
