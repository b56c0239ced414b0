package ingest

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/messages"
)

func TestRowBecomesTheCallThatAClientWouldCreate(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		m := row("app.f", ` [1, "a"]`, ` {"z": 2, "b": [3]}`, `{"delay": 4, "notBefore": 5, "priority": 6, "tags": ["t"], "policy": {"noRetry": ["E"]}}`)
		item := w.stream("sql", "*").item(&m, false)
		equal(t, "reason", item.Invalid, "")
		equal(t, "ID", callID(item), messages.NewCallID("key", home, 0))
		equal(t, "arguments", formatArguments(item), `1, "a", z=2, b=[3]`)
		c := item.Call
		equal(t, "content", string(c.Content), "fingerprint")
		equal(t, "options", fmt.Sprint(c.Delay, c.NotBefore, c.Priority, c.Tags, c.Policy.GetNoRetry()), "4 5 6 [t] [E]")
	})
}

func TestInvalidRowBecomesADeadLetterWithItsArguments(t *testing.T) {
	corrupt, keyless := rowFor("app.f"), rowFor("app.f")
	corrupt.Invalid, keyless.Key = "corrupt", nil
	inWorld(t, func(t *testing.T, w *world) {
		s := w.stream("sql", "*")
		for _, test := range []struct {
			row          broker.Message
			reason, args string
		}{
			{corrupt, "corrupt", `"[1]", "{}"`},
			{keyless, "the key must have", "1"},
			{row("app.f", "[", "{}", "{}"), "not JSON", `"[", "{}"`},
			{row("app.f", "[]", "{", "{}"), "not JSON", `"[]", "{"`},
			{row("app.f", "null", "{}", "{}"), "args must be a JSON array", `"null", "{}"`},
			{row("app.f", "[]", "[]", "{}"), "args must be a JSON array", `"[]", "[]"`},
			{row("app.f", "[]", `{"a":1,"a":2}`, "{}"), `the name "a" in kwargs is repeated`, `"[]", "{\"a\":1,\"a\":2}"`},
			{row("app.f", "[1]", "{}", `{"typo":1}`), "invalid options", "1"},
			{row("app.f", "[1]", "{}", `{"toGate":true}`), "invalid options: only", "1"},
			{row("app.f", "[false]", `{"z":1,"a":2}`, "{}"), "wrong type", "false, z=1, a=2"},
		} {
			item := s.item(&test.row, false)
			if !strings.HasPrefix(item.Invalid, "row 7: "+test.reason) || formatArguments(item) != test.args {
				t.Errorf("got %q with (%s), want %q with (%s)", item.Invalid, formatArguments(item), test.reason, test.args)
			}
		}
	})
}

func TestUnsetFieldsApplyToARowAndToItsDeadLetter(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		for _, args := range []string{"[1]", "[false]"} {
			m := row("app.f", args, "{}", `{"protectedTags": ["tenant=a", "flow.unset=/args/0/a"]}`)
			equal(t, "arguments", formatArguments(w.stream("sql", "*").item(&m, false)), "/args/0/a")
		}
	})
}

func TestLimitsOfARow(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		s := w.stream("sql", "*")
		for excess := range 2 {
			longKey := rowFor("app.f")
			longKey.Key = bytes.Repeat([]byte("k"), messages.MaxKey+excess)
			for reason, m := range map[string]broker.Message{
				"the key must have":  longKey,
				"too many arguments": row("app.f", "[1]", jsonObject(maxArguments-1+excess), "{}"),
				"in kwargs":          row("app.f", "[]", "{"+jsonString(maxNameBytes+excess)+":1}", "{}"),
			} {
				if got := s.item(&m, false).Invalid; excess == 0 && got != "" || excess > 0 && !strings.Contains(got, reason) {
					t.Errorf("%s, %d over the limit: got %q", reason, excess, got)
				}
			}
		}
	})
}

func TestContentIdentifiesLargeArguments(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		s := w.stream("sql", "*")
		content := func(kwargs string) string {
			m := row("app.f", "["+jsonString(messages.MaxInline)+"]", kwargs, "{}")
			return string(s.item(&m, false).Call.Content)
		}
		first := content("{}")
		equal(t, "content of an equal row", content("{}"), first)
		equal(t, "different rows have the same content", content(`{"a":1}`) == first, false)
	})
}

func TestMalformedKwargsAreAnError(t *testing.T) {
	for _, text := range []string{"", `{"a":}`, `{1:2}`} {
		if readNamed([]byte(text), &messages.RunRequest{Named: map[string]string{}}) == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}

func TestARowIsNotHiddenByTheLetterOfAnotherWithItsNumber(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		s, letters := w.stream("sql", "*"), map[string]bool{}
		for _, m := range []broker.Message{row("app.f", "[false]", "{}", "{}"), row("app.f", "[1]", "{}", `{"typo":1}`), rowFor("app.f"), rowFor("app.f")} {
			letters[string(s.item(&m, false).Letter)] = true
		}
		equal(t, "different IDs", len(letters), 3)
	})
}

func TestRowKeepsItsRunTagsEvenAsADeadLetter(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		for args, valid := range map[string]bool{"[1]": true, "[false]": false} {
			m := row("app.f", args, "{}", `{"runTags": ["tenant=acme"], "protectedTags": ["tenant=acme"]}`)
			item := w.stream("sql", "*").item(&m, false)
			equal(t, "valid", item.Invalid == "", valid)
			equal(t, "run tags", fmt.Sprint(item.Call.RunTags.GetPairs()), "[tenant=acme]")
		}
	})
}
