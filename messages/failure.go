package messages

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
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

// MaxErrorDetails is the limit in bytes for a failure's attributes, cause and members together.
const MaxErrorDetails = 32 << 10

// DetailsSize returns the encoded size of a failure's attributes, cause and members.
func (f *Failure) DetailsSize() int {
	if f.GetAttributes() == "" && f.GetCause() == nil && len(f.GetMembers()) == 0 {
		return 0
	}
	return proto.Size(&Failure{Attributes: f.Attributes, Cause: f.Cause, Members: f.Members})
}

// Matches reports whether a failure is of one of the given types. An exception group also matches
// if all its members do.
func (f *Failure) Matches(kinds []string) bool {
	if slices.ContainsFunc(kinds, f.IsA) {
		return true
	}
	for _, member := range f.GetMembers() {
		if !member.Matches(kinds) {
			return false
		}
	}
	return len(f.GetMembers()) > 0
}
