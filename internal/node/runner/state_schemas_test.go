package runner

import (
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func manifestWithState(t *testing.T, schema string) *messages.Manifest {
	t.Helper()
	m, err := readManifest(fmt.Sprintf(`{"functions":[{"name":"a.B.c","kind":"FUNCTION_METHOD","stateSchema":%q}]}`, schema), nil)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestStateSchemaIsOutsideTheDigestAndTheLimit(t *testing.T) {
	large := `"title":"` + strings.Repeat("x", messages.MaxManifest) + `"}`
	for given, want := range map[string]string{`{"type":"object"}`: `{"type":"object"}`, "{" + large: "", `{"x-names":{"a":"b"},` + large: `{"x-names":{"a":"b"},"x-open":true}`} {
		if m := manifestWithState(t, given); m.Digest != manifestWithState(t, "").Digest || m.Functions[0].StateSchema != want {
			t.Errorf("%.30s: got the digest %s and the schema %.50s", given, m.Digest, m.Functions[0].StateSchema)
		}
	}
}

func TestStoredNamesNeedTheirLevel(t *testing.T) {
	w := Workers{Level: func() uint32 { return messages.LevelStoredNames - 1 }}
	if r := w.ready(manifestWithState(t, `{"type":"object"}`), nil); r.Err != nil || r.Parsed.Functions[0].StateSchema != "" {
		t.Errorf("a plain class: got %v", r)
	}
	for _, schema := range []string{`{"x-names":{"a":"b"}}`, `{"x-convert":[{"to":"a","from":"b"}]}`} {
		if r := w.ready(manifestWithState(t, schema), nil); !strings.Contains(fmt.Sprint(r.Err), "upgrade required") {
			t.Errorf("%s: got %v", schema, r)
		}
	}
}
