package doctor

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
)

// BundledCommands lists the commands whose output goes into a support bundle. None of them prints call arguments
// or secrets.
var BundledCommands = []string{
	"doctor", "network", "network -o json", "ls nodes -o json", "ls slots", "ls processors -o json", "ls sockets -o json", "ls queues", "ls gates",
	"ls schedules", "ls sources", "ls sinks", "ls dead --summary -o json", "ls audit",
}

// writeBundle writes a support bundle to a new file, with one entry for each command.
func writeBundle(ctx context.Context, c *cli.CLI, run Runner, path string) (err error) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("cannot write a bundle: %w", err)
	}
	defer func() {
		if err = errors.Join(err, file.Close()); err != nil {
			os.Remove(path)
		}
	}()
	packed := gzip.NewWriter(file)
	archive, now := tar.NewWriter(packed), time.Now()
	for _, command := range BundledCommands {
		if err := ctx.Err(); err != nil {
			return err
		}
		text := capture(ctx, c, run, strings.Fields(command))
		name := "flow-" + now.UTC().Format("20060102-150405") + "/" + strings.NewReplacer(" -o json", ".json", " --", "-", " ", "-").Replace(command)
		if !strings.HasSuffix(name, ".json") {
			name += ".txt"
		}
		if err := archive.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(text)), ModTime: now}); err != nil {
			return fmt.Errorf("cannot write a bundle: %w", err)
		}
		if _, err := archive.Write(text); err != nil {
			return fmt.Errorf("cannot write a bundle: %w", err)
		}
	}
	if err := errors.Join(archive.Close(), packed.Close()); err != nil {
		return fmt.Errorf("cannot write a bundle: %w", err)
	}
	_, err = fmt.Fprintln(c.Out, path)
	return err
}

// capture runs a command against the same network, and returns its output and errors.
func capture(ctx context.Context, c *cli.CLI, run Runner, command []string) []byte {
	out, notes := runCaptured(ctx, c, run, command)
	if slices.Contains(command, "json") && len(out) > 0 {
		return redactJSON(out)
	}
	return append(out, notes...)
}

// bundledSettings are the text settings of processors and sockets that a bundle includes. The others can
// contain data or credentials: schedule data, code, saved workflows, requirements and commands.
var bundledSettings = strings.Fields(`
	gitrepo branch commit gittag resolved_commit module app app_prefix app_queue modulepath python container_image container_version
	hostname needs scheduler strategy prefer endpoint privileges secrets secret_files build_secrets no_retry ratelimit
	processor queue task function binding correlate overflow schedule_type cron timezone missed overlap`)

// redactJSON returns a command's JSON output without strings that come from user data.
func redactJSON(text []byte) []byte {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		return []byte(err.Error())
	}
	text, _ = json.MarshalIndent(redact(v, "", false), "", "  ") // v was decoded from JSON
	return append(text, '\n')
}

// redact replaces strings in v, the value of key. inSettings is true within a processor or a socket.
func redact(v any, key string, inSettings bool) any {
	switch v := v.(type) {
	case map[string]any:
		for name, member := range v {
			v[name] = redact(member, name, inSettings || key == "processor" || key == "socket")
		}
	case []any:
		for i, element := range v {
			v[i] = redact(element, key, inSettings)
		}
	case string:
		// The reason of a dead letter is an exception's message, which often quotes arguments.
		if v != "" && (key == "reason" || inSettings && !slices.Contains(bundledSettings, key)) {
			return "(removed)"
		}
	}
	return v
}

// runCaptured runs another flowcli command against the same network, and returns what it prints.
func runCaptured(ctx context.Context, c *cli.CLI, run Runner, args []string) (stdout, stderr []byte) {
	var out, notes bytes.Buffer
	w := c.System
	w.In, w.Out, w.Err, w.Columns = strings.NewReader(""), &out, &notes, func() int { return 0 }
	for name, value := range map[string]string{"--api": c.API, "--user": c.User} {
		if value != "" {
			args = append([]string{name, value}, args...)
		}
	}
	run(ctx, args, w)
	return out.Bytes(), notes.Bytes()
}

// A Runner executes a flowcli command line, and returns its exit code.
type Runner func(ctx context.Context, args []string, w cli.System) int
