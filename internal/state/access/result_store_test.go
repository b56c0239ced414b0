package access

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestOnlyAResultStoreIsWritableWithRunTask(t *testing.T) {
	rule, _ := Of(actors + "Set")
	for class, want := range map[string]Need{
		"celery.result-store": on(messages.Kind_KIND_SOCKET, "celery.result-store", RunTask),
		"shop.CeleryResults":  on(messages.Kind_KIND_PROCESSOR, "shop", EditProcessorCode),
	} {
		if needs := rule.Needs(&messages.SetActorRequest{Class: class}); len(needs) != 1 || needs[0].String() != want.String() {
			t.Errorf("writing to %s needs %v, want %v", class, needs, want)
		}
	}
}
