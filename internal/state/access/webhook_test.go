package access

import (
	"slices"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestHookSinksNeedPermissionForTheirDestination(t *testing.T) {
	for to, want := range map[string][]Right{"socket:ops.alert": {RunTask}, "http://localhost:8000": {All}, "https://example.com": nil} {
		var got []Right
		for _, need := range sinkAddress(&messages.Sink{To: to}, func(string) bool { return true }) {
			got = append(got, need.Any...)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s needs %v, want %v", to, got, want)
		}
	}
}
