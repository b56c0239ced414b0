//go:build e2e

package damage

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// testCase has one value of each axis.
type testCase struct {
	layout
	pattern string
	fault
	victims string // roles, joined by "+"
	timing  string // whether the victims are "running" or "stopped" when the damage happens
	sequel  string
}

var (
	victimRoles = []string{"founder", "leader", "follower", "follower+leader"}
	timings     = []string{"stopped", "running"}
	sequels     = []string{"restart", "power", "move", "lag", "advice"}
)

func (c testCase) values() []string {
	return []string{fmt.Sprint(c.size), c.history, c.logStore, c.directory, c.pattern, c.kind, c.position, c.victims, c.timing, c.sequel}
}

func (c testCase) String() string { return strings.Join(c.values(), ",") }

func parseCase(t *testing.T, name string) testCase {
	v := strings.Split(name, ",")
	if len(v) != len(testCase{}.values()) || len(v[0]) != 1 {
		t.Fatalf("%q is not the name of a case", name)
	}
	return testCase{layout{int(v[0][0] - '0'), v[1], v[2], v[3]}, v[4], fault{v[5], v[6]}, v[7], v[8], v[9]}
}

// seed depends only on the case's name, so a new kind of file does not change the other cases.
func (c testCase) seed() uint64 {
	sum := sha256.Sum256([]byte(os.Getenv("DAMAGE_SEED") + c.String()))
	return binary.BigEndian.Uint64(sum[:])
}

func (c testCase) hasTwoVictims() bool { return strings.Contains(c.victims, "+") }

// possible reports whether the values fit together.
func (c testCase) possible() bool {
	wholeReplica := strings.HasPrefix(c.pattern, "groups") && strings.Count(c.pattern, "/") <= 1
	switch {
	case c.kind == "older" && wholeReplica && (c.size == 1 || c.hasTwoVictims() || c.sequel == "lag"):
		return false // a quorum of outdated replicas cannot know of the newer writes
	case c.size == 1:
		return c.victims == "founder" && c.sequel != "lag" && c.sequel != "advice"
	case c.sequel == "lag":
		return c.size == 3 && !c.hasTwoVictims()
	}
	return true
}

// allCases returns every possible case. Small networks come first, and the order is otherwise random.
func allCases(layouts []layout, networks map[layout]*savedNetwork) (all []testCase) {
	byRank := map[uint64]testCase{}
	var order []uint64
	for _, l := range layouts {
		for pattern, f := range networks[l].examples() {
			for _, fault := range faultsFor(f) {
				for _, victims := range victimRoles {
					for _, timing := range timings {
						for _, sequel := range sequels {
							if c := (testCase{l, pattern, fault, victims, timing, sequel}); c.possible() {
								rank := uint64(c.size)<<56 | c.seed()>>8
								byRank[rank], order = c, append(order, rank)
							}
						}
					}
				}
			}
		}
	}
	slices.Sort(order)
	for _, rank := range order {
		all = append(all, byRank[rank])
	}
	return all
}

// sample returns a case for each pattern, both timings for those of the stores, and a few cases on clusters.
func sample(all []testCase) (chosen []testCase) {
	const clusterCases = 8
	seen, clusters := map[string]bool{}, 0
	for _, c := range all {
		key := fmt.Sprint(c.size, c.pattern)
		if c.size == 1 && inStore(c.pattern) {
			key += c.timing
		}
		if c.kind == "none" || seen[key] || clusters >= clusterCases && seen[c.pattern] {
			continue
		}
		if seen[key], seen[c.pattern], chosen = true, true, append(chosen, c); c.size > 1 {
			clusters++
		}
	}
	return chosen
}

// allPairs returns cases that contain every pair of values that any case contains. It first takes the
// cases that add the most pairs.
func allPairs(all []testCase) (chosen []testCase) {
	type value struct {
		axis int
		name string
	}
	ids, rows := map[value]int{}, make([][]int, len(all))
	for i, c := range all {
		for axis, name := range c.values() {
			v := value{axis, name}
			if _, ok := ids[v]; !ok {
				ids[v] = len(ids)
			}
			rows[i] = append(rows[i], ids[v])
		}
	}
	covered := make([]bool, len(ids)*len(ids))
	var added []int
	for _, least := range []int{24, 16, 12, 9, 8, 7, 6, 5, 4, 3, 2, 1} {
		for i, row := range rows {
			added = added[:0]
			for j, a := range row {
				for _, b := range row[:j] {
					if pair := a*len(ids) + b; !covered[pair] {
						added = append(added, pair)
					}
				}
			}
			if len(added) >= least {
				chosen = append(chosen, all[i])
				for _, pair := range added {
					covered[pair] = true
				}
			}
		}
	}
	return chosen
}
