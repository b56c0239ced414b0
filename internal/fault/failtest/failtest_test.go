package failtest

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
)

func TestEachCallFailsInEachMode(t *testing.T) {
	var got []string
	Each(t, func(r *Run) error {
		outcome := ""
		note := func(err error) { outcome += map[error]string{nil: ".", Err: "x"}[err] }
		note(r.Check("read"))
		note(r.Write("write", func() error { outcome += "w"; return nil }))
		note(r.Check("read"))
		got = append(got, outcome)
		r.Stop()
		return r.Check("read")
	})
	if want := []string{".w..", "xw..", "xxx", ".x.", ".xx", ".wx.", ".w.x"}; !slices.Equal(got, want) {
		t.Errorf("got the runs %q, want %q", got, want)
	}
}

type recorder struct {
	testing.TB
	text string
}

func (r *recorder) Errorf(format string, args ...any) { r.text += fmt.Sprintf(format, args...) }

func TestWrongOperationsAreReported(t *testing.T) {
	for want, operation := range map[string]func(*Run) error{
		`if call 1 of "a" fails once: the operation reported success`: func(r *Run) error { r.Check("a"); return r.Check("b") },
		"without failures: EOF":   func(*Run) error { return io.EOF },
		"no call has failed":      func(*Run) error { return nil },
		"does not name its cause": func(r *Run) error { return map[error]error{Err: io.EOF}[r.Check("a")] },
	} {
		got := &recorder{TB: t}
		if Each(got, func(r *Run) error { return r.Reported(operation(r)) }); !strings.Contains(got.text, want) {
			t.Errorf("got %q, want %q", got.text, want)
		}
	}
}
