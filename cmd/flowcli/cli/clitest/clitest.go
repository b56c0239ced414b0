// Package clitest connects the unit tests of flowcli's packages to a fake node.
package clitest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
)

// Connect serves node until the test completes, and returns a CLI that is connected to it.
func Connect(t *testing.T, node http.Handler, stderr io.Writer) *cli.CLI {
	t.Helper()
	server := httptest.NewUnstartedServer(node)
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetHTTP1(true)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	t.Cleanup(server.Close)
	c := cli.New(cli.System{Out: io.Discard, Err: stderr, Getenv: func(string) string { return "" }})
	c.API, c.User = server.Listener.Addr().String(), "joe"
	net, err := c.Connect()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { net.Close() })
	return c
}
