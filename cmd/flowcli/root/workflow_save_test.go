package root

import (
	"os"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/messages"
)

func saves(t *testing.T, s *shell, name, tree string) ran {
	t.Helper()
	file := t.TempDir() + "/tree.yaml"
	if err := os.WriteFile(file, []byte(tree), 0o600); err != nil {
		t.Fatal(err)
	}
	return s.run("workflow", "save", file, "-n", name)
}

func TestSaveDoesNotReplaceFunctionSocket(t *testing.T) {
	f := &fake{}
	f.add(&messages.Object{Name: "shop.total", Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: "shop"}}})
	s := newShell(t, f)
	complains(t, saves(t, s, "shop.total", "sleep: 1"), 4, "a socket with this name already exists")
	if len(f.objects) != 1 {
		t.Errorf("there are %v", f.objects)
	}
	f.add(&messages.Object{Name: "shop.total", Kind: messages.Kind_KIND_PROCESSOR, Spec: &messages.Object_Processor{Processor: &messages.Processor{BuiltinEcho: true,
		Overrides: []*messages.Override{{Function: objects.SavedFunction}}}}})
	if r := s.run("workflow", "rm", "shop.total"); r.code != 0 || len(f.objects) != 1 || f.objects[0].Kind != messages.Kind_KIND_SOCKET {
		t.Errorf("%+v leaves %v", r, f.objects)
	}
}

func TestDeleteSocketListsDependentWorkflows(t *testing.T) {
	s := newShell(t, &fake{})
	for name, tree := range map[string]string{"inner": "sleep: 1", "other": "sleep: 1", "outer": "pipeline: [inner, other]"} {
		wants(t, saves(t, s, name, tree), 0, "")
	}
	for _, line := range [][]string{{"workflow", "rm", "inner"}, {"delete", "socket", "other"}} {
		if r := s.run(line...); r.code != 0 || !strings.Contains(r.err, "use "+line[2]+" and will fail until it is recreated: outer") {
			t.Errorf("%v: %+v", line, r)
		}
	}
}
