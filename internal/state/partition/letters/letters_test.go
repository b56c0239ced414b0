package letters_test

import (
	"testing"

	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/letters"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

// failing sends a call to socket A, which fails.
func failing(w *World, name string) {
	w.T.Helper()
	w.Do(&messages.ConfigureProcessor{Processor: "P", Name: "proc", Commit: "c1", Status: "running"})
	w.Send("A", name)
	s := w.One(w.Grant("n1/1", "0", 1), name)
	w.Answer(s, messages.Outcome_EXCEPTION)
	w.Is(name, IsFailed)
	w.Do(&messages.Revoke{Session: "n1/1", Slot: "0"})
}

func redriveOf(names ...string) *messages.RedriveDead {
	m := &messages.RedriveDead{Owner: "bob"}
	for _, name := range names {
		m.Ids = append(m.Ids, ID(name).Bytes())
	}
	return m
}

func TestRedriveCreatesOneNewCall(t *testing.T) {
	w := NewWorld(t)
	failing(w, "a")
	first := w.Do(redriveOf("a")).Reply.GetReplies().Replies[0].GetEnqueued()
	again := w.Do(redriveOf("a")).Reply.GetReplies().Replies[0].GetEnqueued()
	if first.Duplicate || !again.Duplicate || string(first.Id) != string(again.Id) {
		t.Fatalf("first %v, again %v", first, again)
	}
	c := w.GetID(messages.CallIDFrom(first.Id))
	if c.State != IsQueued || string(c.Parent) != string(ID("a").Bytes()) || string(c.Tracking) != string(ID("a").Bytes()) || c.Owner != "bob" ||
		string(c.Arguments.Positional[0]) != `"a"` {
		t.Errorf("it is sent again as %v", c)
	}
	w.WantDead()
	w.Is("a", IsFailed)
	w.Ok(w.Grant("n1/2", "0", 1)[0])
	if n := partition.Count(w.State, "A").Total; n != 2 {
		t.Errorf("there are %d calls", n)
	}
}

func TestRejectedRedriveKeepsTheLetter(t *testing.T) {
	w := NewWorld(t)
	failing(w, "a")
	w.Socket("A", func(c *messages.ConfigureSocket) { c.MaxLength = 1 })
	w.Send("A", "fills it")
	r := w.Do(redriveOf("a", "nobody")).Reply.GetReplies().Replies
	if r[0].GetError().GetKind() != messages.ErrorKind_EXHAUSTED || r[1].GetError().GetKind() != messages.ErrorKind_NOT_FOUND {
		t.Errorf("answered %v", r)
	}
	w.Letter("a")
	w.Do(&messages.RemoveSocket{Socket: "A", Force: true})
	if r := w.Do(redriveOf("a")).Reply.GetReplies().Replies; r[0].GetError().GetKind() != messages.ErrorKind_NOT_FOUND {
		t.Errorf("its socket is gone: %v", r)
	}
	w.Letter("a")
	w.Refuse(messages.Invalid, "must be 1 to", &messages.RedriveDead{})
}

func TestRedriveUsesEditedArguments(t *testing.T) {
	w := NewWorld(t)
	failing(w, "a")
	w.Refuse(messages.Invalid, "missing arguments", &messages.EditDead{Id: ID("a").Bytes(), Value: []byte("1")})
	w.Refuse(messages.NotFound, "no such dead letter", &messages.EditDead{Id: ID("b").Bytes(), Arguments: JSONArgs("1")})
	w.Do(&messages.EditDead{Id: ID("a").Bytes(), Arguments: JSONArgs("[17]")})
	if l := w.Letter("a"); !l.Edited || string(l.Call.Arguments.Positional[0]) != "[17]" {
		t.Errorf("the letter is %v", l)
	}
	if c := w.Get("a"); string(c.Arguments.Positional[0]) != `"a"` {
		t.Errorf("the call died with %v", c.Arguments)
	}
	r := w.Do(redriveOf("a")).Reply.GetReplies().Replies[0].GetEnqueued()
	if c := w.GetID(messages.CallIDFrom(r.Id)); string(c.Arguments.Positional[0]) != "[17]" {
		t.Errorf("it is sent again with %v", c.Arguments)
	}
}

func TestLetterEditedToNoArgumentsIsEdited(t *testing.T) {
	w := NewWorld(t)
	failing(w, "a")
	w.Do(&messages.EditDead{Id: ID("a").Bytes(), Arguments: &messages.Arguments{}})
	if l := w.Letter("a"); !l.Edited || len(l.Call.Arguments.Positional) != 0 {
		t.Errorf("the letter is %v", l)
	}
}

func TestRedriveSucceedsOnceTheTargetExists(t *testing.T) {
	w := NewWorld(t)
	w.Link("A RESULT B")
	w.Do(&messages.RemoveSocket{Socket: "B"})
	w.Grant("n1/1", "0", 1)
	w.Runs("A", "a", `"x"`)
	w.WantDead("target socket mod.B no longer exists")
	dead := letters.List(w.State, &messages.DeadQuery{Rows: 1}).Letters[0]
	m := &messages.RedriveDead{Ids: [][]byte{dead.Call.Id}}
	if r := w.Do(m).Reply.GetReplies().Replies[0]; r.GetError().GetKind() != messages.ErrorKind_NOT_FOUND || !dead.Message {
		t.Errorf("the target is gone: %v", r)
	}
	w.Refuse(messages.Invalid, "not JSON", &messages.EditDead{Id: dead.Call.Id, Value: []byte("{")})
	w.Do(&messages.EditDead{Id: dead.Call.Id, Value: []byte(`"y"`)})
	w.Socket("B")
	s := Starts(w.Do(m))
	if len(s) != 1 || s[0].Socket != "B" || string(s[0].Arguments.Positional[0]) != `"y"` {
		t.Fatalf("started %v", s)
	}
	if c := w.GetID(messages.CallIDFrom(s[0].Call)); string(c.Parent) != string(ID("a").Bytes()) || c.Plug == "" {
		t.Errorf("the call is %v", c)
	}
	w.WantDead()
}

func TestAnEditedLetterDoesNotFollowARename(t *testing.T) {
	for _, isEdited := range []bool{false, true} {
		w := NewWorld(t)
		failing(w, "a")
		w.Socket("renamed")
		w.Do(&messages.RemoveSocket{Socket: w.Get("a").Socket, RenamedTo: &messages.Binding{Socket: "renamed", Name: "mod.renamed"}})
		if isEdited {
			w.Do(&messages.EditDead{Id: ID("a").Bytes(), Arguments: JSONArgs("17")})
		}
		r := w.Do(redriveOf("a")).Reply.GetReplies().Replies[0]
		if isRefused := r.GetError().GetKind() == messages.ErrorKind_NOT_FOUND; isRefused != isEdited {
			t.Errorf("edited is %t, and the redrive returns %v", isEdited, r)
		}
	}
}

func TestDroppedLetterIsGoneAndItsCallStays(t *testing.T) {
	w := NewWorld(t)
	failing(w, "a")
	w.Do(&messages.DropDead{Ids: [][]byte{ID("a").Bytes()}})
	w.WantDead()
	w.Is("a", IsFailed)
	if r := w.Do(&messages.DropDead{Ids: [][]byte{ID("a").Bytes()}}).Reply.GetReplies().Replies[0]; r.GetError() == nil {
		t.Error("it was dropped twice")
	}
}

func TestDeadLetterFilterMatchesErrorTypesLikeNoRetry(t *testing.T) {
	w := NewWorld(t)
	w.Do(&messages.ConfigureProcessor{Processor: "P", Name: "proc", Commit: "c1", Status: "running"})
	w.Grant("n1/1", "0", 1)
	w.Answer(w.One(w.Send("A", "a"), "a"), messages.Outcome_EXCEPTION, func(c *messages.Complete) {
		c.Failure.Type = "dateutil.parser._parser.ParserError"
	})
	for kind, found := range map[string]int{"ParserError": 1, "_parser.ParserError": 1, "dateutil.parser._parser.ParserError": 1, "Error": 0, "dateutil": 0} {
		if page := letters.List(w.State, &messages.DeadQuery{Rows: 9, Type: kind}); len(page.Letters) != found {
			t.Errorf("%s chooses %d dead letters, want %d", kind, len(page.Letters), found)
		}
	}
}

func TestDeadLettersAreListedLatestFirstByFilter(t *testing.T) {
	w := NewWorld(t)
	for _, name := range []string{"a", "b", "c"} {
		failing(w, name)
		w.Later(Second)
	}
	names := func(q *messages.DeadQuery) (all string) {
		for first := true; first || q.Cursor != ""; first = false {
			page := letters.List(w.State, q)
			for _, l := range page.Letters {
				c := w.GetID(messages.CallIDFrom(l.Call.Id))
				all += string(c.Arguments.Positional[0])
			}
			q.Cursor = page.Next
		}
		return all
	}
	for _, test := range []struct {
		query *messages.DeadQuery
		want  string
	}{
		{&messages.DeadQuery{Rows: 2}, `"c""b""a"`}, {&messages.DeadQuery{Rows: 1, Since: AMomentAgo + Second}, `"c""b"`},
		{&messages.DeadQuery{Rows: 9, Type: "exception"}, `"c""b""a"`}, {&messages.DeadQuery{Type: "timeout"}, ""}, {&messages.DeadQuery{Socket: "B"}, ""},
	} {
		if got := names(test.query); got != test.want {
			t.Errorf("%v gives %s, want %s", test.query, got, test.want)
		}
	}
}

// An edited dead letter can reference a large value. The value is retained as long as the letter or
// its retry.
func TestLetterIsEditedToALargeValue(t *testing.T) {
	w := NewWorld(t)
	failing(w, "a")
	first, second := LargeText("first"), LargeText("second")
	edit := func(text []byte) *messages.EditDead {
		return &messages.EditDead{Id: ID("a").Bytes(), Arguments: messages.Only(messages.ReferenceTo(text).Value())}
	}
	w.Refuse(messages.Conflict, "received 0 of 4 chunks", edit(first))
	w.Put(first)
	w.Do(edit(first))
	w.Later(2 * apply.UnnamedFor.Microseconds())
	w.Ticks()
	w.Put(second)
	w.Do(edit(second))
	if !w.HasValue(first) {
		t.Error("a value that a letter has named is gone")
	}
	w.Later(2 * apply.UnnamedFor.Microseconds())
	w.Ticks()
	if w.HasValue(first) || !w.HasValue(second) {
		t.Error("the letter keeps what it is not sent again with, or not what it is")
	}
	r := w.Do(redriveOf("a")).Reply.GetReplies().Replies[0].GetEnqueued()
	w.Later(2 * apply.UnnamedFor.Microseconds())
	w.Ticks()
	if c := w.GetID(messages.CallIDFrom(r.Id)); c.Size != uint64(len(second)) || !w.HasValue(second) {
		t.Errorf("it is sent again as %v", c)
	}
	w.Do(&messages.Cancel{Call: r.Id})
	failing(w, "b")
	w.Do(&messages.EditDead{Id: ID("b").Bytes(), Arguments: edit(second).Arguments})
	w.Do(&messages.DropDead{Ids: [][]byte{ID("b").Bytes()}})
	inline := &messages.Arguments{Positional: [][]byte{make([]byte, messages.MaxInline/2), make([]byte, messages.MaxInline/2+1)}}
	failing(w, "c")
	w.Refuse(messages.Invalid, "send large values by reference", &messages.EditDead{Id: ID("c").Bytes(), Arguments: inline})
}
