package main

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/archive/restore"
)

func TestRestoreSaysThatRevokedTokensReturn(t *testing.T) {
	var out strings.Builder
	printRestored(&out, restore.Restored{}, restore.Options{})
	if !strings.Contains(out.String(), "repeat any later revocation") {
		t.Errorf("restore printed:\n%s", &out)
	}
}
