package cluster

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/table"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

func newNetworkBlobs(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use: "blobs", Short: "Show the space that blobs use, or choose where they are stored",
		Long: `Show the space that blobs (files, arrays and tables) use, by server and by socket.

Blobs are stored on the servers' disks by default. With --store, new blobs are stored in an
S3 bucket instead. Existing blobs stay where they are, and remain readable.`,
		Example: "flowcli network blobs\nflowcli network blobs --store s3://bucket/flow",
		Args:    command.NoArguments,
	}
	settings := new(messages.Network)
	cmd.Flags().StringVar(&settings.BlobStore, "store", "", "where to store new blobs: disk, s3://BUCKET/PREFIX or s3://KEY@HOST/BUCKET")
	cmd.Flags().StringVar(&settings.BlobSecret, "secret", "", `name of the secret that contains the S3 secret key (see "flowcli add secret")`)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		switch {
		case cmd.Flag("store").Changed:
			return setBlobStore(cmd.Context(), c, settings)
		case settings.BlobSecret != "":
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--secret", "this flag requires --store")
		}
		return showBlobUsage(cmd.Context(), c)
	}
	return cmd
}

func setBlobStore(ctx context.Context, c *cli.CLI, settings *messages.Network) error {
	if settings.BlobStore == "disk" {
		settings.BlobStore = ""
	}
	o, err := objects.Network(ctx, c, c.Connect)
	if err != nil {
		return err
	}
	_, err = c.Client.Update(ctx, &messages.UpdateRequest{Kind: o.Kind, Name: o.Name, Fields: []string{"network.blob_store", "network.blob_secret"},
		Object: &messages.Object{Kind: o.Kind, Spec: &messages.Object_Network{Network: settings}}})
	if err == nil {
		c.Notef("new blobs are stored on %s", cmp.Or(settings.BlobStore, "the servers' disks"))
	}
	return err
}

func showBlobUsage(ctx context.Context, c *cli.CLI) error {
	net, err := c.Connect()
	if err != nil {
		return err
	}
	u, err := net.BlobUsage(ctx)
	if err != nil {
		return err
	}
	if c.Structured() {
		return c.WriteDocument(view.MessageDocument(u.ProtoReflect()))
	}
	holders, sockets := table.Table{Header: []string{"Name", "Blobs", "Size"}}, table.Table{Header: []string{"Name", "Size"}}
	for _, s := range u.Holders {
		holders.Rows = append(holders.Rows, []string{s.Name, fmt.Sprint(s.Blobs), view.Bytes(s.Bytes)})
	}
	for _, s := range u.Sockets {
		sockets.Rows = append(sockets.Rows, []string{s.Name, view.Bytes(s.Bytes)})
	}
	err = c.WriteTable([]string{"Store", "Blobs", "Size", "Degraded", "Unavailable"},
		[][]string{{cmp.Or(u.Store, "disk"), fmt.Sprint(u.Blobs), view.Bytes(u.Bytes), fmt.Sprint(u.Degraded), fmt.Sprint(u.Unavailable)}})
	if err == nil && len(holders.Rows) > 0 {
		err = c.WriteSection("Holders", holders)
	}
	if err == nil && len(sockets.Rows) > 0 {
		err = c.WriteSection("Sockets", sockets)
	}
	return err
}
