package root

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/view"
)

func TestBriefHelpIsShortAndLeadsToTheRest(t *testing.T) {
	s := newShell(t, &fake{})
	for path, page := range briefs {
		short, all := s.run(strings.Fields(path+" --help")...).out, s.run(strings.Fields("help --all"+path)...).out
		if strings.Count(view.Wrap(short, 80), "\n") > 60 || !strings.HasSuffix(short, "flowcli help --all"+path+"\n") {
			t.Errorf("the help is too long, or does not mention --all:\n%s", short)
		}
		for _, flag := range page.flags {
			if !strings.Contains(short, "--"+flag+" ") {
				t.Errorf("flowcli%s has no flag --%s", path, flag)
			}
		}
		cmd := argv.Find(newRoot(cli.New(cli.System{})), strings.Fields(path)...)
		for _, flag := range localFlags(cmd) {
			if !strings.Contains(all, "--"+flag.Name+" ") {
				t.Errorf("help --all%s omits --%s", path, flag.Name)
			}
		}
		for _, child := range visible(cmd) {
			if child.GroupID != groupNouns && !strings.Contains(all, "\n  "+child.Name()+" ") {
				t.Errorf("help --all omits %s", child.Name())
			}
		}
	}
}
