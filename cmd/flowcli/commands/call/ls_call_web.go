package call

import (
	"context"
	"fmt"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/document"
)

// linkCall checks that a call exists, and prints the URL of its page.
func linkCall(ctx context.Context, c *cli.CLI, id string) error {
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	call, err := net.GetCall(ctx, id, false)
	if err != nil {
		return err
	}
	addresses, err := c.Addresses()
	if err != nil {
		return err
	}
	link := strings.TrimSuffix(addresses[0], "/") + "/ui/calls/" + call.Id
	if !strings.Contains(link, "://") {
		link = "http://" + link
	}
	if c.Structured() {
		return c.WriteDocument(document.Object{{Name: "url", Value: link}})
	}
	_, err = fmt.Fprintln(c.Out, link)
	return err
}
