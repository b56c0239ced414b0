package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/internal/archive/restore"
)

const restoreHelp = `flow-node restore creates a node's data directory from a backup (see "flowcli backup").

  flow-node restore FILE --data DIR      restore a backup file; use - to read stdin
  flow-node restore BACKUPS --data DIR   restore the latest backup in a directory, including
                                         the log that "flowcli backup --follow" wrote
  flow-node restore BACKUPS --data DIR --at '2026-12-20 03:00'
                                         restore to a point in time
  flow-node restore s3://BUCKET/PREFIX --identity KEYFILE --data DIR
                                         restore a continuous backup; --at works here too
  flow-node restore s3://BUCKET/PREFIX --identity KEYFILE --data DIR --follow
                                         run a standby, which keeps applying the backup
  flow-node restore s3://BUCKET/PREFIX --identity KEYFILE --data DIR --promote
                                         take over, after stopping the standby if there is one
  flow-node --data DIR                   start the restored network, paused
  flowcli network resume                 resume it

The result is a new single-node network. Other nodes join it with empty data directories.
It starts paused because the original network may still be running the same work. Calls
that were running when the backup was taken run again. Tokens that were revoked after
the backup are valid again.

The credentials for S3 come from the AWS_* environment variables.

Flags:
`

// restoreData implements "node restore".
func restoreData(args []string, env func(string) (string, bool)) int {
	var o restore.Options
	f := pflag.NewFlagSet("node restore", pflag.ContinueOnError)
	f.SortFlags = false
	f.StringVar(&o.Dir, "data", "", "data `directory` to create; it must be empty or not exist")
	f.StringVar(&o.Name, "name", "", "`name` of the node (default: the name of the node that created the backup)")
	at := f.String("at", "", "`time` to restore to, in UTC unless it has an offset, such as 2026-12-20 03:00 or 2026-12-20T03:00:05+01:00 (default: the latest available)")
	f.BoolVar(&o.AllowLostBlobs, "allow-lost-blobs", false, "restore even if files are missing from the backup's blobs folder, and list the affected calls")
	var remote bucketFlags
	remote.define(f)
	if code, done := parseCommand("restore", restoreHelp, f, args, env, 1); done {
		return code
	}
	var err error
	if *at != "" {
		if o.At, err = parseTime(*at); err != nil {
			fmt.Fprintf(os.Stderr, "node restore: --at: %v\n", err)
			return 2
		}
	}
	if err := remote.check(f.Arg(0), o); err != nil {
		fmt.Fprintf(os.Stderr, "node restore: %v\n", err)
		return 2
	}
	if err := restoreFrom(f.Arg(0), remote, o); err != nil {
		fmt.Fprintf(os.Stderr, "node restore: %s: %v\n", f.Arg(0), err)
		return 1
	}
	return 0
}

func restoreFrom(name string, remote bucketFlags, o restore.Options) (err error) {
	before := ownerOf(o.Dir)
	var r restore.Restored
	if inBucket(name) {
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		defer stop()
		if remote.follow {
			return remote.runStandby(ctx, name, o, os.Stdout)
		}
		r, err = remote.restore(ctx, name, o)
	} else {
		r, err = restoreFile(name, o)
	}
	if err == nil {
		err = before.chown(o.Dir)
	}
	if err != nil {
		return err
	}
	for _, warning := range r.Warnings {
		fmt.Fprintln(os.Stderr, "warning:", warning)
	}
	printRestored(os.Stdout, r, o)
	return nil
}

// parseCommand parses the flags of a command that requires --data and the given number of
// arguments. If done is true, the caller exits with code.
func parseCommand(name, help string, f *pflag.FlagSet, args []string, env func(string) (string, bool), words int) (code int, done bool) {
	f.Usage = func() { fmt.Fprint(os.Stdout, help+f.FlagUsages()) }
	f.SetOutput(io.Discard)
	wrapValues(f)
	err := fromEnvironment(f, env)
	if err == nil {
		if err = f.Parse(args); errors.Is(err, pflag.ErrHelp) {
			return 0, true
		} else if err != nil {
			err = plain(f, err)
		}
	}
	switch {
	case err != nil:
	case f.NArg() > words:
		err = fmt.Errorf("unexpected argument %q", f.Arg(words))
	case f.NArg() < words:
		err = errors.New("a backup file or directory is required")
	case f.Lookup("data").Value.String() == "":
		err = errors.New("--data is required")
	default:
		return 0, false
	}
	fmt.Fprintf(os.Stderr, "node %s: %v\nrun `%s %[1]s --help` for usage\n", name, err, program())
	return 2, true
}

// parseTime parses a time in one of several common formats.
func parseTime(text string) (time.Time, error) {
	for _, layout := range []string{time.RFC3339, "2006-01-02 15:04:05", "2006-01-02 15:04", "2006-01-02T15:04:05", "2006-01-02T15:04"} {
		if at, err := time.Parse(layout, text); err == nil {
			return at, nil
		}
	}
	return time.Time{}, fmt.Errorf("invalid time %q; use a form like 2026-12-20 03:00 (UTC) or 2026-12-20T03:00:05+01:00", text)
}

func restoreFile(name string, o restore.Options) (restore.Restored, error) {
	if name != "-" {
		return restore.File(name, o)
	}
	if !o.At.IsZero() {
		return restore.Restored{}, errors.New("--at cannot be used with a backup from stdin; pass the path of the backup directory or file instead")
	}
	return restore.Restore(os.Stdin, o)
}

func printRestored(to io.Writer, r restore.Restored, o restore.Options) {
	fmt.Fprintf(to, "%s holds network %s: %s; the last change was at %s\n", o.Dir, cmp.Or(r.Header.Name, r.Header.Network), callsText(r.Calls), r.As.UTC().Format(time.RFC3339))
	printLostBlobs(to, r.LostBlobs)
	if o.At.After(r.Known) {
		fmt.Fprintf(to, "the backup ends at %s; any changes between then and %s are missing\n", r.Known.UTC().Format(time.RFC3339), o.At.UTC().Format(time.RFC3339))
	}
	fmt.Fprintln(to, "tokens, users and permissions are as they were then; repeat any later revocation (see `flowcli ls tokens`)")
	fmt.Fprintf(to, "start it with `%s --data %s` and the node's usual flags; the network is paused until you run `flowcli network resume`\n", program(), o.Dir)
}

// callsText formats call counts.
func callsText(c restore.Calls) string {
	calls, are := "calls", "are"
	if c.Total == 1 {
		calls = "call"
	}
	waiting := c.Queued + c.Running
	if waiting == 1 {
		are = "is"
	}
	return fmt.Sprintf("%d %s, of which %d %s pending", c.Total, calls, waiting, are)
}
