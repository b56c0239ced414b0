package root

import (
	"cmp"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
)

func TestEveryNounHasEveryVerbInBothOrders(t *testing.T) {
	root := newRoot(cli.New(cli.System{}))
	before := map[string][]string{"list": {"ls", "list", "get"}, "show": {"describe", "show"}, "create": {"add", "create"}, "update": {"update"}, "delete": {"delete", "rm"}}
	// These spellings had another meaning before the grammar, or have a command of their own.
	kept := map[string]string{
		"task show": "task show", "ls call": "ls call", "list call": "ls call", "get call": "ls call", "node ls": "node ls", "worker ls": "worker ls",
		"scheduler ls": "scheduler ls", "scheduler add": "scheduler add", "scheduler update": "scheduler update", "scheduler delete": "scheduler delete",
	}
	for _, n := range nouns() {
		for _, v := range verbs {
			for _, word := range n.spellings() {
				var lines []string
				for _, verb := range before[v.afterNoun[0]] {
					lines = append(lines, verb+" "+word)
				}
				for _, verb := range v.afterNoun {
					if word != "backup" {
						lines = append(lines, word+" "+verb)
					}
				}
				for _, line := range lines {
					want := cmp.Or(kept[line], v.command(n), v.beforeNoun+" "+n.name)
					if got, err := argv.Rewrite(root, strings.Fields(line)); err != nil || got.Command != argv.Find(root, strings.Fields(want)...) {
						t.Errorf("%q runs %q (%v), want %q", line, got.Command.CommandPath(), err, want)
					}
				}
			}
		}
		if list := argv.Find(root, "list", n.plural); n.list != "" && (list.Flag("limit") == nil || list.Flag("watch") == nil) {
			t.Errorf("the list of %s lacks --limit or --watch", n.plural)
		}
	}
}

func TestAliasesRunTheExistingCommand(t *testing.T) {
	s := newShell(t, sampleNetwork())
	for alias, command := range map[string]string{
		"call list -r 2": "ls calls -r 2", "calls": "ls calls", "calls -r 2": "ls calls -r 2", "calls -o json list": "ls calls -o json",
		"failures": "ls dead", "dead ls": "ls dead", "failures show " + deadID(0): "dead show " + deadID(0), "proc ls": "ls processors",
		"agent ls": "ls agents", "tokens": "ls tokens", "describe queue pyfi.queue1": "ls queue pyfi.queue1",
		"processor restart proc1": "proc restart proc1", "retry --help": "rerun --help",
	} {
		want := s.run(strings.Fields(command)...)
		if got := s.run(strings.Fields(alias)...); got != want || got.code != 0 || got.out == "" {
			t.Errorf("%s: got %+v, want %+v", alias, got, want)
		}
	}
	complains(t, s.run("schedule", "create", "x", "--cron", "@daily"), 2, "not supported for schedules", "update socket NAME --scheduled")
	complains(t, s.run("queue", "lsit"), 2, "did you mean flowcli queue list?")
	complains(t, s.run("queue"), 2, "create, delete, list, show, update")
	if r := s.run("queues", "--help"); !strings.Contains(r.out, "Manage queues") {
		t.Errorf("help: %+v", r)
	}
	for line, want := range map[string]string{"queue ": "list\t", "que": "queue\t", "queue show ": "pyfi.queue1\n", "describe ": "processor\t", "queue list --wa": "--watch\t"} {
		if r := s.run(append([]string{"__complete"}, strings.Split(line, " ")...)...); !strings.Contains(r.out, want) {
			t.Errorf("completing %q: %+v", line, r)
		}
	}
}
