package tags_test

import (
	"testing"

	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/messages"
)

func TestCodeSeesTagsUnlessItsResultIsOrWasCached(t *testing.T) {
	for bits := range 64 {
		cache, scoped, hidden, ordinary, run, upgraded := bits&1, bits>>1&1, bits&4 != 0, bits>>3&1, bits>>4&1, bits>>5
		k := &socket.Socket{Config: &messages.ConfigureSocket{Keys: &messages.KeyRules{Cache: int64(cache)}}}
		c := &messages.Call{Scope: uint32(scoped), HidesTags: hidden, Tags: []string{"a=1"}[:ordinary], RunTags: tags.New([]string{"b=1"}[:run], nil)}
		want := ordinary + run
		if hidden || cache*scoped == 1 {
			want = 0
		}
		if own, inherited := tags.Visible(k, c); len(own)+len(inherited.GetPairs()) != want {
			t.Errorf("case %06b: the code sees %v and %v", bits, own, inherited)
		}
		// An older replica does not store the flag, but it also has no run tags.
		if tags.HideIfCached(messages.LevelRunTags-1+uint32(upgraded), k, c); c.HidesTags != (hidden || cache*scoped*(run+ordinary*upgraded) > 0) {
			t.Errorf("case %06b: the flag is %v", bits, c.HidesTags)
		}
	}
}

func TestStepSeesAllTagsOfItsParentOnlyIfItHasNoneStored(t *testing.T) {
	w := newWorld(t)
	for _, c := range []struct {
		socket string
		own    []string
		run    *messages.RunTags
		want   int
	}{{"F", nil, nil, 2}, {"F", []string{"b=1"}, nil, 1}, {"F", nil, runTags("a=2"), 0}, {"unknown", nil, nil, 0}} {
		start := &messages.Start{Turn: &messages.TurnStart{Step: new(messages.StepStart)}}
		step := &messages.Call{RunTags: c.run, Step: &messages.Step{Closure: &messages.Closure{Tags: c.own}}}
		if tags.AddToStep(w.State, start, step, &messages.Call{Socket: c.socket, Tags: []string{"a=1", "b=1"}}); len(start.Turn.Step.Tags) != c.want {
			t.Errorf("%+v: the step sees %v", c, start.Turn.Step)
		}
	}
}

func TestOnlyInheritedRunTagsAreProtected(t *testing.T) {
	tag := []string{"a=1"}
	for ordinary := range 2 {
		if got := tags.Match(&messages.Call{Tags: tag[:ordinary], RunTags: tags.New(tag, tag)}, tag, true); got != (ordinary == 1) {
			t.Errorf("with %d ordinary tags, the call matches: %t", ordinary, got)
		}
	}
	if agreed := tags.Agreed([]*messages.Arrival{{RunTags: runTags("a=1")}, {RunTags: runTags("a=1")}}); agreed.Protects("a=1") {
		t.Error("a gate protects a tag that none of its inputs protects")
	}
}
