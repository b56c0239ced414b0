package builtin

import (
	"net"
	"net/http"
	"time"

	"github.com/elasticcode/flow/internal/connectors/broker"
)

const dialTimeout = broker.DialTimeout

// connection returns the settings in the form that sources and sinks use too.
func (s settings) connection() broker.Settings {
	return broker.Settings{Type: s.Source, Variables: s.Variables, Restricted: s.Restricted}
}

func (s settings) dialer() *net.Dialer { return s.connection().Dialer() }

// transport returns an HTTP transport that uses the connection's dialer, and no proxy.
func (s settings) transport() *http.Transport {
	return &http.Transport{DialContext: s.dialer().DialContext, ForceAttemptHTTP2: true, TLSHandshakeTimeout: dialTimeout, IdleConnTimeout: time.Minute}
}
