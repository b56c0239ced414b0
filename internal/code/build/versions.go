package build

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	// VersionClause matches one clause of a specifier, and captures its operator, version and wildcard.
	VersionClause  = regexp.MustCompile(`(~=|===?|!=|<=?|>=?)\s*v?(\d+(?:\.\d+)*)(\.\*)?`)
	releaseNumbers = regexp.MustCompile(`^\d+(?:\.\d+)*`)
)

// Satisfies reports whether a version matches a specifier such as ">=1.2,<2". It compares only release
// numbers, and ignores suffixes such as rc1.
func Satisfies(version, specifier string) bool {
	release := releaseNumbers.FindString(version)
	if release == "" {
		return true // the version is computed by the build
	}
	for _, clause := range VersionClause.FindAllStringSubmatch(specifier, -1) {
		given := strings.Count(clause[2], ".") + 1
		length := max(given, strings.Count(release, ".")+1)
		if clause[3] != "" {
			length = given
		}
		have, want := padded(release, length), padded(clause[2], length)
		order := slices.Compare(have, want)
		matches := map[string]bool{
			"==": order == 0, "===": order == 0, "!=": order != 0, "<": order < 0, "<=": order <= 0, ">": order > 0, ">=": order >= 0,
			"~=": order >= 0 && slices.Equal(have[:given-1], want[:given-1]),
		}
		if !matches[clause[1]] {
			return false
		}
	}
	return true
}

// padded returns the first numbers of a release, with zeros for those that it lacks.
func padded(release string, length int) []int {
	numbers := make([]int, length)
	for i, text := range strings.Split(release, ".") {
		if i < length {
			numbers[i], _ = strconv.Atoi(text) // saturates if the number is too large
		}
	}
	return numbers
}

// VersionWarning returns the warning for a setting that requests another version than workers run.
func VersionWarning(setting, language, wanted, version string) string {
	return fmt.Sprintf("%s asks for %s %.80s, but workers run %s; choose another interpreter with --python", setting, language, wanted, version)
}

var pinnedVersion = regexp.MustCompile(`(?m)^\s*(?:v|python|cpython[-@])?(\d+(?:\.\d+)*)`)

// UnmetPin returns a warning if a version manager's file lists only other versions. It compares that many numbers.
func (c Checkout) UnmetPin(name, language, version string, numbers int) []string {
	file, text := c.Nearest(name)
	pins := pinnedVersion.FindAllStringSubmatch(text, -1)
	if len(pins) == 0 || slices.ContainsFunc(pins, func(pin []string) bool {
		n := min(numbers, strings.Count(pin[1], ".")+1)
		return slices.Equal(padded(pin[1], n), padded(version, n))
	}) {
		return nil
	}
	return []string{VersionWarning(file, language, pins[0][1], version)}
}
