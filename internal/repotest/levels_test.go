package repotest

import (
	"go/ast"
	"go/token"
	"os"
	"regexp"
	"strconv"
	"testing"
)

// levelRule forbids the levels up to MinLevel, by their names and as numbers.
func levelRule(t *testing.T) sourceRule {
	old, minLevel := oldLevels(t)
	numbers := "0"
	for n := 1; n <= minLevel; n++ {
		numbers += "|" + strconv.Itoa(n)
	}
	isLevel := regexp.MustCompile(`^(level|(?i:(\w*feature|commit|network|cluster|cached)level)|Level)$`).MatchString
	isOld := func(e ast.Expr) bool {
		literal, ok := e.(*ast.BasicLit)
		if !ok || literal.Kind != token.INT {
			return false
		}
		n, err := strconv.Atoi(literal.Value)
		return err == nil && n <= minLevel
	}
	// A plain "level" can be a depth or a severity, so its comparison with 0 is allowed.
	compares := func(level, number ast.Expr) bool {
		name := lastName(level)
		return isLevel(name) && isOld(number) && (number.(*ast.BasicLit).Value != "0" || len(name) > len("level"))
	}
	return sourceRule{
		inGo: func(file *ast.File) (found []ast.Node) {
			ast.Inspect(file, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.Ident:
					if old[n.Name] {
						found = append(found, n)
					}
				case *ast.BinaryExpr:
					if isComparison(n) && (compares(n.X, n.Y) || compares(n.Y, n.X)) {
						found = append(found, n)
					}
				}
				return true
			})
			return found
		},
		inScript: regexp.MustCompile(`(?i)(feature_?level|\blevel)\b(["'][\])]?)?( (\?\?|\|\||or) 0\)|, 0\))? ([<>]=?|[=!]==?) (` + numbers + `)\b` +
			`|^(export )?(const )?(\w*_)?level([^s ]\w*)? = (` + numbers + `);?$`),
		remedy: "every network that serves clients has this level, so delete the check, or move a check of stored data to internal/state",
		exceptions: map[string]string{
			"internal/state/":     "the state machines replay old logs",
			"messages/feature.go": "it declares the levels",

			"messages/codec_generated.go": "it encodes the levels that records store",

			"messages/chunk.go":   "it reads and writes the stored form of large values",
			"messages/value.go":   "the state machines name large values with it, also in old logs",
			"messages/durable.go": "the state machines split names with it, also in old logs",

			"cmd/flowcli/commands/dev/node.go": "0 means that a new network has no level yet",
			"cmd/flowcli/view/network.go":      "0 means that a partition has not responded",
		},
	}
}

// oldLevels returns the names of the levels up to MinLevel, and that level.
func oldLevels(t *testing.T) (names map[string]bool, minLevel int) {
	text, err := os.ReadFile("messages/feature.go")
	if err != nil {
		t.Fatal(err)
	}
	values := map[string]int{}
	for _, match := range regexp.MustCompile(`(?m)^\t(Level\w+) += (\d+)`).FindAllStringSubmatch(string(text), -1) {
		values[match[1]], _ = strconv.Atoi(match[2]) // the pattern has only digits
	}
	if match := regexp.MustCompile(`const MinLevel = (\w+)`).FindSubmatch(text); match != nil {
		minLevel = values[string(match[1])]
	}
	if minLevel == 0 {
		t.Fatal("messages/feature.go does not declare MinLevel as one of its levels")
	}
	names = map[string]bool{}
	for name, value := range values {
		names[name] = value <= minLevel
	}
	return names, minLevel
}

func TestOnlyTheStateMachinesKnowOldLevels(t *testing.T) { levelRule(t).check(t) }

func TestChecksOfOldLevelsAreFound(t *testing.T) {
	levelRule(t).checkPlanted(t, []plantedCase{
		{"a.go", "_ = level < messages.LevelBlobs", "_ = level < messages.MinLevel"},
		{"a.go", "needed := messages.Level070", "needed := messages.FeatureLevel"},
		{"a.go", "_ = info.FeatureLevel >= 9", "_ = info.FeatureLevel >= 900"},
		{"a.go", "_ = 14 > cluster.Level()", "_ = 14 > cluster.Size()"},
		{"a.go", "_ = info.GetFeatureLevel() == 0", "_ = level > 0 // see messages.LevelBlobs"},
		{"a.py", `if network.get("featureLevel", 0) < 10:`, `if network.get("featureLevel", 0) < MIN_LEVEL:`},
		{"a.py", "_LEVEL = 14", "stacklevel = 2"},
		{"a.ts", "const levelManifests = 10;", "const levels = 3;"},
		{"a.tsx", "if ((network.featureLevel ?? 0) >= 13) {", "// featureLevel >= 13"},
	})
}
