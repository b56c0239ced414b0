package partitiontest

import (
	"bytes"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
)

func Int32(n int32) *int32 { return &n }

func Int64(n int64) *int64 { return &n }

// Same fails the test unless two states have the same keys and values.
func Same(t testing.TB, a, b kv.View) {
	t.Helper()
	if !bytes.Equal(dump(a), dump(b)) {
		t.Fatal("the states differ")
	}
}

func dump(view kv.View) []byte {
	var b []byte
	for k, v := range view.Scan(nil, nil) {
		b = append(append(append(append(b, byte(len(k))), k...), v...), 0xff)
	}
	return b
}
