package scenario

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// play runs lines in a world that records them for its twins.
func play(t *testing.T, w *world, lines ...string) string {
	t.Helper()
	return script.Language[*world]{Commands: recorded(commands())}.Play(t, w, lines...)
}

// example is a scenario whose twin shows a difference. The twin gets its shards before the command with an index.
type example struct {
	raiseAt int
	lines   string
}

// With three shards, the keys f and g belong in partition 1, and i, j, k and order in 3. The actor ben belongs in 2,
// and ann in 3.
var examples = map[string]example{
	"order": {0, `deploy shop partition=1 concurrency=3; task resize; submit resize as=(i, j, k); submit resize as=f;
		submit resize as=order priority=9; finish i`},
	"placeholders": {0, `deploy shop partition=1 retries=0; task fetch; task other; task join params=(one, two); plug a fetch join argument=one;
		plug b other join argument=two; submit fetch as=(f, i); fail i`},
	"retention": {0, `deploy shop partition=1; task resize keep_calls=1; submit resize as=(f, i); finish f; finish i; advance 24h`},
	"keys":      {0, `deploy shop partition=1; method Cart.add; submit Cart.add as=a args=ben; submit Cart.add as=a args=ann`},
	"delayed calls": {3, `deploy shop partition=1; task book params=tenant per=tenant key_concurrency=1; submit book as=delayed args=ben delay=5s;
		submit book as=(a, b) args=ben; advance 5s; finish a`},
	"batches": {0, `deploy shop partition=1; method Cart.add; submit-batch Cart.add as=(a, b) args=ben`},
	"filling": {0, `deploy shop partition=1; task index batch=2; submit index as=(f, i) args=1`},
	"moving batches": {2, `deploy shop partition=1; task digest batch=2 params=value per=user max_wait=1m; submit digest as=a named=(user=ben);
		submit digest as=b named=(user=ben)`},
	"overdrawn": {4, `network nodes=(a) cpus=4; deploy shop partition=1 concurrency=4; task resize; submit resize as=(a, b, c, d); start-node b;
		submit resize as=i`},
	"settings":  {0, `deploy shop partition=1; task resize; update processor shop concurrency=2`},
	"escapes":   {0, `deploy shop partition=1; task resize; submit resize as=i delay=1s; submit resize as=f delay=1s; update socket resize ordered; advance 2s`},
	"reminders": {3, `deploy shop partition=1; method Cart.add; submit Cart.add as=a args=ben; finish a; state {"n":1}; remind add after=1h; advance 1s`},
	"reads":     {2, `deploy shop partition=1; method Cart.add; method Cart.total readonly; submit Cart.total as=r args=ben; submit Cart.add as=a args=ben`},
	"clocks":    {2, `deploy shop partition=1; durable fulfil; send-match fulfil paid m as=x; submit fulfil as=order; suspend order; await paid match=m`},
	"deadlocks": {0, `deploy shop partition=1; method Cart.checkout durable; method Cart.add; submit Cart.checkout as=a args=ben;
		submit Cart.checkout as=b args=ann; suspend a; call Cart.add blocks args=ann; suspend b; call Cart.add blocks args=ben; advance 5s`},
}

func TestEachListedDifferenceOccurs(t *testing.T) {
	var names []string
	for _, d := range shard.Differences {
		names = append(names, d.Name)
		t.Run(d.Name, func(t *testing.T) {
			t.Parallel()
			e, hasExample := examples[d.Name]
			if hasExample == (d.Test != "") || hasExample != (explanations[d.Name] != nil) {
				t.Fatal("a difference needs either an example and an explanation, or the name of a test")
			}
			if !hasExample {
				return
			}
			w := newWorld(t)
			play(t, w, regexp.MustCompile(`;\s*`).Split(e.lines, -1)...)
			if found := w.compareTwins([]variant{{raiseAt: e.raiseAt, slow: [2]messages.GroupID{1, 3}}}); !slices.Equal(found, []string{d.Name}) {
				t.Errorf("the twins have the differences %q; if this one is fixed, delete it from shard.Differences, and run the tests with -rewrite", found)
			}
		})
	}
	for name := range explanations {
		if !slices.Contains(names, name) {
			t.Errorf("shard.Differences lacks %q, so delete its explanation and its example", name)
		}
	}
}

func TestTheOtherDifferencesHaveTests(t *testing.T) {
	var sources strings.Builder
	err := filepath.WalkDir("../..", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		sources.Write(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range shard.Differences {
		if d.Test != "" && !strings.Contains(sources.String(), "\nfunc "+d.Test+"(") {
			t.Errorf("the test %s no longer exists; if the difference %q is fixed, delete it from shard.Differences", d.Test, d.Name)
		}
	}
}

func TestTheManualListsTheDifferences(t *testing.T) {
	const path, header = "../../../docs/operations/shards.md", "| Subject | With shards |\n|---|---|\n"
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	before, table, ok := strings.Cut(string(text), header)
	if !ok {
		t.Fatalf("%s has no table of differences", path)
	}
	want := before + header
	for _, d := range shard.Differences {
		want += fmt.Sprintf("| %s | %s |\n", d.Subject, d.Text)
	}
	_, rest, _ := strings.Cut(table, "\n\n")
	want += "\n" + rest
	if flag.Lookup("rewrite").Value.String() == "true" {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(text) != want {
		t.Errorf("%s differs from shard.Differences; run this test with -rewrite", path)
	}
}

func TestAFunctionsAnswerCanReachALaterCall(t *testing.T) {
	s := story{newWorld(t), t}
	s.expect("", "network partitions=3", "deploy shop partition=1 shards=3", "durable fulfil", "submit fulfil as=f", "delay p1 p3")
	s.expect("order: in p3", "finish f", "send-answer fulfil paid m", "advance 1s", "submit fulfil as=order")
	s.expect("order: running on n1, turn 2 with [event paid m", "deliver p1 p3", "suspend order", "await paid match=m")
}
