package export

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/internal/archive/export"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

// file is a buffered file that only its owner can read.
type file struct {
	*bufio.Writer
	file *os.File
}

func createFile(path string) (*file, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	return &file{bufio.NewWriterSize(f, 64<<10), f}, nil
}

// finish makes the file durable, and closes it. The file may be nil.
func (f *file) finish() error {
	if f == nil {
		return nil
	}
	return errors.Join(f.Flush(), f.file.Sync(), f.file.Close())
}

// directory writes the pieces of an export to its files.
type directory struct {
	path                string
	created             bool
	actors, calls, blob *file
	hash                []byte                 // of blob
	call                *messages.ExportedCall // further pieces may add to it
	summary             *messages.ExportSummary
}

func createDirectory(path string) (*directory, error) {
	entries, err := os.ReadDir(path)
	if len(entries) > 0 {
		return nil, messages.Errorf(messages.Conflict, "export to", path, "the directory is not empty").WithHint("choose a new directory")
	}
	d := &directory{path: path, created: errors.Is(err, fs.ErrNotExist)}
	if d.created {
		err = os.MkdirAll(path, 0o700)
	}
	if err == nil {
		err = os.Mkdir(filepath.Join(path, export.BlobsDir), 0o700) // fails if another export has started here
	}
	if err != nil {
		return nil, messages.Errorf(messages.Invalid, "export to", path, "%v", err)
	}
	if d.actors, err = createFile(filepath.Join(path, export.ActorsFile)); err == nil {
		d.calls, err = createFile(filepath.Join(path, export.CallsFile))
	}
	if err != nil {
		d.discard()
		return nil, messages.Errorf(messages.Invalid, "export to", path, "%v", err)
	}
	return d, nil
}

// discard deletes an unfinished export.
func (d *directory) discard() {
	for _, f := range []*file{d.actors, d.calls, d.blob} {
		if f != nil {
			f.file.Close()
		}
	}
	for _, name := range []string{export.ManifestFile, export.ActorsFile, export.CallsFile, export.BlobsDir} {
		os.RemoveAll(filepath.Join(d.path, name))
	}
	if d.created {
		os.Remove(d.path)
	}
}

func (d *directory) receive(piece *messages.ExportPiece) error {
	_, err := d.actors.Write(piece.Actors)
	for i := 0; i < len(piece.Calls) && err == nil; i++ {
		err = d.addCall(piece.Calls[i])
	}
	if err == nil && len(piece.BlobHash) == len(blob.Hash{}) {
		err = d.addBlob(piece.BlobHash, piece.BlobData)
	}
	if err == nil && piece.Summary != nil {
		err = d.finish(piece.Summary)
	}
	if errors.Is(err, syscall.ENOSPC) {
		return messages.Errorf(messages.Exhausted, "export to", d.path, "%v", err)
	}
	return err
}

func (d *directory) addBlob(hash, data []byte) (err error) {
	if !bytes.Equal(hash, d.hash) {
		if err := d.blob.finish(); err != nil {
			return err
		}
		d.hash = bytes.Clone(hash)
		if d.blob, err = createFile(filepath.Join(d.path, export.BlobFile(blob.Hash(hash)))); err != nil {
			return err
		}
	}
	_, err = d.blob.Write(data)
	return err
}

func (d *directory) addCall(part *messages.ExportedCall) error {
	if part.Call != nil {
		err := d.writeCall()
		d.call = part
		return err
	}
	if d.call == nil {
		return errors.New("internal error: the export has a part of a call without the call")
	}
	d.call.Items = append(d.call.Items, part.Items...)
	if j := part.Journal; j != nil {
		j.Turns = append(d.call.Journal.GetTurns(), j.Turns...)
		d.call.Journal = j
	}
	return nil
}

func (d *directory) writeCall() error {
	c := d.call
	if c == nil {
		return nil
	}
	c.Call.Log = "" // logs has that of each attempt
	line := view.CallDocument(c.Call)
	if c.Journal != nil {
		c.Journal.Call = c.Call
		line = calls.JournalDocument(c.Journal)
	}
	logs, items := []document.Object{}, []json.RawMessage{}
	for _, l := range c.Logs {
		logs = append(logs, document.Object{{Name: "attempt", Value: l.Attempt}, {Name: "text", Value: l.Text}})
	}
	line = append(line, document.Member{Name: "logs", Value: logs})
	for _, item := range c.Items {
		items = append(items, json.RawMessage(item))
	}
	if c.Call.Items > 0 { // the member "items" has their number
		line = append(line, document.Member{Name: "item_values", Value: items})
	}
	return document.WriteLine(d.calls, line)
}

// finish writes the manifest once all other files are durable.
func (d *directory) finish(s *messages.ExportSummary) error {
	if err := errors.Join(d.writeCall(), d.actors.finish(), d.calls.finish(), d.blob.finish()); err != nil {
		return err
	}
	manifest, err := createFile(filepath.Join(d.path, export.ManifestFile))
	if err != nil {
		return err
	}
	d.summary = s
	return errors.Join(document.WriteJSON(manifest, export.ManifestOf(s)), manifest.finish())
}
