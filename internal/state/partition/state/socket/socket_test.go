package socket

import (
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

func TestNamedFindsOnlyTheWholeName(t *testing.T) {
	store := kv.NewMap()
	for i, s := range []*Socket{
		{ID: "removed", Stage: Removed, Config: &messages.ConfigureSocket{Name: "shop.pay"}},
		{ID: "current", Stage: Open, Config: &messages.ConfigureSocket{Name: "shop.pay"}},
		{ID: "batches", Stage: Batches, Config: &messages.ConfigureSocket{Name: "shop.pay"}},
		{ID: "longer", Stage: Open, Config: &messages.ConfigureSocket{Name: "shop.payout", Function: "shop.pay"}},
	} {
		s.Number = uint32(i + 1)
		s.SaveConfig(store)
	}
	for name, want := range map[string][]string{"shop.pay": {"removed", "current"}, messages.BatchSocket("shop.pay"): {"batches"}, "shop": nil} {
		var got []string
		for _, s := range Named(store, name) {
			got = append(got, s.ID)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}
