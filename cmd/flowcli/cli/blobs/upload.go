package blobs

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"mime"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/literal"
	"github.com/elasticcode/flow/messages"
)

// directoryTag is the only member of a directory's JSON. It maps relative paths to handles.
const directoryTag = "$flow.dir"

// Attach uploads the values of --file, and adds them to a request's arguments.
func Attach(ctx context.Context, c *cli.CLI, request *messages.RunRequest, files []string) error {
	for _, file := range files {
		name, path, named := strings.Cut(file, "=")
		if name = norm.NFKC.String(name); !named || !literal.IsIdentifier(name) {
			name, path = "", file
		}
		if _, twice := request.Named[name]; twice {
			return messages.Errorf(messages.Invalid, "upload", "--file "+file, "the function argument with this name already has a value; pass each argument only once")
		}
		handle, err := Upload(ctx, c, path)
		if err != nil {
			return err
		}
		if name == "" {
			request.Positional = append(request.Positional, handle)
		} else {
			request.Named[name], request.Order = handle, append(request.Order, name)
		}
	}
	return nil
}

// Upload stores a file, a directory or stdin, and returns its JSON. It adds the blobs to c.uploads.
func Upload(ctx context.Context, c *cli.CLI, root string) (string, error) {
	net, err := c.Connect()
	if err != nil {
		return "", err
	}
	if root == "-" && c.In != nil {
		b, err := net.Upload(ctx, c.In)
		if err != nil {
			return "", err
		}
		c.Uploads = append(c.Uploads, b)
		return jsonOf(b)
	}
	if home := c.Getenv("HOME"); strings.HasPrefix(root, "~/") && home != "" { // zsh does not expand NAME=~/PATH
		root = filepath.Join(home, root[2:])
	}
	files := &fileList{root: root}
	if err := files.add(".", nil); err != nil {
		return "", messages.Errorf(messages.Invalid, "upload", root, "%v", err)
	}
	bar := newTransfer(c, "uploading "+root, files.size)
	defer bar.clear()
	var sources []client.Source
	for _, relative := range files.paths {
		file := filepath.Join(root, relative)
		sources = append(sources, client.Source{Name: filepath.Base(file), Type: mediaType(file), Open: func() (io.ReadCloser, error) {
			f, err := os.Open(file)
			return struct {
				io.Reader
				io.Closer
			}{io.TeeReader(f, bar), f}, err
		}})
	}
	blobs, err := net.UploadAll(ctx, sources)
	if c.Uploads = append(c.Uploads, blobs...); err != nil {
		return "", err
	}
	members := map[string]client.Blob{}
	for i, relative := range files.paths {
		if members[relative] = blobs[i]; relative == "." {
			return jsonOf(blobs[i])
		}
	}
	return jsonOf(map[string]any{directoryTag: members})
}

func jsonOf(value any) (string, error) {
	text, err := json.Marshal(value)
	return string(text), err
}

func mediaType(file string) string {
	extension := strings.ToLower(filepath.Ext(file))
	kind, _, _ := strings.Cut(mime.TypeByExtension(extension), ";") // the charset would be a guess
	return cmp.Or(map[string]string{".csv": "text/csv", ".npy": "application/x-npy"}[extension], kind)
}

// fileList collects the files at or below a path. It follows symbolic links.
type fileList struct {
	root  string
	paths []string // relative to root, with slashes
	size  int64
}

func (l *fileList) add(relative string, parents []fs.FileInfo) error {
	file := filepath.Join(l.root, relative)
	info, err := os.Stat(file)
	switch {
	case l.root == "": // probably an unset shell variable
		return errors.New(`the path is empty; to upload the current directory, use "."`)
	case err != nil:
		return err
	case !utf8.ValidString(info.Name()) || strings.Contains(relative, `\`):
		return errors.New(file + ": file names must be valid UTF-8, without backslashes")
	case len(l.paths) == messages.MaxHandles:
		return errors.New("the directory has too many files (limit 100,000); upload an archive instead")
	case info.Size() > messages.MaxBlob:
		return errors.New(file + " is too large (limit 1 TiB)")
	case info.Mode().IsRegular():
		l.paths, l.size = append(l.paths, relative), l.size+info.Size()
		return nil
	case !info.IsDir():
		return errors.New(file + " is not a regular file; to upload a stream, pipe it to stdin and use - as the path")
	}
	for _, parent := range parents {
		if os.SameFile(parent, info) {
			return errors.New(file + " is a link to one of its own parent directories")
		}
	}
	entries, err := os.ReadDir(file)
	for i := 0; i < len(entries) && err == nil; i++ {
		err = l.add(path.Join(relative, entries[i].Name()), append(parents, info))
	}
	return err
}

// DeleteUploads deletes the uploads of the blobs in c.uploads.
func DeleteUploads(ctx context.Context, c *cli.CLI) error {
	deleted := map[string]bool{}
	for _, b := range c.Uploads {
		if id := path.Dir(b.URL); !deleted[id] {
			net, err := c.Connect()
			if deleted[id] = true; err == nil {
				err = net.DeleteUpload(ctx, b)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// ReleaseUploads deletes the uploads that were made only for this command's calls.
func ReleaseUploads(ctx context.Context, c *cli.CLI) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	_ = DeleteUploads(ctx, c) // uploads also expire
}
