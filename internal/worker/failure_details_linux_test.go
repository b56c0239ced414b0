package worker

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestFailureHasAttributesCauseAndMembers(t *testing.T) {
	s := start(t, `
class BaseExceptionGroup(Exception):  # as in the backport, so that the test runs on Python 3.9
    def __init__(self, *members): self.exceptions = members
class Declined(Exception): pass
def declines():
    error = Declined("no")
    error.code, error._private, error.response, error.long, error.ratio = 402, 1, object(), "x" * 5000, float("nan")
    raise error from FileNotFoundError(2, "missing", "a.csv")
def many(): raise BaseExceptionGroup(*[ValueError(n) for n in range(100)], BaseExceptionGroup(KeyError("k")))
def large(): raise BaseExceptionGroup(*[ValueError("x" * 4000) for n in range(16)], KeyError("k"))
`)
	expect[Ready](s)
	f := s.call("declines").Failure
	if f.Attributes != `{"code": 402}` || f.Cause.GetType() != "FileNotFoundError" || f.Cause.GetAttributes() != `{"errno": 2, "strerror": "missing", "filename": "a.csv"}` {
		t.Errorf("attributes %s, cause %v", f.Attributes, f.Cause)
	}
	for function, members := range map[string]int{"many": 17, "large": 2} {
		f := s.call(function).Failure
		if len(f.Members) != members || f.DetailsSize() > messages.MaxErrorDetails {
			t.Errorf("%s: %d members in %d bytes, want %d", function, len(f.Members), f.DetailsSize(), members)
		}
		if f.Matches([]string{"ValueError"}) || !f.Matches([]string{"ValueError", "LookupError"}) {
			t.Errorf("%s: shortening the group has changed what it matches: %v", function, f.Members)
		}
	}
}
