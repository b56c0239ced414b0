package repotest

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"
)

// connectUsers are the packages outside internal/api that call the API through Connect.
var connectUsers = []string{"messages/messagesconnect", "client", "cmd/flowcli/cli/rpc", "internal/node"}

// The compiler instantiates a generic type in every package that can reach it through a field, a method
// or an inlined function. One field that leads to a handler adds about a thousand functions to each
// importer. The test reads the compiled packages, which `make programs` leaves in the build cache.
func TestOnlyHandlersAndClientsCompileConnectGenerics(t *testing.T) {
	symbol := []byte("connectrpc.com/connect.(*Request[go.shape.") // the compiled body of a method
	for _, p := range list(t, "-export", "-deps", "./cmd/node", "./cmd/flowcli") {
		if !strings.HasPrefix(p.ImportPath, modulePath+"/") || strings.HasPrefix(p.short()+"/", "internal/api/") {
			continue
		}
		archive, err := os.ReadFile(p.Export)
		if err != nil {
			t.Fatal(err)
		}
		switch found, expected := bytes.Contains(archive, symbol), slices.Contains(connectUsers, p.short()); {
		case found && !expected:
			t.Errorf("%s compiles the methods of connect.Request; hide the handler behind a small interface, or replace client.Ask with cmd/flowcli/cli/rpc", p.short())
		case expected && !found:
			t.Errorf("%s has no symbol %s; update connectUsers or the symbol", p.short(), symbol)
		}
	}
}
