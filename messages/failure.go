package messages

import (
	"slices"
	"strings"
)

// IsA says whether a failure is of a type that somebody names, with its module or
// without: as with Python's except, an exception is of the types that its own is
// derived from, too. What is not tried again and which dead letters are meant is
// decided by this alone.
func (f *Failure) IsA(kind string) bool {
	is := func(class string) bool { return isNamed(class, kind) }
	return is(f.GetType()) || slices.ContainsFunc(f.GetBases(), is)
}

func isNamed(class, name string) bool {
	outside, found := strings.CutSuffix(class, name)
	return found && (outside == "" || strings.HasSuffix(outside, "."))
}

// MaxErrorArgs bounds the arguments of an exception, as JSON. Longer ones are not kept.
const MaxErrorArgs = 4096
