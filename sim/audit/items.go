package audit

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
)

// items checks generators. They checkpoint before each item, so no item may repeat.
type items struct {
	*timeline
	streams map[messages.CallID]*stream
}

// stream is what the log implies about a generator.
type stream struct {
	count   int
	attempt uint32
	number  uint64 // of that attempt's last append
}

func newItems(t *timeline) *items { return &items{t, map[messages.CallID]*stream{}} }

func (is *items) observe(c *tracked) {
	switch m := is.What.(type) {
	case *messages.Start:
		if m.Kind != messages.FunctionKind_FUNCTION_GENERATOR {
			return
		}
		s := cmp.Or(is.streams[c.id], &stream{})
		is.streams[c.id] = s
		if checkpoint, _ := standin.SplitCopy(m.Checkpoint); cmp.Or(string(checkpoint), "0") != strconv.Itoa(s.count) {
			is.report(PromiseItems, "generator %s resumes from checkpoint %q after %d items", c.id, m.Checkpoint, s.count)
		}
	case *messages.AppendItems:
		if s := is.streams[c.id]; s != nil && (m.Attempt != s.attempt || m.Number > s.number) {
			s.count, s.attempt, s.number = s.count+len(m.Items), m.Attempt, m.Number
		}
	}
}

func (is *items) finish() {
	for _, c := range is.ended {
		s := is.streams[c.id]
		if s == nil {
			continue
		}
		count := s.count
		if c.end.State == messages.CallState_FINISHED {
			count = standin.Argument[int](c.starts[0].Arguments, 1)
		}
		var want, plugged []string
		for offset := range count {
			want = append(want, standin.Item(offset))
		}
		for _, child := range is.children[c.id] {
			if is.caused = append(is.caused, child.id); len(child.starts) > 0 {
				plugged = append(plugged, argument(child.starts[0].Arguments, ""))
			}
		}
		slices.Sort(plugged) // offsets have one digit
		if !slices.Equal(plugged, want) {
			is.report(PromiseItems, "the plug of generator %s delivered %s, want %s", c.id, plugged, want)
		}
		if stored := is.final.Items(c.id); !slices.Equal(stored, want) {
			is.report(PromiseStored, "generator %s is %s with the items %s, want %s", c.id, c.end.State, stored, want)
		}
	}
}
