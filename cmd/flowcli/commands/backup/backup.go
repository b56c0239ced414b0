// Package backup implements flowcli backup, which writes, lists and verifies backups.
package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/internal/archive"
	"github.com/elasticcode/flow/internal/archive/blobdir"
	"github.com/elasticcode/flow/messages"
)

// backupSuffix is the extension of the backup files created in a directory.
const backupSuffix = archive.Suffix

// Values of blobdir.Writer.MaxKnown. With --follow, a request is sent every second.
const (
	maxKnownBlobs       = 1 << 20
	maxKnownFollowBlobs = 1 << 10
)

// New returns the command that backs up the network to a file.
func New(c *cli.CLI) *cobra.Command {
	var keep int
	var follow bool
	cmd := &cobra.Command{
		Use:   "backup FILE|DIR|-",
		Short: "Back up a running network to a file",
		Long: `Back up a running network to a file.

The backup contains every call that was acknowledged before it started, and all
objects, schedules, gates and dead letters. It contains uploaded code. Code from a
git server is fetched again.

If the target is a directory, each backup is written to a new file with a timestamp in
its name. Use - to write to stdout, for example to encrypt or upload the backup.

A backup to a file or to stdout contains all blobs. The backups in a directory share its
blobs folder instead, so only new blobs are copied.

With --follow, the command runs until you stop it. It appends committed changes every
second and starts a new full backup every day. If all nodes fail, you lose only seconds
of data. "flow-node restore DIR --at TIME" restores to any point in time.

To have the network back itself up to S3 instead, see --backup-to of "flowcli update network".

A backup contains all arguments, results and credentials, so store it securely.

To create a node's data directory from a backup, run "flow-node restore FILE --data DIR".`,
		Example: `flowcli backup /backup/flow --keep 14
flowcli backup /backup/flow --follow --keep 7
flowcli backup verify /backup/flow/flow-20261220-030000.000.flowbak
flowcli backup - | age -r age1… > flow.age`,
		Args: command.AtMostOne,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing destination").WithHint("pass a file, a directory, or - for stdout: flowcli backup FILE")
			}
			if strings.HasPrefix(args[0], "s3://") {
				return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "this command writes only to files").
					WithHint("the network itself backs up to S3: flowcli update network --backup-to URL --backup-recipient KEY")
			}
			many := cmd.Flags().Changed("keep")
			if many && keep < 1 {
				return messages.Errorf(messages.Invalid, cmd.CommandPath(), fmt.Sprint("--keep ", keep), "value must be at least 1")
			}
			if i, err := os.Stat(args[0]); (many || follow) && (err != nil || !i.IsDir()) {
				return messages.Errorf(messages.Invalid, cmd.CommandPath(), args[0], "--follow and --keep need an existing directory").WithHint("mkdir -p %s", args[0])
			}
			if follow {
				return followBackup(cmd.Context(), c, args[0], keep)
			}
			network, err := c.Connect()
			if err != nil {
				return err
			}
			_, err = backupTo(cmd.Context(), c, network, args[0], keep)
			return err
		},
	}
	cmd.Flags().IntVar(&keep, "keep", 0, "keep only the latest NUMBER backups in DIR, or the latest NUMBER days with --follow; older backups of this network are deleted (default all)")
	cmd.Flags().BoolVar(&follow, "follow", false, "keep running, and append committed changes to DIR every second")
	argv.Word(cmd)
	cmd.AddCommand(newVerify(c), newLs(c))
	return cmd
}

// backupTo creates one backup and returns its file name.
func backupTo(ctx context.Context, c *cli.CLI, network *client.Client, name string, keep int) (file string, err error) {
	began := time.Now()
	out, shared := &headerWriter{}, &blobdir.Writer{Dir: name, MaxKnown: maxKnownBlobs}
	defer shared.Release()
	if name == "-" {
		out.to = c.Out
		if err := network.Backup(ctx, nil, out); err != nil {
			return "", err
		}
	} else if name, err = writeAtomically(name, func(to io.Writer) error {
		out.to = to
		if i, err := os.Stat(name); err != nil || !i.IsDir() {
			return network.Backup(ctx, nil, out)
		}
		return shared.Receive(out, func(known []byte, to io.Writer) error { return network.BackupWithout(ctx, nil, known, to) })
	}, out.header); err != nil {
		return "", err
	}
	shared.Release()
	h, err := out.header()
	if err != nil {
		return "", err
	}
	if err := network.BackupKept(ctx, h.Began); err != nil {
		c.Notef("could not record the backup time in the network: %v", err)
	}
	if keep > 0 {
		if err := keepLatest(c, filepath.Dir(name), h.Network, keep); err != nil {
			return "", err
		}
	}
	c.Notef("backed up network %s as of %s: %s in %s", h.Name, archive.ExactTime(h.Time()), view.Bytes(out.n), time.Since(began).Round(time.Millisecond))
	if shared.Added > 0 {
		c.Notef("copied %s of new blobs", view.Bytes(shared.Added))
	}
	warnOfLostBlobs(c, h)
	if name == "-" {
		return name, nil
	}
	if c.Structured() {
		return name, c.WriteDocument(document.Object{{Name: "file", Value: name}, {Name: "bytes", Value: out.n}, {Name: "network_id", Value: h.Network}, {Name: "began", Value: view.Clock(h.Began)},
			{Name: "lost_blobs", Value: h.LostBlobs}})
	}
	_, err = io.WriteString(c.Out, name+"\n")
	return name, err
}

func warnOfLostBlobs(c *cli.CLI, h archive.Header) {
	if h.LostBlobs > 0 {
		c.Notef("warning: the backup lacks %s that the network had lost; see flowcli doctor", view.Counted(int64(h.LostBlobs), "blob"))
	}
}

// headerWriter counts the bytes written through it and records the first line.
type headerWriter struct {
	to   io.Writer
	n    int64
	line []byte
}

func (w *headerWriter) Write(b []byte) (int, error) {
	if !bytes.HasSuffix(w.line, []byte("\n")) {
		line, _, ended := bytes.Cut(b, []byte("\n"))
		if w.line = append(w.line, line...); ended {
			w.line = append(w.line, '\n')
		}
	}
	n, err := w.to.Write(b)
	w.n += int64(n)
	return n, err
}

func (w *headerWriter) header() (archive.Header, error) {
	return archive.ReadHeader(bytes.NewReader(w.line))
}

// writeAtomically writes a file atomically and returns its name. If name is a directory, the file is named
// after the network and the backup time.
func writeAtomically(name string, write func(io.Writer) error, header func() (archive.Header, error)) (string, error) {
	const op = "write backup"
	dir, in := filepath.Dir(name), false
	switch i, err := os.Stat(name); {
	case strings.HasSuffix(name, "/") || err == nil && i.IsDir():
		dir, in = name, true
	case err == nil && !i.Mode().IsRegular():
		return "", messages.Errorf(messages.Invalid, op, name, "the destination is not a regular file").WithHint("write to stdout instead: flowcli backup - > %s", name)
	}
	f, err := os.CreateTemp(dir, ".backup-*")
	if err != nil {
		hint := "choose a path in an existing directory"
		if errors.Is(err, os.ErrPermission) {
			hint = "choose a directory that you can write to, or run: flowcli backup - > FILE"
		}
		return "", messages.Errorf(messages.Invalid, op, name, "%v", errors.Unwrap(err)).WithHint("%s", hint)
	}
	defer os.Remove(f.Name()) // a no-op after the rename
	defer f.Close()
	if err := write(f); err != nil {
		return "", err
	}
	if in {
		h, err := header()
		if err != nil {
			return "", err
		}
		name = filepath.Join(dir, fileNameOf(h))
	}
	if err = errors.Join(f.Sync(), f.Close()); err == nil {
		err = os.Rename(f.Name(), name)
	}
	if err == nil {
		err = syncDir(dir)
	}
	if err != nil {
		return "", messages.Errorf(messages.Invalid, op, name, "%v", err)
	}
	return name, nil
}

// fileNameOf returns the file name for a backup. A network's names sort chronologically.
func fileNameOf(h archive.Header) string {
	plain := strings.Map(func(r rune) rune {
		if r == '/' || r <= ' ' {
			return '-'
		}
		return r
	}, h.Name)
	return plain + "-" + h.Time().UTC().Format("20060102-150405.000") + backupSuffix
}

func syncDir(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
