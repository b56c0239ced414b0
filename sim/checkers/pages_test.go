package checkers

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
)

// notesOf returns the history of some notes that semicolons separate.
func notesOf(notes string) (h History) {
	for line := range strings.SplitSeq(notes, ";") {
		h = append(h, Entry{Line: line})
	}
	return h
}

func promisesOf(broken []Violation) (promises []string) {
	for _, v := range broken {
		promises = append(promises, v.Promise)
	}
	return promises
}

func TestEachWrongResultOfAPageBreaksItsPromise(t *testing.T) {
	const opens, sees, hand = "page-opens p r ada;", "page-sees p " + standin.SharedView, "page-sees p " + standin.PrivateView
	const one, two, settled = ` {"count":1,"here":["ada"]};`, ` {"count":2,"here":["ada"]};`, "room-settled r"
	for notes, want := range map[string][]string{
		opens + sees + one + sees + two + settled + two:                                 nil,
		opens + sees + two + sees + one:                                                 {promiseForward},
		opens + sees + two + "page-closes p;" + opens + sees + one:                      {promiseForward},
		"room-written r" + two + opens + sees + one:                                     {promiseForward},
		opens + "room-written r" + two + sees + one:                                     nil,
		opens + sees + one + settled + two:                                              {promiseConverges},
		opens + sees + ` {"count":1};` + settled + one:                                  {promiseConverges},
		opens + sees + one + settled + ` {"count":1,"here":["ada"],"commit":1}`:         {promiseConverges},
		opens + sees + one + "page-lacks p " + standin.SharedView + ";" + settled + one: {promiseConverges},
		opens + hand + ` {"subject":"ada"}`:                                             nil,
		opens + hand + ` {"subject":"bob"}`:                                             {promisePrivate},
		opens + "page-closes p;" + settled + one:                                        {promiseVisits},
		opens + settled + " {}":                                                         {promiseVisits},
	} {
		if got := promisesOf(checkPages(notesOf(notes))); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", notes, got, want)
		}
	}
}

func TestHooksMustPairUp(t *testing.T) {
	const opens = "page-opens p r ada;"
	const listed = opens + "page-sees p " + standin.SharedView + ` {"here":["ada"]}`
	methods := map[rune]string{'+': standin.OnConnect, '-': standin.OnDisconnect}
	for _, c := range []struct {
		notes, hooks string
		isWrong      bool
	}{
		{listed, "+-+-", false}, {opens, "", false},
		{listed, "", true}, {listed, "+", true}, {listed, "-+", true}, {listed, "++--", true}, {listed, "+--", true}, {"", "+-", true},
	} {
		var calls []*messages.Call
		for _, sign := range c.hooks {
			calls = append(calls, &messages.Call{Name: standin.Lobby().Socket(methods[sign]), MailboxKey: "r",
				Arguments: &messages.Arguments{Positional: [][]byte{[]byte(`"r"`), []byte(strconv.Quote("ada"))}}})
		}
		if got := checkHooks(calls, notesOf(c.notes), 0); (len(got) > 0) != c.isWrong {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
