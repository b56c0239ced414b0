package rabbitmq

import "testing"

// read consumes a stream whose messages are letters, and returns those that the cursor delivers.
func read(c *cursor, first int64, stream string) (got string) {
	from, _ := c.start().(int64)
	for offset := max(from, first); offset < first+int64(len(stream)); offset++ {
		letter := stream[offset-first]
		switch c.receive(mark{offset, uint64(letter)}) {
		case seek:
			return read(c, first, stream)
		case deliver:
			got += string(letter)
		}
	}
	return got
}

func TestAStreamsPositionIsValidated(t *testing.T) {
	for name, test := range map[string]struct {
		first        int64
		stream, want string
		missed, lag  int64
	}{
		"unchanged":              {0, "abc", "", 0, 0},
		"longer":                 {0, "abcde", "de", 0, 0},
		"partly expired":         {2, "cde", "de", 0, 0},
		"expired":                {3, "de", "de", 0, 0},
		"expired unread":         {5, "fg", "fg", 2, 0},
		"new and shorter":        {0, "x", "x", 0, 0},
		"new with the same head": {0, "axyz", "axyz", 0, 0},
		"truncated":              {0, "ab", "", 0, 1},
	} {
		c := &cursor{}
		read(c, 0, "abc")
		if got, lag := read(c, test.first, test.stream), c.lag(int64(len(test.stream))); got != test.want || c.missed != test.missed || lag != test.lag {
			t.Errorf("%s: read %q, missed %d, lag %d", name, got, c.missed, lag)
		}
	}
	if start := (&cursor{onlyNew: true}).start(); start != "next" {
		t.Errorf("the source of an earlier release starts at %v", start)
	}
}
