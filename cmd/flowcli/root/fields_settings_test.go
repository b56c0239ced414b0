package root

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/messages"
)

func TestEverySpellingIsAFlag(t *testing.T) {
	samples := map[kinds.Form]string{kinds.AsWhole: "3", kinds.AsBoolean: "true", kinds.AsSwitch: "true", kinds.AsSeconds: "3", kinds.AsChoice: "paused", kinds.AsResources: "gpu=1", kinds.AsConcurrency: "3"}
	for command, fields := range map[string][]kinds.Field{"add processor": kinds.ProcessorFields, "update processor": kinds.ProcessorFields, "spawn": kinds.Without(kinds.ProcessorFields, "status"),
		"add socket": kinds.WithoutAlias(kinds.SocketFields, "concurrency"), "update socket": kinds.SocketFields} {
		for _, f := range fields {
			if len(f.Aliases) == 0 || f.Only == kinds.OnAdd && strings.HasPrefix(command, "update") {
				continue
			}
			var first *messages.Object
			for _, long := range append([]string{f.Long}, f.Aliases...) {
				line, err := argv.Rewrite(newRoot(cli.New(cli.System{})), append(strings.Fields(command), "--"+long, cmp.Or(samples[f.Form], "x")))
				if err == nil {
					err = line.Command.ParseFlags(line.Args)
				}
				if err != nil {
					t.Fatalf("%s --%s: %v", command, long, err)
				}
				object := &messages.Object{}
				paths, err := kinds.Fill(line.Command, fields, object)
				if first = cmp.Or(first, object); err != nil || !slices.Equal(paths, []string{f.Path}) || !proto.Equal(object, first) {
					t.Errorf("%s --%s sets %v to %v, want %v: %v", command, long, paths, object, first, err)
				}
			}
		}
	}
}

func TestSpellingsOfAFlagMustAgree(t *testing.T) {
	s := newShell(t, socketIn())
	if r := s.run("update", "socket", doThis, "--time-limit", "60", "--timelimit", "1m"); r.code != 0 {
		t.Errorf("exit %d: %s", r.code, r.err)
	}
	complains(t, s.run("update", "socket", doThis, "--rate-limit", "1/s", "--rate", "2/s"), 2, "--rate-limit 1/s and --rate 2/s", "conflicting values")
}

func TestSpawnHelpIsGroupedByTopic(t *testing.T) {
	topics, title := map[string]string{}, ""
	for line := range strings.Lines(newShell(t, &fake{}).run("help", "--all", "spawn").out) {
		words := strings.Fields(line)
		if !strings.HasPrefix(line, " ") {
			title = strings.TrimSpace(line)
		} else if at := slices.IndexFunc(words, func(word string) bool { return strings.HasPrefix(word, "--") }); at >= 0 && strings.HasPrefix(words[0], "-") {
			topics[strings.Join(words[:at+1], " ")] = title
		}
	}
	for flag, want := range map[string]string{"--prune": "Options:", "--django": "Code:", "--env-file": "Environment:", "-w, --concurrency": "Capacity:",
		"--rate-limit": "Limits:", "--ratelimit": "", "--apart": "", "--perworker": ""} {
		if topics[flag] != want {
			t.Errorf("%s is listed under %q, want %q", flag, topics[flag], want)
		}
	}
}
