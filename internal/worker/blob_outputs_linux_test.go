package worker

import (
	"fmt"
	"strings"
	"testing"
)

// The runner passes a large value to the pipe by reference, so it must not continue before the node has read it.
func TestALargeResultIsNotAffectedByTheNextCall(t *testing.T) {
	const size = 6<<20 + 100_000
	for _, kind := range []string{"bytearray", "bytes"} {
		s := start(t, fmt.Sprintf(`import sys
DATA = %s(b"0123456789" * %d)
def give():
    return DATA
give.__binary__ = True
def change():
    if type(DATA) is bytearray:
        for at in range(len(DATA) - 1, 0, -1 << 16):
            DATA[at] = 0
    return "flow_runner.splice" in sys.modules
`, kind, size/10))
		expect[Ready](s)
		b, give := newStoredBlobs(t), work("first", "give")
		give.Blobs = b
		if err := s.Send(give, work("second", "change")); err != nil {
			t.Fatal(err)
		}
		expect[Begun](s)
		d := expect[*Done](s)
		if want := b.put(t, strings.Repeat("0123456789", size/10)); d.NewBlobs["new:0"] != want {
			t.Errorf("%s: got %v, %v, want the data that the function returned", kind, d.NewBlobs, d.Failure)
		}
		if !d.Next {
			expect[Begun](s)
		}
		if d := expect[*Done](s); string(d.Result) != "true" {
			t.Errorf("%s: the data was not spliced: %s, %v", kind, d.Result, d.Failure)
		}
	}
}
