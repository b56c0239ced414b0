package worker

import (
	"strings"
	"testing"
)

// A call never sees the previous call's trace context.
func TestFunctionsReceiveTraceContext(t *testing.T) {
	const trace = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	for language, begin := range map[string]func(*testing.T) *subject{
		"Python": func(t *testing.T) *subject {
			return start(t, "import os\nfrom elasticcode import this_call\ndef f(): return [this_call().traceparent, os.environ.get('TRACEPARENT', ''), os.environ.get('TRACESTATE', ''), os.environ['FLOW_SOCKET']]\n")
		},
		"Node.js": func(t *testing.T) *subject {
			return inNodeJS(t, "exports.f = () => { const { traceparent, tracestate, socket } = elasticcode.thisCall(); return [traceparent, traceparent, tracestate, socket] }", takes("f"))
		},
	} {
		t.Run(language, func(t *testing.T) {
			s := begin(t)
			expect[Ready](s)
			for _, trace := range []string{trace + "\x00a=1,b=2", "", trace} {
				w := work("call"+trace, "f")
				w.Socket, w.Trace = "s", trace
				if err := s.Send(w); err != nil {
					t.Fatal(err)
				}
				trace, state, _ := strings.Cut(trace, "\x00")
				for {
					if d, ok := (<-s.events).(*Done); ok {
						if got, want := string(d.Result), `["`+trace+`","`+trace+`","`+state+`","s"]`; got != want {
							t.Errorf("with trace %q: %s", trace, got)
						}
						break
					}
				}
			}
		})
	}
}
