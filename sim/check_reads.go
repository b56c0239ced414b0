package sim

import (
	"strings"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/audit"
)

// addReads adds the reads that did not become calls to the observations. It returns a violation for each
// read whose map did not fit its state.
func addReads(h History, seen map[messages.CallID]audit.Observation) (broken []Violation) {
	invoked := map[string]int64{}
	for _, e := range h {
		switch f := strings.SplitN(e.Line, " ", 7); f[0] {
		case "viewing":
			invoked[f[1]] = e.At
		case "viewed":
			id, _ := messages.ParseCallID(f[2]) // the node has formatted it
			o := audit.Observation{Invoked: invoked[f[1]], Returned: e.At, Result: f[6]}
			if stored := f[5] == "true"; !stored {
				o.Socket, o.ActorID = f[3], f[4]
			}
			seen[id] = o
		case "misviewed":
			broken = append(broken, Violation{audit.PromiseLinear, e.At, "during a read," + strings.TrimPrefix(e.Line, f[0])})
		}
	}
	return broken
}
