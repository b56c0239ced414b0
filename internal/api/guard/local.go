package guard

import (
	"context"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/elasticcode/flow/messages"
)

// origin is a connection whose OS user can be looked up.
type origin struct {
	conn net.Conn
	once sync.Once
	own  bool
	// masqueraded is set instead of own if only the port of the connection leads to the node's OS user.
	masqueraded bool

	lookup  sync.Once
	process process // at the other end; see outdatedPrograms
}

type originKey struct{}

// Within stores a connection in the context of its requests.
func (g *Guard) Within(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, originKey{}, &origin{conn: conn})
}

// isOwn reports whether the connection comes from the node's OS user on this machine.
func (o *origin) isOwn() bool {
	o.once.Do(func() {
		local, _ := o.conn.LocalAddr().(*net.TCPAddr)
		remote, _ := o.conn.RemoteAddr().(*net.TCPAddr)
		switch {
		case local == nil || remote == nil:
		case remote.IP.IsLoopback() || remote.IP.Equal(local.IP): // a local connection has the same address at both ends
			o.own = isNodeUser(remote, local)
		case isMachineAddress(remote.IP): // unless it goes to a bridge that a container engine masquerades
			o.masqueraded = isNodeUser(&net.TCPAddr{IP: local.IP, Port: remote.Port}, local)
		}
	})
	return o.own
}

func isNodeUser(from, to *net.TCPAddr) bool {
	uid, ok := userOf(from, to)
	return ok && int(uid) == os.Getuid() && uid != unmapped
}

func isMachineAddress(ip net.IP) bool {
	own, _ := net.InterfaceAddrs() // on error, the connection counts as remote
	return slices.ContainsFunc(own, func(a net.Addr) bool { n, ok := a.(*net.IPNet); return ok && n.IP.Equal(ip) })
}

// unmapped is the uid that Linux reports for all users that a user namespace has no number for.
const unmapped = 65534

// forwarded lists proxy headers, in canonical form. A proxied request is never trusted as local.
var forwarded = []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Real-Ip", "Via"}

// isLocalUser reports whether a request comes from the node's OS user, who can read all of the node's
// data and so needs no login.
func (g *Guard) isLocalUser(p *policy, r *http.Request) bool {
	hasSecret := g.hasLocalSecret(r.Header)
	return g.isOwnConnection(r, hasSecret) && (g.config.Local == nil || hasSecret || g.predatesLocalSecret(p))
}

// predatesLocalSecret reports whether the network's programs may have started before the secret existed.
// The levels that a new network or a lagging replica passes through do not count.
func (g *Guard) predatesLocalSecret(p *policy) bool {
	return p.founded && !p.behind && p.level < messages.Level080 && (g.config.Joined == nil || g.config.Joined())
}

// isOwnConnection reports whether a program of the node's OS user has sent a request. That program may
// be a tunnel. Another user could reuse its port on another address, so a masqueraded connection counts
// only if the request also depends on a secret of that user.
func (g *Guard) isOwnConnection(r *http.Request, withSecret bool) bool {
	if g.config.Founder == "" {
		return false
	}
	host := r.Host
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	if host != "localhost" && net.ParseIP(strings.Trim(host, "[]")) == nil {
		return false // the host name resolves here indirectly
	}
	for _, name := range forwarded {
		if values := r.Header[name]; len(values) > 0 && values[0] != "" {
			return false
		}
	}
	o, _ := r.Context().Value(originKey{}).(*origin)
	return o != nil && (o.isOwn() || withSecret && o.masqueraded)
}
