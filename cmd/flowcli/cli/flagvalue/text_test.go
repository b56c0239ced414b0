package flagvalue

import (
	"strings"
	"testing"
)

func TestEndpointFlagRejectsAVariable(t *testing.T) {
	if err := new(Endpoint).Set("DEBUG=1"); err == nil || !strings.Contains(err.Error(), "--env") {
		t.Errorf("got %v", err)
	}
}
