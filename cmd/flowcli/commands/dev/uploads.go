package dev

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code"
	"github.com/elasticcode/flow/messages"
)

// A node in a container cannot read the private repository, so spawn uploads each save. The network stores
// and backs up an upload, and other users can read it. Such a save therefore has no ignored files, which
// often contain credentials, and no links to them.

// errNeedsUpload is the error of a deployment that must be uploaded, but whose commit was not made for that.
var errNeedsUpload = errors.New("the network cannot read the working files")

// maxOmitted limits the ignored paths that a note names.
const maxOmitted = 20

// startUploads makes all later saves fit for an upload.
func (d *development) startUploads() {
	d.uploads, d.copies = true, true
	if d.debugger != nil {
		d.dropDebugger("the node cannot read your files")
	}
}

// noteOmitted names the ignored files and folders, unless they have not changed. It skips those of tools.
func (d *development) noteOmitted(ctx context.Context) error {
	names, err := d.ignoredPaths(ctx, slices.Concat(toolDirectories, editorFiles, []string{"*.pyc", ".DS_Store"}))
	if err != nil || slices.Equal(names, d.omitted) {
		return err
	}
	if d.omitted = names; len(names) > maxOmitted {
		d.c.Notef("Not uploading these ignored files: %s, and %d more", strings.Join(names[:maxOmitted], ", "), len(names)-maxOmitted)
	} else if len(names) > 0 {
		d.c.Notef("Not uploading these ignored files: %s", strings.Join(names, ", "))
	}
	return nil
}

// checkEntryPoint returns an error if a node would find the code only among ignored files. files are those
// of the index.
func (d *development) checkEntryPoint(target *messages.Processor, files []string) error {
	if _, err := code.FindLocal(d.dir, files, target); err == nil {
		return nil
	}
	var all []string
	walk(d.dir, func(path string, _ fs.DirEntry) {
		name, _ := filepath.Rel(d.dir, path) // both are absolute
		all = append(all, filepath.ToSlash(name))
	})
	found, _ := code.FindLocal(d.dir, all, target) // the node reports code that does not exist
	if found.File == "" || slices.Contains(files, found.File) {
		return nil
	}
	return messages.Errorf(messages.Invalid, op, found.File, "git ignores the entry point, and ignored files are not uploaded to a node that cannot read your directory").
		WithHint("stop ignoring the file, or select its source code instead")
}
