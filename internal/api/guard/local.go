package guard

import (
	"context"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
)

// origin is a connection, of which may be asked whose it is.
type origin struct {
	conn net.Conn
	once sync.Once
	own  bool
}

type originKey struct{}

// Within puts a connection into the context of the requests that come on it.
func (g *Guard) Within(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, originKey{}, &origin{conn: conn})
}

// isOwn says whether the connection comes from this machine, and from the user that the node runs as.
func (o *origin) isOwn() bool {
	o.once.Do(func() {
		local, _ := o.conn.LocalAddr().(*net.TCPAddr)
		remote, _ := o.conn.RemoteAddr().(*net.TCPAddr)
		if local == nil || remote == nil || !remote.IP.IsLoopback() && !remote.IP.Equal(local.IP) {
			return // it is from another machine: one's own address is nobody else's
		}
		uid, ok := userOf(remote, local)
		o.own = ok && int(uid) == os.Getuid() && uid != unmapped
	})
	return o.own
}

// unmapped is the uid that Linux reports for all users that a user namespace has no number for.
const unmapped = 65534

// forwarded are headers of proxies: what comes through one is somebody else's.
var forwarded = []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Real-Ip", "Via"}

// isFounder says whether a request comes from the user that the node runs as, who needs no token:
// they can read all that the node has.
func (g *Guard) isFounder(r *http.Request) bool {
	if g.config.Founder == "" {
		return false
	}
	host := r.Host
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	if host != "localhost" && net.ParseIP(strings.Trim(host, "[]")) == nil {
		return false // a name leads here by way of something else
	}
	for _, name := range forwarded {
		if r.Header.Get(name) != "" {
			return false
		}
	}
	o, _ := r.Context().Value(originKey{}).(*origin)
	return o != nil && o.isOwn()
}
