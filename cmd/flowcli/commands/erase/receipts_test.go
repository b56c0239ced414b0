package erase

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestAReceiptNamesTheBlobBucket(t *testing.T) {
	for store, want := range map[string]string{"": "", "s3://bucket/flow": "old versions of blobs, if s3://bucket/flow keeps them"} {
		if got := copies(new(messages.Erasure), store); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
