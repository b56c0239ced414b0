package calls

import (
	"bytes"
	"compress/flate"
	"encoding/json"
	"testing"

	"github.com/elasticcode/flow/cmd/bench/harness"
)

func TestPayloadsAreUniqueJSONOfTheRequestedSize(t *testing.T) {
	seen := map[string]bool{}
	for _, size := range append([]int{len(harness.Payload)}, payloads...) {
		for range 20 { // enough to wrap around the corpus
			data := harness.UniquePayload(size)
			if len(data) != size || !json.Valid([]byte(data)) || seen[data] {
				t.Fatalf("payload of %d bytes has the wrong size, is invalid or is repeated: %.60s", size, data)
			}
			seen[data] = true
		}
	}
}

func TestPayloadsCompressLikeRealRecords(t *testing.T) {
	const size, count = 1 << 10, 100
	var compressed bytes.Buffer
	w, _ := flate.NewWriter(&compressed, flate.DefaultCompression)
	for range count {
		w.Write([]byte(harness.UniquePayload(size)))
	}
	w.Close()
	if ratio := float64(size*count) / float64(compressed.Len()); ratio < 2 || ratio > 4 {
		t.Errorf("compression ratio is %.1f, want 2 to 4", ratio)
	}
}
