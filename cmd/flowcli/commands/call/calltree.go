package call

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// maxTree bounds the calls of a run that are shown.
const maxTree = 5000

// treeNode is a call and the calls that it caused.
type treeNode struct {
	label    string
	call     *messages.CallInfo
	children []*treeNode
}

// drawCalls draws the calls that a call caused; whole: those of its whole run.
func drawCalls(ctx context.Context, c *cli.CLI, id string, whole bool) error {
	call, calls, err := runOf(ctx, c, id)
	if err != nil {
		return err
	}
	for _, root := range grow(calls, call, whole) {
		if c.Structured() {
			if err := c.WriteDocument(treeDocument(root)); err != nil {
				return err
			}
			continue
		}
		var lines []string
		if shown := root.pruned(drawnLevels); whole && c.HumanReadable() {
			lines = shown.outline()
		} else {
			lines, _ = shown.draw()
		}
		fmt.Fprintln(c.Out, strings.Join(lines, "\n"))
	}
	return nil
}

// runOf gives a call and all calls of its run. A message at a gate stands for
// the call that it is part of.
func runOf(ctx context.Context, c *cli.CLI, id string) (call *messages.CallInfo, calls []*messages.CallInfo, err error) {
	net, err := c.ConnectToRead()
	if err != nil {
		return nil, nil, err
	}
	call, err = net.GetCall(ctx, id, false)
	if err == nil && call.Joined != "" {
		call, err = net.GetCall(ctx, call.Joined, false)
	}
	if err == nil {
		calls, err = callsOfRun(ctx, c, call.Tracking, maxTree)
	}
	return call, calls, err
}

// callsOfRun gives the calls of a run, the oldest first, and no more than about most.
func callsOfRun(ctx context.Context, c *cli.CLI, tracking string, most int) (found []*messages.CallInfo, err error) {
	list := calls.ForDisplay(c, c.Client)
	request := &messages.ListCallsRequest{Tracking: tracking, Ascend: true, Rows: messages.MaxPageRows}
	for {
		page, err := list(ctx, request)
		if err != nil {
			return nil, err
		}
		found = append(found, page.Calls...)
		if page.NextPageToken == "" {
			return found, nil
		}
		if len(found) >= most {
			c.Notef("the run has %d calls; showing the first %d", page.Total, len(found))
			return found, nil
		}
		request.PageToken = page.NextPageToken
	}
}

// grow makes trees of the calls of a run: that of one call, or all.
func grow(calls []*messages.CallInfo, of *messages.CallInfo, whole bool) (roots []*treeNode) {
	nodes := map[string]*treeNode{}
	for _, call := range append([]*messages.CallInfo{of}, calls...) {
		nodes[call.Id] = &treeNode{label: treeLabel(call), call: call}
	}
	for _, call := range calls {
		if parent := nodes[call.Parent]; parent != nil && call.Parent != call.Id {
			parent.children = append(parent.children, nodes[call.Id])
		} else if whole {
			roots = append(roots, nodes[call.Id])
		}
	}
	if !whole {
		roots = []*treeNode{nodes[of.Id]}
	}
	return roots
}

// treeLabel is a call's socket or a step's name, and its state unless all went well.
func treeLabel(call *messages.CallInfo) string {
	name := cmp.Or(call.StepName, call.Socket)
	if state := view.CallState(call); state != "" && state != "finished" {
		return name + ": " + state
	}
	return name
}

// How much of a tree is drawn: no screen shows more, and the time that drawing takes
// grows with the square of its depth.
const (
	drawnLevels = 30
	drawnBeside = 30
)

// pruned is the part of a tree that is drawn. A line stands for what is left out, and
// says how to see it.
func (n *treeNode) pruned(levels int) *treeNode {
	kept := *n
	kept.children = nil
	if levels == 0 && len(n.children) > 0 {
		kept.children = []*treeNode{{label: fmt.Sprintf("… %s below: flowcli ls call %s --tree", view.Counted(int64(n.below()), "call"), n.call.Id)}}
		return &kept
	}
	for i, child := range n.children {
		if i == drawnBeside {
			kept.children = append(kept.children, &treeNode{label: fmt.Sprintf("… %d more beside", len(n.children)-i)})
			break
		}
		kept.children = append(kept.children, child.pruned(levels-1))
	}
	return &kept
}

// below counts the calls that a call caused, and those that they caused.
func (n *treeNode) below() (count int) {
	for _, child := range n.children {
		count += 1 + child.below()
	}
	return count
}

// Where the line from a call to those below it begins, and how far they stand
// apart.
const (
	treeStem = 6
	treeGap  = 4
)

// draw gives the lines of a tree, and the column under which its line ends. What
// a call caused stands below it and to its right, side by side.
func (n *treeNode) draw() (lines []string, anchor int) {
	lines, anchor = []string{n.label}, utf8.RuneCountInString(n.label)/2
	if len(n.children) == 0 {
		return lines, anchor
	}
	var below []string
	connector := []rune(strings.Repeat(" ", treeStem) + "└")
	width := treeStem + treeGap
	for i, child := range n.children {
		block, at := child.draw()
		end := '┬'
		if i == len(n.children)-1 {
			end = '┐'
		}
		connector = append(connector, []rune(strings.Repeat("─", width+at-len(connector)))...)
		connector = append(connector, end)
		below, width = beside(below, block, width)
	}
	return append(append(lines, string(connector)), below...), anchor
}

// beside puts a block to the right of others, from a column on, and gives the
// column from which the next one may begin.
func beside(left, block []string, column int) (lines []string, next int) {
	for i := range max(len(left), len(block)) {
		line := ""
		if i < len(left) {
			line = left[i]
		}
		if i < len(block) {
			line += strings.Repeat(" ", max(0, column-utf8.RuneCountInString(line))) + block[i]
		}
		lines = append(lines, line)
		next = max(next, utf8.RuneCountInString(line)+treeGap)
	}
	return lines, next
}

func treeDocument(n *treeNode) document.Object {
	children := []document.Object{}
	for _, child := range n.children {
		children = append(children, treeDocument(child))
	}
	return document.Object{
		{Name: "id", Value: n.call.Id},
		{Name: "socket", Value: n.call.Socket},
		{Name: "state", Value: view.CallState(n.call)},
		{Name: "plug", Value: document.OrNull(n.call.Plug)},
		{Name: "children", Value: children},
	}
}
