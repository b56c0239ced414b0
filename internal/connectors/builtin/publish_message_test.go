package builtin

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestPublishArgumentsBecomeAMessage(t *testing.T) {
	const blob = `{"$flow.blob": "data:application/octet-stream;base64,/w=="}`
	for text, want := range map[string]string{
		`"value": null, "key": 7`:                      `"7" "null" false`,
		`"value": ` + blob + `, "key": ` + blob:        `"\xff" "\xff" false`,
		`"value": null, "key": "k", "tombstone": true`: `"k" "null" true`,
		`"value": 1, "key": "k", "tombstone": true`:    "must be null",
		`"value": null, "key": "", "tombstone": true`:  "needs a key",
		`"value": [` + blob + `]`:                      "inside a list",
		`"value": 1, "properties": {"typo": 1}`:        "invalid properties",
	} {
		var args publishArguments
		if err := json.Unmarshal([]byte("{"+text+"}"), &args); err != nil {
			t.Fatal(err)
		}
		m, err := args.message("id", &contentReader{})
		got := fmt.Sprintf("%q %q %t", m.Key, m.Body, m.Tombstone)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
