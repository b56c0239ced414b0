package spawn

import (
	"context"

	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/messages"
)

// expiries maps actor classes to their setting expire.
type expiries map[string]int64

func expiriesOf(processor string, sockets []*messages.Object) expiries {
	found := expiries{}
	for _, o := range sockets {
		if s := o.GetSocket(); s.GetKind().Method() {
			found[messages.ClassName(processor, o)] = s.Expire
		}
	}
	return found
}

// shortens reports whether a socket adds or shortens the expiry of its class. It reports each class once.
func (e expiries) shortens(processor string, o *messages.Object) bool {
	now := o.GetSocket().GetExpire()
	if now == 0 {
		return false
	}
	class := messages.ClassName(processor, o)
	before, existed := e[class]
	delete(e, class)
	return existed && (before == 0 || now < before)
}

// warnAboutExpiry warns if the deployment has added or shortened the expiry of existing actors.
func (s *spawning) warnAboutExpiry(ctx context.Context, o *messages.Object) {
	if s.expiries.shortens(s.processor.Name, o) {
		objects.WarnAboutIdleActors(ctx, s.c, s.net, o)
	}
}
