package guard

import (
	"context"
	"net"
	"net/http"
	"time"

	"github.com/elasticcode/flow/internal/api/rpc"
)

// Lane is a connection on which calls come one after the other, served without net/http.
type Lane struct {
	guard  *Guard
	origin *origin
	caller *caller     // who sent the latest request; nil: nobody who had to say so
	header http.Header // that names them
	noted  time.Time   // when it was last noted as a visitor
}

// Lane begins to serve a connection.
func (g *Guard) Lane(conn net.Conn) *Lane {
	if g == nil {
		return nil
	}
	return &Lane{guard: g, origin: &origin{conn: conn}}
}

// Takes says whether a request may be served here: from anybody on an open network, from the
// node's own user, and with a token that is known here. All others are to come through Identify.
func (l *Lane) Takes(token string) bool {
	if l == nil {
		return true
	}
	g := l.guard
	p := g.now()
	if token != "" {
		name, _ := splitToken(token)
		return p.tokens[name] != nil || name == workerToken
	}
	return !g.closed(p) || g.config.Founder != "" && l.origin.isOwn()
}

// As gives the context and the header of a request that Takes lets pass.
func (l *Lane) As(ctx context.Context, header http.Header, token string) (context.Context, http.Header) {
	if l == nil {
		return ctx, header
	}
	g := l.guard
	p := g.now()
	if token == "" && !g.closed(p) {
		l.noteVisit(header)
		return ctx, header
	}
	if token == "" && !l.origin.isOwn() { // the network was closed since Takes
		return ctx, nil
	}
	if l.caller == nil || l.caller.token != token {
		l.caller, l.header = &caller{token: token, local: g.config.Founder != "" && l.origin.isOwn(), from: l.origin}, nil
	}
	if who, err := g.identify(p, l.caller); err == nil && l.header.Get(rpc.UserHeader) != who.Name {
		l.header = http.Header{rpc.UserHeader: {who.Name}}
	}
	return context.WithValue(ctx, callerKey{}, l.caller), l.header
}
