package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/display"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

// newBlob returns the commands that upload and download binary data.
func newBlob(c *cli) *cobra.Command {
	put := blobCommand(&cobra.Command{
		Use: "put PATH", Short: "Upload a file or directory, and print a handle to pass to calls",
		Long: `Upload a file or directory, and print its handle. For the next 24 hours, you can pass the
handle to any number of calls. If PATH is -, the data is read from stdin, and functions
receive it as bytes.`,
		Example: `flowcli run ml.predict model="$(flowcli blob put model.onnx)"`,
	}, func(cmd *cobra.Command, path string) error {
		handle, err := c.upload(cmd.Context(), path)
		if err != nil {
			return err
		}
		_, err = fmt.Fprintln(c.out, handle)
		return err
	})
	get := blobCommand(&cobra.Command{
		Use: "get HANDLE", Short: "Download a blob",
		Long: `Write a blob's data to stdout. HANDLE is the blob's JSON handle, or the URL in it. With --save,
HANDLE can be any JSON value, and all its blobs are saved as files.`,
		Example: `flowcli blob get "$(flowcli run ml.plot)" > plot.png`,
	}, func(cmd *cobra.Command, handle string) error {
		found, err := blobsOfArgument(handle)
		switch {
		case err != nil:
			return err
		case c.saveTo != "":
			return c.save(cmd.Context(), found)
		case len(found) > 1:
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "the value contains %d blobs, but only one can be written to stdout", len(found)).WithHint("save them with --save DIR")
		}
		return c.download(cmd.Context(), found[0].Blob, c.out, new(transfer))
	})
	c.saveFlag(get, "save the blobs in this `directory`, instead of writing to stdout")
	remove := blobCommand(&cobra.Command{
		Use: "rm HANDLE", Aliases: []string{"delete"}, Short: "Delete an upload",
		Long:    "Delete an upload before it expires. Calls that already use its data are not affected.",
		Example: `flowcli blob rm "$HANDLE"`,
	}, func(cmd *cobra.Command, handle string) error {
		found, err := blobsOfArgument(handle)
		if err != nil {
			return err
		}
		for _, b := range found {
			c.uploads = append(c.uploads, b.Blob)
		}
		return c.deleteUploads(cmd.Context())
	})
	return verbOf("blob", "Upload and download files and other binary data", "", put, get, remove)
}

func blobCommand(cmd *cobra.Command, run func(cmd *cobra.Command, argument string) error) *cobra.Command {
	cmd.Args = atMostOne
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing %s", strings.Fields(cmd.Use)[1]).WithHint("%s", cmd.Example)
		}
		return run(cmd, args[0])
	}
	return cmd
}

func blobsOfArgument(text string) ([]namedBlob, error) {
	if text = strings.TrimSpace(text); strings.HasPrefix(text, messages.BlobPath) {
		return []namedBlob{{Blob: client.Blob{URL: text}, name: "blob"}}, nil
	}
	if found := findBlobs(text, "blob"); len(found) > 0 {
		return found, nil
	}
	return nil, messages.Errorf(messages.Invalid, "read blob handle", "", "%.60q is not a blob's handle or URL", text).
		WithHint("pass the JSON that flowcli printed, in single quotes")
}

func newTaskArtifacts(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use: "artifacts ID", Short: "List or save the files that a call attached, such as plots",
		Example: "flowcli task artifacts 0193a1b2-c3d4-7001-8f00-0123456789ab --save out/",
	}
	c.saveFlag(cmd, "save the artifacts in this `directory`")
	c.takesCall(cmd, func(cmd *cobra.Command, id string) error {
		net, err := c.connect()
		if err != nil {
			return err
		}
		call, err := net.GetCall(cmd.Context(), id, true)
		if err != nil {
			return err
		}
		text := json.RawMessage(cmp.Or(call.Artifacts, "{}"))
		var artifacts map[string]client.Blob
		if err := json.Unmarshal(text, &artifacts); err != nil {
			return err
		}
		var found []namedBlob
		var rows [][]string
		for _, name := range slices.Sorted(maps.Keys(artifacts)) {
			b := artifacts[name]
			found, rows = append(found, namedBlob{Blob: b, name: name}), append(rows, []string{name, b.Type, display.Bytes(int64(b.Size))})
		}
		switch {
		case c.saveTo != "":
			return c.save(cmd.Context(), found)
		case c.structured():
			return c.write(document.Object{{Name: "artifacts", Value: text}})
		}
		return c.table([]string{"Name", "Type", "Size"}, rows)
	})
	return cmd
}
