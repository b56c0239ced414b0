package knock

import (
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/elasticcode/flow/messages"
)

const (
	// FounderWindow is how long after it has bootstrapped a network a lone server can be parked by a knock.
	FounderWindow = time.Minute
	// Memory is how long a contact from another network is reported. It exceeds the pauses between them.
	Memory = 15 * time.Second
)

// Door responds to knocks.
type Door struct {
	Network func() string // returns "" until the server belongs to one
	Name    func() string
	// Prove returns the proof that this server's network has replaced another one, or "".
	Prove func(network, nonce string) string
	// Lone reports whether no other server has ever joined this one.
	Lone func() bool
	// Park is called when a new network turns out to be a mistake. host is the sender of the knock.
	Park func(host string)
	Log  *slog.Logger

	mu      sync.Mutex
	founded time.Time // zero unless the server has bootstrapped a network, and may be parked
	host    string    // the sender of the last knock that expected a member here
	heard   time.Time
}

// Founded starts the FounderWindow.
func (d *Door) Founded() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.founded = time.Now()
}

// Wrap adds the response to a knock to the responses of a server's API.
func (d *Door) Wrap(next http.Handler) http.Handler {
	return wrap(next, func(k request, host string) response {
		if !isForeign(d.Network(), k) {
			return response{}
		}
		if k.member != "" {
			d.expected(k.member, host)
		}
		return response{foreign: true, proof: d.Prove(k.network, k.nonce)}
	})
}

// WrapParked is like Door.Wrap, for a parked server of a network.
func WrapParked(network string, next http.Handler) http.Handler {
	return wrap(next, func(k request, _ string) response { return response{foreign: isForeign(network, k), parked: true} })
}

func isForeign(network string, k request) bool {
	return network != "" && k.network != "" && k.network != network
}

func wrap(next http.Handler, respond func(k request, host string) response) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// Browsers set Sec-Fetch-Mode, and a web page must not be able to knock.
		if r.URL.Path == path && r.Header.Get(header) != "" && r.Header.Get("Sec-Fetch-Mode") == "" {
			host, _, _ := net.SplitHostPort(r.RemoteAddr) // on error, the sender is unknown
			w.Header().Set(header, respond(decodeRequest(r.Header.Get(header)), host).encode())
		}
		next.ServeHTTP(w, r)
	})
}

// expected handles a knock from a network that has a member at this address.
func (d *Door) expected(member, host string) {
	d.mu.Lock()
	isNew := !d.founded.IsZero() && time.Since(d.founded) < FounderWindow
	isFirst := d.heard.IsZero() || time.Since(d.heard) > Memory
	d.host, d.heard = host, time.Now()
	d.mu.Unlock()
	if isNew && member == d.Name() && d.Lone() {
		d.Park(host)
	} else if isFirst {
		d.Log.Warn("another network expects one of its servers at this address", "event", "second_network", "remote", host)
	}
}

// Foreign returns the server of another network that has recently expected a member here, if any.
func (d *Door) Foreign() []*messages.ForeignServer {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.heard.IsZero() || time.Since(d.heard) > Memory {
		return nil
	}
	return []*messages.ForeignServer{{FoundBy: "knock", Address: d.host}}
}
