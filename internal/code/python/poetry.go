package python

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// poetryRequirements converts Poetry dependencies to requirements.txt lines. Like `poetry install`,
// it omits optional ones.
func poetryRequirements(dependencies map[string]any) ([]string, error) {
	var lines []string
	for name, value := range dependencies {
		if name == "python" {
			continue
		}
		several, ok := value.([]map[string]any) // one for each Python or system
		if !ok {
			switch v := value.(type) {
			case string:
				several = []map[string]any{{"version": v}}
			case map[string]any:
				several = []map[string]any{v}
			case []any:
				for _, each := range v {
					if table, ok := each.(map[string]any); ok {
						several = append(several, table)
					}
				}
			}
		}
		if len(several) == 0 {
			return nil, cannotRead(name, fmt.Sprintf("%v is not a valid version", value))
		}
		for _, table := range several {
			if optional, _ := table["optional"].(bool); optional {
				continue
			}
			line, err := poetryRequirement(name, table)
			if err != nil {
				return nil, err
			}
			lines = append(lines, line)
		}
	}
	slices.Sort(lines) // TOML has no order, and the environment's key needs one
	return lines, nil
}

func poetryRequirement(name string, table map[string]any) (string, error) {
	marker, _ := table["markers"].(string)
	if python, _ := table["python"].(string); python != "" {
		versions, err := poetryVersions(python)
		if err != nil {
			return "", cannotRead(name, err.Error())
		}
		for v := range strings.SplitSeq(versions, ",") {
			at := strings.IndexFunc(v, func(r rune) bool { return r >= '0' && r <= '9' })
			if at < 0 {
				continue
			}
			variable := "python_version"
			if strings.Count(v, ".") > 1 && !strings.HasSuffix(v, "*") {
				variable = "python_full_version"
			}
			both := fmt.Sprintf("%s %s %q", variable, v[:at], v[at:])
			if marker != "" {
				both = "(" + marker + ") and " + both
			}
			marker = both
		}
	}
	if extras, _ := table["extras"].([]any); len(extras) > 0 {
		var names []string
		for _, e := range extras {
			names = append(names, fmt.Sprint(e))
		}
		name += "[" + strings.Join(names, ",") + "]"
	}
	version, isVersion := table["version"].(string)
	if !isVersion {
		where, err := location(name, table)
		if err != nil {
			return "", err
		}
		return located(name, where, marker), nil
	}
	versions, err := poetryVersions(version)
	if err != nil {
		return "", cannotRead(name, err.Error())
	}
	return withMarker(name+versions, marker), nil
}

// versionPart matches one version constraint: an optional operator and a version.
var versionPart = regexp.MustCompile(`^(\^|~=|~|===?|!=|<=|>=|<|>|)\s*(v?[0-9][\w.*+!-]*)$`)

// poetryVersions converts a Poetry constraint to PEP 440. For example, ^1.2 becomes >=1.2,<2.
func poetryVersions(text string) (string, error) {
	if strings.Contains(text, "|") {
		return "", fmt.Errorf("the version constraint %q uses | (or), which pip does not support; use a single range", text)
	}
	var bounds []string
	text = regexp.MustCompile(`([\^~=!<>])\s+`).ReplaceAllString(text, "$1")
	for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' || r == ' ' }) {
		if part == "*" {
			continue
		}
		m := versionPart.FindStringSubmatch(part)
		if m == nil {
			return "", fmt.Errorf("%q is not a valid version", text)
		}
		operator, version := m[1], m[2]
		switch operator {
		case "":
			bounds = append(bounds, "=="+version)
		case "^", "~":
			end, err := nextVersion(version, operator == "^")
			if err != nil {
				return "", fmt.Errorf("%q is not a valid version", text)
			}
			bounds = append(bounds, ">="+version, "<"+end)
		default:
			bounds = append(bounds, operator+version)
		}
	}
	return strings.Join(bounds, ","), nil
}

// nextVersion returns the exclusive upper bound of a caret or tilde constraint. A caret fixes the
// first nonzero number, and a tilde the first two numbers.
func nextVersion(version string, caret bool) (string, error) {
	var numbers []int
	for part := range strings.SplitSeq(version, ".") {
		digits := part[:len(part)-len(strings.TrimLeft(part, "0123456789"))] // 0rc1: the 0
		n, err := strconv.Atoi(digits)
		if err != nil {
			return "", err
		}
		if numbers = append(numbers, n); digits != part {
			break
		}
	}
	at := min(1, len(numbers)-1)
	if caret {
		if at = slices.IndexFunc(numbers, func(n int) bool { return n != 0 }); at < 0 {
			at = len(numbers) - 1
		}
	}
	numbers[at]++
	var text []string
	for _, n := range numbers[:at+1] {
		text = append(text, strconv.Itoa(n))
	}
	return strings.Join(text, "."), nil
}

var requirementName = regexp.MustCompile(`^\s*([A-Za-z0-9][\w.-]*)\s*(\[[^\]]*\])?`)

// splitRequirement returns a requirement's name, its extras in brackets, and the rest.
func splitRequirement(line string) (name, extras, rest string) {
	m := requirementName.FindStringSubmatch(line)
	if m == nil {
		return "", "", line
	}
	return m[1], m[2], line[len(m[0]):]
}

func cutMarker(text string) (before, marker string, found bool) {
	before, marker, found = strings.Cut(text, ";")
	return before, strings.TrimSpace(marker), found
}

func withMarker(requirement, marker string) string {
	if marker != "" {
		return requirement + " ; " + marker
	}
	return requirement
}

// located returns a requirement for a URL or a directory of the repository, in pip's syntax.
func located(name, where, marker string) string {
	if strings.Contains(where, "://") {
		return withMarker(name+" @ "+where, marker)
	}
	if !path.IsAbs(where) {
		where = "./" + strings.TrimPrefix(where, "./")
	}
	return withMarker(where, marker)
}

var separators = regexp.MustCompile(`[-_.]+`)

// normalName normalizes a package name (PEP 503).
func normalName(name string) string {
	return separators.ReplaceAllString(strings.ToLower(name), "-")
}
