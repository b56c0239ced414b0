package nodejs

import (
	"os"
	"testing"
)

func TestMain(m *testing.M) {
	// Loading certificates doubles the time that Node.js takes to start, and no test uses them.
	_ = os.Unsetenv("NODE_EXTRA_CA_CERTS")
	os.Exit(m.Run())
}
