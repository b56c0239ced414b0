package call

import (
	"cmp"
	"math"
	"slices"
)

// outline returns the lines of a tree, with one call on each. Calls with the same parent are in the order
// of time, and those that were open together are grouped.
func (n *treeNode) outline() []string {
	var blocks [][]string
	for _, group := range overlapping(n.children) {
		var members [][]string
		for _, child := range group {
			members = append(members, child.outline())
		}
		if len(members) > 1 {
			members = [][]string{branch("in parallel", members)}
		}
		blocks = append(blocks, members...)
	}
	return branch(n.label, blocks)
}

// overlapping divides calls into groups, so that each group had completed when the next one was received.
// A note about omitted calls comes last.
func overlapping(nodes []*treeNode) (groups [][]*treeNode) {
	received := func(n *treeNode) int64 { return cmp.Or(n.call.GetReceived(), math.MaxInt64) }
	var end int64
	for _, n := range slices.SortedStableFunc(slices.Values(nodes), func(a, b *treeNode) int { return cmp.Compare(received(a), received(b)) }) {
		if received(n) >= end {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], n)
		end = max(end, cmp.Or(n.call.GetFinished(), math.MaxInt64))
	}
	return groups
}

// branch indents blocks of lines below a label.
func branch(label string, blocks [][]string) []string {
	lines := []string{label}
	for i, block := range blocks {
		prefix, rest := "├─ ", "│  "
		if i == len(blocks)-1 {
			prefix, rest = "└─ ", "   "
		}
		for _, line := range block {
			lines, prefix = append(lines, prefix+line), rest
		}
	}
	return lines
}
