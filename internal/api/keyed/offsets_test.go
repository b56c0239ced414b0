package keyed

import (
	"errors"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestAnOffsetIsGoneAfterARestoreOrInARecreatedProcessor(t *testing.T) {
	original := class{network: "first", processor: &messages.Object{Id: "p"}}
	page := original.exportOffsets(&messages.WatchActorResponse{NextOffset: "7-2", Notifications: []*messages.Notification{{Offset: "7-1"}}})
	for offset, want := range map[string]string{"": "", "0": "0", page.Notifications[0].Offset: "7-1", page.NextOffset: "7-2"} {
		if got, err := original.importOffset(offset); got != want || err != nil {
			t.Errorf("offset %q became %q, want %q: %v", offset, got, want, err)
		}
	}
	for name, c := range map[string]class{
		"restored":  {network: "second", processor: original.processor},
		"recreated": {network: original.network, processor: &messages.Object{Id: "q"}},
	} {
		if _, err := c.importOffset(page.NextOffset); !errors.Is(err, messages.Gone) {
			t.Errorf("%s: got %v, want Gone", name, err)
		}
	}
	if _, err := original.importOffset("7-2"); !errors.Is(err, messages.Invalid) {
		t.Errorf("an offset without a prefix: got %v, want Invalid", err)
	}
}
