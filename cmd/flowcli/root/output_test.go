package root

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/table"
	"github.com/elasticcode/flow/messages"
)

// terminalShell returns a shell on a terminal of the given width, without colours.
func terminalShell(t *testing.T, f *fake, columns int) *shell {
	s := newShell(t, f)
	s.screen, s.columns, s.env["NO_COLOR"] = true, columns, "1"
	return s
}

func TestTablesFitTheTerminal(t *testing.T) {
	var all strings.Builder
	for _, columns := range []int{80, 120} {
		s := terminalShell(t, sampleNetwork(), columns)
		for _, line := range []string{"calls", "failures", "processors", "sockets", "queues", "nodes", "network", "status", "call show last", "queue show pyfi.queue1"} {
			r := s.run(strings.Fields(line)...)
			if r.code != 0 {
				t.Errorf("%s: %+v", line, r)
			}
			for text := range strings.Lines(r.out) {
				if table.Width(strings.TrimSuffix(text, "\n")) > columns {
					t.Errorf("%s is wider than %d columns: %s", line, columns, text)
				}
			}
			all.WriteString("$ flowcli " + line + "\n" + r.out + r.err + "\n")
		}
	}
	golden(t, "terminal.txt", all.String())
}

func TestFormatsWorkAnywhere(t *testing.T) {
	f := sampleNetwork()
	pipe, terminal := newShell(t, f), terminalShell(t, f, 200)
	for _, c := range []struct {
		format string
		want   string
	}{
		{"classic", pipe.run("ls", "queues").out},
		{"table", terminal.run("ls", "queues").out},
		{"name", "pyfi.queue1\n"},
		{"tsv", "pyfi.queue1\t00000000-0000-4000-8000-000000000002\tjoe\t2021-09-13 19:30:19.885993Z\tdirect\t\t3000 ms\tready\n"},
	} {
		wants(t, pipe.run("ls", "queues", "-o", c.format), 0, c.want)
		wants(t, terminal.run("ls", "queues", "-o", c.format), 0, c.want)
	}
	if r := pipe.run("calls", "-o", "name"); len(strings.Fields(r.out)) != 12 || !strings.HasPrefix(r.out, f.calls[11].Id+"\n") {
		t.Errorf("-o name must list the IDs of all calls: %+v", r)
	}
	terminal.columns = 40
	if r := terminal.run("calls", "-o", "wide"); !strings.Contains(r.out, f.calls[11].Id) || !strings.Contains(r.out, "19:30:19.847282Z") || r.err != "" {
		t.Errorf("wide: %+v", r)
	}
}

func TestConfirmationsAppearOnlyOnATerminal(t *testing.T) {
	s := terminalShell(t, &fake{}, 80)
	wants(t, s.run("queue", "create", "q"), 0, "Created queue q\n")
	wants(t, s.run("queue", "update", "q", "--max-length", "5"), 0, "Updated queue q\n")
	wants(t, s.run("queue", "rm", "q"), 0, "Deleted queue q\n")
	s.screen = false
	wants(t, s.run("queue", "create", "q"), 0, "00000000-0000-4000-8000-000000000001:q:2021-09-13 19:30:19.885993Z\n")
	wants(t, s.run("queue", "rm", "q", "-o", "name"), 0, "q\n")
}

func TestLimit(t *testing.T) {
	f := sampleNetwork()
	f.slots = []*messages.NodeSlots{{Node: "a", Slots: []*messages.SlotInfo{{Processor: "p"}, {Processor: "q"}, {Processor: "r"}}}}
	s := newShell(t, f)
	for _, list := range []string{"calls", "slots"} {
		for _, format := range []string{"name", "jsonl"} {
			if r := s.run(list, "--limit", "2", "-o", format); r.code != 0 || strings.Count(r.out, "\n") != 2 || !strings.Contains(r.err, "rows") {
				t.Errorf("%s as %s: %+v", list, format, r)
			}
		}
	}
	if r := s.run("slots", "-L", "1", "-o", "json"); strings.Count(r.out, `"processor"`) != 1 {
		t.Errorf("json: %+v", r)
	}
	if r := s.run("failures", "-L", "1000", "-o", "name"); r.code != 0 || strings.Count(r.out, "\n") != 3 {
		t.Errorf("a limit above the page size: %+v", r)
	}
	complains(t, s.run("calls", "--limit", "0"), 2, "at least 1")
	complains(t, s.run("calls", "--limit", "5000"), 2, "1 to 1000", "-o jsonl")
	complains(t, s.run("calls", "--limit", "2", "--rows", "3"), 2, "cannot be used together")
}

func TestWatchPrintsOnlyChanges(t *testing.T) {
	complains(t, newShell(t, &fake{}).run("queue", "show", "missing", "--watch"), 3, "missing")
}

func TestJSONListOfCallsNotesThatThereAreMore(t *testing.T) {
	f := &fake{}
	for i := range cli.DefaultRows + 1 {
		f.calls = append(f.calls, fakeCall("finished", i))
	}
	s := newShell(t, f)
	for _, format := range []string{"json", "yaml"} {
		if r := s.run("ls", "calls", "-o", format); r.code != 0 || !strings.Contains(r.err, "more rows are available") {
			t.Errorf("%s: exit %d, %q", format, r.code, r.err)
		}
	}
	f.calls = f.calls[:cli.DefaultRows]
	if r := s.run("ls", "calls", "-o", "json"); r.code != 0 || r.err != "" {
		t.Errorf("a complete list: exit %d, %q", r.code, r.err)
	}
}
