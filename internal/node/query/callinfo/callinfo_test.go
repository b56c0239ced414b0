package callinfo

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

func TestSharedLimitIsShownOnlyWhileItAffectsTheCall(t *testing.T) {
	for c, want := range map[*messages.Call]bool{{}: false, {Attempt: 2, LimitAttempt: 1}: false,
		{Attempt: 2, LimitAttempt: 2}: true, {Held: messages.Hold_HOLD_LIMIT}: true, {Cause: "shared_limit"}: true} {
		c.SharedLimit, c.LimitKey = "llm", "ann"
		if info := Info(c); (info.SharedLimit == "llm") != want || (info.LimitKey == "ann") != want {
			t.Errorf("%v: got %v", c, info)
		}
	}
}

func TestInfoShowsTheOriginAndTheHistoryOfACall(t *testing.T) {
	id := func(n uint64) messages.CallID { return messages.DeriveCallID("test", "", n, 1) }
	got := Info(&messages.Call{Workflow: id(1).Bytes(), RepairedAs: id(2).Bytes(), Joined: id(3).Bytes(), Snoozes: 4, DeadlineAt: 5,
		Commit: "c1", Node: "a", Priority: 6, Plug: "p", RunTags: &messages.RunTags{Pairs: []string{"k=v"}}})
	want := &messages.CallInfo{Workflow: id(1).String(), RepairedAs: id(2).String(), Joined: id(3).String(), Snoozes: 4, DeadlineAt: 5,
		Commit: "c1", Node: "a", Priority: 6, Plug: "p", RunTags: []string{"k=v"}, Tags: []string{"k=v"}}
	if !proto.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
