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
