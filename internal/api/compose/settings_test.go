package compose

import (
	"fmt"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/setting"
)

func TestEverySpellingIsAKey(t *testing.T) {
	for kind, settings := range map[messages.Kind][]setting.Setting{messages.Kind_KIND_PROCESSOR: setting.Processor, messages.Kind_KIND_SOCKET: setting.Socket} {
		for _, s := range settings {
			for _, spelling := range s.Spellings() {
				if w, found := sectionOf(kind).find(spelling); found == s.NoKey || found && (w.name != s.Name || w.field != s.Field) {
					t.Errorf("the key %s of a %s sets %q, want %s", spelling, kind.Word(), w.field, s.Field)
				}
			}
		}
	}
}

func TestSpellingsOfAKeyMustAgree(t *testing.T) {
	const text = "processors:\n- module: m\n  time_limit: 1m\n  timelimit: %s\n"
	if _, err := Read(fmt.Sprintf(text, "60s")); err != nil {
		t.Error(err)
	}
	_, err := Read(fmt.Sprintf(text, "2m"))
	wantError(t, err, messages.Invalid, "line 4", "timelimit conflicts with another spelling of time_limit")
}
