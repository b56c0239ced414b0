package guard

import (
	"context"
	"math"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// SocketCaller checks a request's permission RUN_TASK against a view that the handler holds.
type SocketCaller struct {
	who *identity // nil if the caller may do everything
}

// SocketCaller returns the caller of a request.
func (g *Guard) SocketCaller(ctx context.Context) SocketCaller {
	g.catchUp(ctx) // a migration often runs right after its permission was granted
	return SocketCaller{g.restricted(ctx)}
}

// MayRun reports whether the caller can call a socket.
func (c SocketCaller) MayRun(view kv.View, socket *messages.Object) bool {
	return c.who == nil || c.who.mayOn(view, socket, access.RunTask)
}

// MayRunNew reports whether the caller could call a socket if a processor declared it now.
func (c SocketCaller) MayRunNew(name string, processor *messages.Object) bool {
	if c.who == nil {
		return true
	}
	ok, _ := c.who.may(access.RunTask, subject{names: []string{name, processor.Name}, owner: processor.Owner, processor: processor.Id, made: math.MaxInt64, there: true}, true)
	return ok
}

// Names reports whether the caller's permission names a processor. A permission on everything does not,
// because it does not say which app the caller belongs to.
func (c SocketCaller) Names(processor *messages.Object) bool {
	if c.who == nil {
		return false
	}
	return c.who.bound != nil && c.who.bound.processor == processor.Id || slices.ContainsFunc(slices.Concat(c.who.Grants, c.who.Only), func(g access.Grant) bool {
		return g.Right.Includes(access.RunTask) && strings.Trim(g.On, "*") != "" && access.Matches(g.On, processor.Name)
	})
}
