package repotest

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// flakyPatterns match the lines that make a test depend on chance, or on the tests before it.
var flakyPatterns = []struct {
	files, line *regexp.Regexp
	remedy      string
}{
	{regexp.MustCompile(`\.go$`), regexp.MustCompile(`\brand\.((Int|Uint)(32|64)?N?|Intn|Int(31|63)n?|Float(32|64)|N|Perm|Shuffle)\(`), "use rand.New with testenv.Seed"},
	{regexp.MustCompile(`\.go$`), regexp.MustCompile(`(\bseed\b[\w, ]* :?= |New(PCG|Source)\().*time\.Now\(\)\.Unix`), "use testenv.Seed"},
	{regexp.MustCompile(`\.go$`), regexp.MustCompile(`^var \w+ (atomic\.)?(?i:u?int(32|64)?)$`), "give each test its own counter"},
	{regexp.MustCompile(`\.py$`), regexp.MustCompile(`(^|[^.\w])random\.([a-z]\w*\(|Random\(\))`), "use random.Random with a fixed seed"},
	{regexp.MustCompile(`\.[cm]?[jt]s$`), regexp.MustCompile(`\bMath\.random\(`), "derive the input from a fixed seed"},
}

// flakyExceptions has the reason why a file may match a pattern.
var flakyExceptions = map[string]string{
	"internal/repotest/flaky_test.go":                 "it has examples of the patterns",
	"internal/repotest/purity_test.go":                "it has an example of impure code",
	"client/presence_test.go":                         "its counter only makes addresses unique",
	"internal/state/partition/durable/repair_test.go": "its counter only makes keys unique",
	"sim/kubernetes/release_test.go":                  "its counter only makes the namespaces of a shared control plane unique",
	"sdk/conformance/nodejs/nodejs.js":                "a function must differ in its replay",
	"ui/test/network.ts":                              "concurrent processes must try different ports",
}

func flakyRemedy(file, line string) string {
	for _, p := range flakyPatterns {
		if p.files.MatchString(file) && p.line.MatchString(line) {
			return p.remedy
		}
	}
	return ""
}

func TestTestsHaveSeedsAndTheirOwnCounters(t *testing.T) {
	out, err := exec.Command("git", "grep", "-InE", `rand|seed|NewPCG|^var `, "--", "*_test.go", "sim/*/testdata/*",
		"sdk/python/tests", "sdk/typescript/tests", "sdk/conformance", "ui/test").Output()
	if err != nil {
		t.Fatal(err)
	}
	used := map[string]bool{}
	for found := range strings.Lines(string(out)) {
		parts := strings.SplitN(strings.TrimSpace(found), ":", 3)
		file, number, line := parts[0], parts[1], parts[2]
		if remedy := flakyRemedy(file, line); remedy != "" {
			if used[file] = true; flakyExceptions[file] == "" {
				t.Errorf("%s:%s: %s: %s", file, number, remedy, strings.TrimSpace(line))
			}
		}
	}
	for file := range flakyExceptions {
		if !used[file] {
			t.Errorf("%s no longer needs its exception", file)
		}
	}
}

func TestFlakyPatternsAreFound(t *testing.T) {
	for _, c := range []struct{ file, refused, allowed string }{
		{"a_test.go", "n := rand.IntN(8)", "n := rng.IntN(8)"},
		{"a_test.go", "rng := rand.New(rand.NewPCG(rand.Uint64(), 0))", "rng := rand.New(rand.NewPCG(seed, 0))"},
		{"a_test.go", "seed := uint64(time.Now().UnixNano())", "seed := testenv.Seed(t)"},
		{"a_test.go", "var keys atomic.Int32", "\tvar keys atomic.Int32"},
		{"test_a.py", "n = random.randrange(8)", "n = self.random.randrange(8)"},
		{"test_a.py", "rng = random.Random()", "rng = random.Random(1)"},
		{"a.test.ts", "const n = Math.random();", "const n = random();"},
	} {
		if flakyRemedy(c.file, c.refused) == "" || flakyRemedy(c.file, c.allowed) != "" {
			t.Errorf("want %q refused, and %q allowed", c.refused, c.allowed)
		}
	}
}
