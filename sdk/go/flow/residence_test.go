package flow

import (
	"fmt"
	"testing"
)

func TestOnlyANewStoredBlobDiscardsAnInstance(t *testing.T) {
	state := func(url string, n int) []byte {
		return fmt.Appendf(nil, `{"File":{"$flow.blob":%q,"type":"text/plain","size":1},"N":%d}`, url, n)
	}
	for url, want := range map[string]bool{"/stored": false, "data:text/plain;base64,YQ==": false, "/argument": true, "new:0": true} {
		if got := addsBlob(state("/stored", 1), state(url, 2)); got != want {
			t.Errorf("with the blob %s, got %t, want %t", url, got, want)
		}
	}
}
