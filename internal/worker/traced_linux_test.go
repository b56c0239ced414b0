package worker

import (
	"testing"
)

// TestFunctionsKnowTheirPlaceInATrace, and nothing of that of the call before.
func TestFunctionsKnowTheirPlaceInATrace(t *testing.T) {
	const trace = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	for language, begin := range map[string]func() *subject{
		"Python": func() *subject {
			return start(t, "import os\nfrom elasticcode import this_call\ndef f(): return [this_call().traceparent, os.environ.get('TRACEPARENT', ''), os.environ['FLOW_SOCKET']]\n")
		},
		"Node.js": func() *subject {
			return inNodeJS(t, "exports.f = () => { const { traceparent, socket } = elasticcode.thisCall(); return [traceparent, traceparent, socket] }", takes("f"))
		},
	} {
		t.Run(language, func(t *testing.T) {
			s := begin()
			expect[Ready](s)
			for _, trace := range []string{trace, "", trace} {
				w := work("call"+trace, "f")
				w.Socket, w.Trace = "s", trace
				if err := s.Send(w); err != nil {
					t.Fatal(err)
				}
				for {
					if d, ok := (<-s.events).(*Done); ok {
						if got, want := string(d.Result), `["`+trace+`","`+trace+`","s"]`; got != want {
							t.Errorf("with trace %q: %s", trace, got)
						}
						break
					}
				}
			}
		})
	}
}
