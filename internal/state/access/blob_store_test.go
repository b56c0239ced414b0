package access

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestOnlyAdminsChooseTheBlobStore(t *testing.T) {
	for _, field := range []string{"blob_store", "blob_secret"} {
		if got := rightToChange(&messages.UpdateRequest{Kind: messages.Kind_KIND_NETWORK}, field); got != All {
			t.Errorf("%s needs the permission %s", field, got)
		}
	}
}
