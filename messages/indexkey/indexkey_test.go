package indexkey

import (
	"bytes"
	"cmp"
	"errors"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

func TestKeysSortLikeTheirValues(t *testing.T) {
	ascending := [][]string{ // each group has equal values
		{"-1e400"}, {"-9007199254740993"}, {"-9007199254740992"}, {"-10", "-1e1"}, {"-1.55"}, {"-1.5"}, {"-0.001", "-1E-3"},
		{"0", "-0.0", "0e5", "false"}, {"0.09"}, {"0.1"}, {"1", "1.0", "10e-1", "true"}, {"1.5"}, {"9"}, {"10"}, {"100", "1e+2"},
		{"9007199254740992"}, {"9007199254740993"}, {"1e400"},
		{`""`}, {`"\u0000"`}, {`"1"`}, {`"a"`, `"\u0061"`}, {`"a\u0000"`}, {`"ab"`}, {`"é"`, `"\u00e9"`}, {`"\uff21"`}, {`"😀"`, `"\ud83d\ude00"`},
	}
	for i, as := range ascending {
		for j, bs := range ascending {
			for _, a := range as {
				for _, b := range bs {
					if got := bytes.Compare(Encode([]byte(a)), Encode([]byte(b))); got != cmp.Compare(i, j) {
						t.Errorf("%s compares with %s as %d", a, b, got)
					}
				}
			}
		}
		if key := Encode([]byte(as[0])); Len(append(key[:len(key):len(key)], "\x00id"...)) != len(key) {
			t.Errorf("the end of the key of %s is not found", as[0])
		}
	}
	for _, value := range []string{"", "null", "[1]", `{"a":1}`, "1e99999999999", "\"\xff\""} {
		if key := Encode([]byte(value)); key != nil {
			t.Errorf("%q has the key %q", value, key)
		}
	}
}

func TestLongStringsSortByTheirStartButAreEqualOnlyToThemselves(t *testing.T) {
	long := func(end string) string { return `"` + strings.Repeat("x", MaxSorted) + end + `"` }
	selects := func(f *messages.ActorFilter, value string) bool {
		in, err := Select(f)
		if err != nil {
			t.Fatal(err)
		}
		key := Encode([]byte(value))
		if Len(key) != len(key) {
			t.Errorf("the end of the key is not found")
		}
		return in.From <= string(key)+"id" && string(key)+"id" < in.To
	}
	for _, a := range []string{"", "a", "b"} {
		for _, b := range []string{"", "a", "b"} {
			if selects(&messages.ActorFilter{Equals: long(a)}, long(b)) != (a == b) || selects(&messages.ActorFilter{Stop: long(a)}, long(b)) ||
				!selects(&messages.ActorFilter{Start: long(a), Stop: long(a), IncludeStop: true}, long(b)) {
				t.Errorf("the endings %q and %q compare wrongly", a, b)
			}
		}
	}
}

func TestConditionsBecomeAFilter(t *testing.T) {
	for conditions, want := range map[string]*messages.ActorFilter{
		"status=open":            {Attribute: "status", Equals: `"open"`},
		"status = a=b":           {Attribute: "status", Equals: `"a=b"`},
		"status=":                {Attribute: "status", Equals: `""`},
		`zip="12"`:               {Attribute: "zip", Equals: `"12"`},
		"n==12":                  {Attribute: "n", Equals: "12"},
		"due>=2027-01|due<2028-": {Attribute: "due", Start: `"2027-01"`, Stop: `"2028-"`},
		"n>1|n<=2.5":             {Attribute: "n", Start: "1", Stop: "2.5", ExcludeStart: true, IncludeStop: true},
		"a=1|b=2":                {Attribute: "a,b", Equals: "1"},
		"status":                 nil,
		"=open":                  nil,
		"n!=1":                   nil,
		"n<>1":                   nil,
		"n=1|n=2":                nil,
	} {
		got, err := ParseFilter(strings.Split(conditions, "|"))
		if !proto.Equal(got, want) || errors.Is(err, messages.Invalid) != (want == nil) {
			t.Errorf("%s: got %v and the error %v", conditions, got, err)
		}
	}
	for _, value := range []string{"null", "[1]", "open", "1 2"} {
		if _, err := Select(&messages.ActorFilter{Start: value}); !errors.Is(err, messages.Invalid) {
			t.Errorf("%s: got the error %v", value, err)
		}
	}
}
