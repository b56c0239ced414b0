// Package conditions repeats the scenario of a test under conditions that must not change its outcome.
//
// The harnesses of the model, the partitions and the API record each test's commands in a Log. When the
// test has passed, they replay the log once unchanged and once for each condition, and compare the
// results. They also check the final state. Only tests and their harnesses may import this package.
//
// With -short, a seed picks one condition for each scenario. Otherwise all conditions apply.
// CONDITIONS_SEED selects another seed, which also changes where each condition applies. CONDITIONS
// selects conditions by their comma-separated names, or is "all" or "none".
package conditions

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cespare/xxhash/v2"
)

// Condition names a change to a scenario, or a check of its final state.
type Condition string

// These conditions change a scenario.
const (
	Large     Condition = "large"     // values exceed the limits for inline storage and for one page
	Restart   Condition = "restart"   // the replica restarts from snapshots
	Downtime  Condition = "downtime"  // the network is down for over a year
	Unrelated Condition = "unrelated" // other parts of the model change
	Twin      Condition = "twin"      // another processor has the same functions, keys and actor IDs
)

// Stepwise lowers every limit on the work of one command to one or two items. It applies only to the
// scenario files, and with every seed.
const Stepwise Condition = "stepwise"

// IsStepwise reports whether the condition Stepwise applies to a test.
func IsStepwise(t testing.TB) bool {
	names := os.Getenv("CONDITIONS")
	selected := names == "" || names == "all" || slices.Contains(strings.Split(names, ","), string(Stepwise))
	return selected && !exempt(t.Name(), Stepwise)
}

// Sharded gives every processor three shards and three times its slots. It applies while a test runs, and only
// if CONDITIONS is "sharded", or if the variable in NodesAreSharded applies it to real nodes.
const Sharded Condition = "sharded"

// Raised is a variant of Sharded. Every processor starts with one shard, and gets two more at seeded points after
// a call. It applies if CONDITIONS is "raised", or if the variable in nodesAreRaised applies it to real nodes.
const Raised Condition = "raised"

// IsSharded reports whether the condition Sharded, or its variant Raised, applies to this process.
func IsSharded() bool { return os.Getenv("CONDITIONS") == string(Sharded) || isRaised() }

func isRaised() bool { return os.Getenv("CONDITIONS") == string(Raised) }

// nodesAreRaised reports whether the condition Raised applies to the nodes that this process starts.
func nodesAreRaised() bool { return os.Getenv("TEST_ONLY_RAISED_POINTS") != "" }

// NodesAreSharded reports whether the condition Sharded applies to the nodes that this process starts.
func NodesAreSharded() bool { return os.Getenv("TEST_ONLY_SHARDED_RECORD") != "" }

// CountSharded logs whether a test has had a spread socket. The stages count these lines.
func CountSharded(t testing.TB, spread bool) {
	outcome := "home"
	if spread && isRaised() { // no socket is spread before the first call
		outcome = "raised"
	} else if spread {
		outcome = "spread"
	}
	t.Logf("Sharded: %s (%s)", outcome, t.Name())
}

// ShardReason says why a test cannot have the same outcome with shards.
type ShardReason string

// These are the only reasons to exempt a test from Sharded or Raised.
const (
	NeedsOrder       ShardReason = "tasks have an order, and keys conflict, only within a shard"
	RefusedByShards  ShardReason = "shards refuse a batch of methods and a processor's rate limit"
	CountsPerShard   ShardReason = "slots, concurrency, retention and log entries apply to each shard"
	CannotHaveShards ShardReason = "the test needs a given partition or an older feature level"
)

func isShardReason(reason any) bool {
	typed, _ := reason.(ShardReason)
	return slices.Contains([]ShardReason{NeedsOrder, RefusedByShards, CountsPerShard, CannotHaveShards}, typed)
}

// These checks apply to the final state with every seed.
const (
	Invariants Condition = "invariants" // counters, indexes and reads agree with the records
	Leaks      Condition = "leaks"      // nothing remains after deletion and retention
)

var (
	changes = []Condition{Large, Restart, Downtime, Unrelated, Twin}
	checks  = []Condition{Invariants, Leaks}
)

type exemption struct {
	test      string
	condition Condition
}

// exemptions is the set of the running tests' calls to Skip.
var exemptions sync.Map

// Skip exempts a test and its subtests from some conditions, or from all except Sharded and Raised if it names
// none. Those two need a ShardReason, and an exempt test on real nodes does not run. Sharded includes Raised.
// Call Skip before creating the harness.
func Skip[Reason ~string](t testing.TB, reason Reason, skipped ...Condition) {
	t.Helper()
	if reason == "" {
		t.Fatal("conditions.Skip needs a reason")
	}
	if (slices.Contains(skipped, Sharded) || slices.Contains(skipped, Raised)) && !isShardReason(reason) {
		t.Fatalf("%q is not a reason to skip the condition Sharded or Raised; use a constant of conditions.ShardReason", reason)
	}
	if slices.Contains(skipped, Raised) && (isRaised() || nodesAreRaised()) {
		skipped = append(slices.Clone(skipped), Sharded)
	}
	if slices.Contains(skipped, Sharded) && (IsSharded() || NodesAreSharded()) {
		t.Logf("Sharded: exempt, because %s (%s)", reason, t.Name())
		if NodesAreSharded() {
			t.Skip(reason)
		}
	}
	if len(skipped) == 0 {
		skipped = slices.Concat(changes, checks, []Condition{Stepwise})
	}
	for _, c := range skipped {
		// Only the first call removes it, because its cleanup runs after those of all later harnesses.
		if _, repeated := exemptions.LoadOrStore(exemption{t.Name(), c}, true); !repeated {
			t.Cleanup(func() { exemptions.Delete(exemption{t.Name(), c}) })
		}
	}
}

func exempt(test string, c Condition) bool {
	for ; test != "."; test = path.Dir(test) {
		if _, ok := exemptions.Load(exemption{test, c}); ok {
			return true
		}
	}
	return false
}

func seed() string { return cmp.Or(os.Getenv("CONDITIONS_SEED"), "1") }

// SeedOf returns a text that depends only on CONDITIONS_SEED and the name of a test.
func SeedOf(t testing.TB) string { return seed() + "/" + t.Name() }

func randomFor(t testing.TB, c Condition) *rand.Rand {
	return rand.New(rand.NewPCG(xxhash.Sum64String(seed()+string(c)), xxhash.Sum64String(t.Name())))
}

// Selected returns the conditions of a test.
func Selected(t testing.TB) []Condition {
	if _, isTest := t.(*testing.T); !isTest {
		return nil
	}
	allowed := func(all []Condition) []Condition {
		return slices.DeleteFunc(slices.Clone(all), func(c Condition) bool { return exempt(t.Name(), c) })
	}
	all := slices.Concat(changes, checks)
	switch names := os.Getenv("CONDITIONS"); names {
	case "none":
		return nil
	case "all":
	case string(Sharded):
		return allowed(append([]Condition{Sharded}, checks...))
	case string(Raised):
		if exempt(t.Name(), Sharded) {
			return allowed(checks)
		}
		return append(allowed(checks), Sharded, Raised)
	case "":
		if from := allowed(changes); testing.Short() && len(from) > 0 {
			return append(allowed(checks), from[randomFor(t, "").IntN(len(from))])
		}
	default:
		var named []Condition
		for name := range strings.SplitSeq(names, ",") {
			if Condition(name) == Stepwise { // no Suite has it
				continue
			}
			if !slices.Contains(all, Condition(name)) {
				t.Fatalf("CONDITIONS contains %q, which is not one of %v", name, all)
			}
			named = append(named, Condition(name))
		}
		return allowed(named)
	}
	return allowed(all)
}

// Suite has the function that tests each condition on one scenario. The functions fail with Require.
type Suite map[Condition]func(*rand.Rand)

// Run tests the selected conditions, unless the test has already failed or was skipped.
func (s Suite) Run(t testing.TB) {
	if t.Failed() || t.Skipped() || !sampled(t) {
		return
	}
	for _, c := range Selected(t) {
		if c == Sharded || c == Raised {
			continue
		}
		if err := s.Try(t, c); err != nil {
			t.Errorf("with CONDITIONS=%s CONDITIONS_SEED=%s: %.1500s", c, seed(), err)
		}
	}
}

// maxScenarios limits the scenarios of one test or subtest. Only random walks have more.
const maxScenarios = 4

// scenarios has the number of scenarios that each test has finished.
var scenarios sync.Map

// sampled reports whether a test's next scenario gets conditions.
func sampled(t testing.TB) bool {
	n, _ := scenarios.LoadOrStore(t, new(atomic.Int32))
	return n.(*atomic.Int32).Add(1) <= maxScenarios && (!walk.MatchString(t.Name()) || randomFor(t, "sample").IntN(8) == 0)
}

// walk matches the subtests that are named for a seed, after the first few.
var walk = regexp.MustCompile(`/(seed.?)?([3-9]|\d\d+)$`)

// Try tests one condition, and returns its first failure.
func (s Suite) Try(t testing.TB, c Condition) (err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case failure:
			err = p
		default:
			panic(p)
		}
	}()
	s[c](randomFor(t, c))
	return nil
}

type failure struct{ error }

// Require stops the running function of a Suite with a failure, unless ok is true.
func Require(ok bool, format string, args ...any) {
	if !ok {
		panic(failure{fmt.Errorf(format, args...)})
	}
}

// NoError requires that err is nil.
func NoError(err error) { Require(err == nil, "%v", err) }
