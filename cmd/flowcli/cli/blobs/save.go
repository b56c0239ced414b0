package blobs

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/messages"
)

const SaveResultUsage = "save the files and other blobs of the result in this `directory`; existing files are not overwritten"

func SaveFlag(c *cli.CLI, cmd *cobra.Command, usage string) {
	cmd.Flags().StringVar(&c.SaveTo, "save", "", usage)
	_ = cmd.MarkFlagDirname("save") // fails only for unknown flags
}

// SaveResult applies --save to a call's result, unless printing the result has returned an error.
func SaveResult(ctx context.Context, c *cli.CLI, call *messages.CallInfo, printed error) error {
	if printed != nil || c.SaveTo == "" {
		return printed
	}
	return Save(ctx, c, Find(call.GetResult(), "result"))
}

// Named is a blob with the name under which it is saved.
type Named struct {
	client.Blob
	Name   string // of the file, or of its directory
	inside string // the path within the directory, or ""
	rest   bool   // it is in the same directory as the previous blob
}

// Find returns the blobs in a JSON value. One without a file name is named after its key.
func Find(text, name string) []Named {
	var value any
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	_ = decoder.Decode(&value) // other text has no blobs
	return appendFound(nil, value, name)
}

func appendFound(found []Named, value any, name string) []Named {
	if b, ok := asBlob(value); ok {
		kind, _, _ := strings.Cut(b.Type, ";")
		extension := cmp.Or(map[string]string{"application/x-npy": ".npy", "application/vnd.apache.arrow.file": ".arrow"}[kind], ".bin")
		return append(found, Named{Blob: b, Name: cmp.Or(b.Name, name+extension)})
	}
	switch value := value.(type) {
	case []any:
		for i, item := range value {
			found = appendFound(found, item, fmt.Sprint(name, "-", i))
		}
	case map[string]any:
		files, isDirectory := value[directoryTag].(map[string]any)
		if !isDirectory {
			for _, key := range slices.Sorted(maps.Keys(value)) {
				found = appendFound(found, value[key], key)
			}
		}
		first := len(found)
		for _, path := range slices.Sorted(maps.Keys(files)) {
			if b, ok := asBlob(files[path]); ok {
				found = append(found, Named{b, name, path, len(found) > first})
			}
		}
	}
	return found
}

func asBlob(value any) (b client.Blob, ok bool) {
	if members, _ := value.(map[string]any); members["$flow.blob"] == nil {
		return b, false
	}
	text, err := json.Marshal(value)
	ok = err == nil && json.Unmarshal(text, &b) == nil
	return b, ok
}

// Save downloads blobs into c.SaveTo. Functions choose the names, so it never overwrites a file.
func Save(ctx context.Context, c *cli.CLI, found []Named) error {
	if len(found) == 0 {
		c.Notef("there are no files to save")
		return nil
	}
	var size int64
	for _, b := range found {
		if size += int64(b.Size); b.inside != "" && !filepath.IsLocal(b.inside) {
			return messages.Errorf(messages.Invalid, "save", b.Name, "the file %q would be saved outside the destination directory", b.inside)
		}
	}
	bar, taken, top := newTransfer(c, "downloading", size), map[string]int{}, ""
	defer bar.clear()
	for i, b := range found {
		if !b.rest {
			top = unusedPath(c.SaveTo, b.Name, taken)
		}
		if err := saveFile(ctx, c, b.Blob, filepath.Join(top, b.inside), bar); err != nil {
			return err
		}
		if i+1 == len(found) || !found[i+1].rest {
			bar.clear()
			c.Notef("saved %s", top)
		}
	}
	return nil
}

// unusedPath returns a path in dir that does not exist. taken counts the names that were tried.
func unusedPath(dir, name string, taken map[string]int) string {
	if name = strings.NewReplacer("/", "_", `\`, "_").Replace(name); !filepath.IsLocal(name) || name == "." {
		name = "blob"
	}
	for {
		path := filepath.Join(dir, name)
		if taken[name]++; taken[name] > 1 {
			path = fmt.Sprintf("%s-%d%s", strings.TrimSuffix(path, filepath.Ext(name)), taken[name], filepath.Ext(name))
		}
		if _, err := os.Lstat(path); err != nil {
			return path
		}
	}
}

func saveFile(ctx context.Context, c *cli.CLI, b client.Blob, path string, bar *Transfer) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err != nil {
		return err
	}
	if err = errors.Join(Download(ctx, c, b, f, bar), f.Close()); err != nil {
		os.Remove(path)
	}
	return err
}

func Download(ctx context.Context, c *cli.CLI, b client.Blob, to io.Writer, bar *Transfer) error {
	net, err := c.Connect()
	if err != nil {
		return err
	}
	data, err := net.Open(ctx, b)
	if err != nil {
		return err
	}
	defer data.Close()
	_, err = io.CopyBuffer(io.MultiWriter(to, bar), data, make([]byte, min(cmp.Or(b.Size, 1<<20), 1<<20)))
	return err
}
