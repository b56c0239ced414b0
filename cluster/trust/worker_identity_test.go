package trust

import (
	"encoding/pem"
	"os"
	"path/filepath"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestWorkerKeyIsKeptOnlyAtItsLocation(t *testing.T) {
	path := filepath.Join(t.TempDir(), WorkerKeyFile)
	idAt := func(location string) messages.NodeID {
		t.Helper()
		key, err := OpenWorkerIdentity(path, location)
		if err != nil {
			t.Fatal(err)
		}
		return key.ID(JoinToken{})
	}
	first := idAt("a/[::1]:7461")
	if idAt("a/[::1]:7461") != first {
		t.Error("a restart changed the ID")
	}
	second := idAt("b/[::1]:7461")
	if second == first || idAt("b/[::1]:7461") != second {
		t.Error("a copy must get an ID of its own, and keep it")
	}

	// An earlier release stored no location, so its key may be a copy.
	text, _ := os.ReadFile(path)
	block, _ := pem.Decode(text)
	block.Headers = nil
	if err := os.WriteFile(path, pem.EncodeToMemory(block), 0o600); err != nil {
		t.Fatal(err)
	}
	if idAt("b/[::1]:7461") == second {
		t.Error("a key without a location was kept")
	}
}
