package compose

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

func TestADocumentSetsAllVariablesOfAProcessor(t *testing.T) {
	m := newMemory(t)
	for _, step := range [][2]string{{"[A=1, B=2]", "A=1 B=2"}, {"[C=3]", "C=3"}, {"[]", ""}} {
		m.compose(&messages.ComposeRequest{Text: "{name: x, processors: [{name: p, gitrepo: 'file:///repo', module: m, env: " + step[0] + "}]}"})
		o, _ := model.Get(m.state, messages.Kind_KIND_PROCESSOR, "p")
		if got := strings.Join(o.GetProcessor().GetEnv(), " "); got != step[1] {
			t.Errorf("after env: %s, the variables are %q", step[0], got)
		}
	}
}
