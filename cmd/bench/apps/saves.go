package apps

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	savesMeasured = 3
	savesLimit    = 20 * time.Minute // for one project and build
)

// A savedProject is a project that a developer edits under flowcli dev. Its commands run in sh.
type savedProject struct {
	name, source string
	file, line   string // each save appends the line, with a new number, to the file
	call         string // the arguments of flowcli run
	develop      string // installs the project, and runs dev
	copied       string // the same for a release that cannot run it in place; empty if develop works
}

const installNestJS = `npm install --silent --no-audit "./$(basename "$(flowcli sdk typescript)")"`

var savedProjects = []savedProject{
	{name: "NestJS", source: "examples/nestjs", file: "src/prices.service.ts", line: "void %d;", call: "orders.quote quantity=1",
		develop: installNestJS + ` && { npx tsc --watch >/dev/null & flowcli dev; }`,
		copied: installNestJS + ` && echo 'module.exports = require("./dist/jobs/orders.js")' >jobs.js &&
			npm pkg set scripts.postinstall=tsc elasticcode.app=jobs.js && flowcli dev`},
	{name: "uv workspace", source: "cmd/bench/testdata/workspace", file: "common/src/common/__init__.py", line: "FEE = %d", call: "shop.fee",
		develop: `cd api && uv sync -q && flowcli dev`, copied: `uv lock -q && flowcli dev --app shop`},
	{name: "Go", source: "cmd/bench/testdata/go", file: "main.go", line: "func init() { println(%d) }", call: "go.same 1",
		develop: `flowcli sdk go && flowcli dev`},
	{name: "no environment", source: statefulCode, file: "stateful.py", line: "SAVE = %d", call: "stateful.same 1",
		develop: `printf '[tool.elasticcode]\nmodule = "stateful"\n' >pyproject.toml && flowcli dev`},
}

// Saves compares the CPU time of a save under flowcli dev with that of another build, and with the
// start of one worker. It counts the node, flowcli, the compiler and everything that they start.
func Saves(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	for i, p := range savedProjects {
		if !o.Requests("saves: " + p.name) {
			continue
		}
		save, start, err := p.measure(ctx, o, filepath.Join(dir, fmt.Sprint("saves-", i)))
		if err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
		r.AddResource(1, p.name+": CPU of a save", 1000*save, "ms")
		r.AddRatio(p.name+": save / worker start", save, start)
		if !o.Base.Given {
			continue
		}
		base := o
		if base.Bin = o.Base.Bin; p.copied != "" {
			p.develop = p.copied
		}
		before, _, err := p.measure(ctx, base, filepath.Join(dir, fmt.Sprint("saves-base-", i)))
		if err != nil {
			return fmt.Errorf("%s with the baseline: %w", p.name, err)
		}
		r.AddRatio(p.name+": save / baseline", save, before)
	}
	return nil
}

// measure returns the median CPU seconds of a save, and of the start of a worker. Both include one call.
func (p savedProject) measure(ctx context.Context, o harness.Options, dir string) (save, start float64, err error) {
	ctx, cancel := context.WithTimeout(ctx, savesLimit)
	defer cancel()
	w, err := harness.StartPrepared(ctx, o, dir, 1, func(n *chaos.Node) {
		n.Env = append(n.Env, "PYTHONDONTWRITEBYTECODE=") // otherwise each worker compiles the packages that uv has installed
	})
	if err != nil {
		return 0, 0, err
	}
	defer w.Close()
	dev, project := projectShell(ctx, w, "exec 2>&1; git init -q; "+p.develop), filepath.Join(w.Dir, "project")
	output, err := dev.StdoutPipe()
	if err := errors.Join(err, os.CopyFS(project, os.DirFS(p.source))); err != nil {
		return 0, 0, err
	}
	if err := dev.Start(); err != nil {
		return 0, 0, err
	}
	defer func() { cancel(); _ = dev.Wait() }()
	lines := bufio.NewScanner(output)
	if err := awaitLine(lines, "Watching"); err != nil {
		return 0, 0, err
	}
	median := func(change func() error) (float64, error) {
		var used []float64
		for range savesMeasured {
			before := harness.TreeCPU(w.Nodes[0].PID(), dev.Process.Pid)
			if err := errors.Join(change(), projectShell(ctx, w, "flowcli run "+p.call).Run()); err != nil {
				return 0, err
			}
			used = append(used, (harness.TreeCPU(w.Nodes[0].PID(), dev.Process.Pid) - before).Seconds())
		}
		slices.Sort(used)
		return used[len(used)/2], nil
	}
	if save, err = median(func() error { return errors.Join(p.edit(project), awaitLine(lines, "reloaded")) }); err != nil {
		return 0, 0, err
	}
	start, err = median(func() error { return killWorker(ctx, w) })
	return save, start, err
}

func (p savedProject) edit(project string) error {
	file, err := os.OpenFile(filepath.Join(project, p.file), os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(file, p.line+"\n", time.Now().UnixMicro()) // no cache has this code
	return errors.Join(err, file.Close())
}

func projectShell(ctx context.Context, w *harness.Network, script string) *exec.Cmd {
	command := exec.CommandContext(ctx, "sh", "-c", `flowcli() { XDG_CACHE_HOME=$CACHE "$BIN/flowcli" "$@"; }; `+script)
	command.Env = append(os.Environ(), "FLOW_API="+w.Addresses()[0], "CACHE="+w.Dir, "BIN="+w.Bin, "VIRTUAL_ENV=", "CONDA_PREFIX=")
	command.Dir, command.SysProcAttr = filepath.Join(w.Dir, "project"), &syscall.SysProcAttr{Setpgid: true}
	command.Cancel = func() error { return syscall.Kill(-command.Process.Pid, syscall.SIGKILL) }
	return command
}

func awaitLine(lines *bufio.Scanner, prefix string) error {
	var seen []string
	for lines.Scan() && !strings.HasPrefix(lines.Text(), "Error") {
		if seen = append(seen, lines.Text()); strings.HasPrefix(lines.Text(), prefix) {
			return nil
		}
	}
	return fmt.Errorf("dev did not print %q:\n%s\n%s", prefix, strings.Join(seen, "\n"), lines.Text())
}

// killWorker kills one worker of the project.
func killWorker(ctx context.Context, w *harness.Network) error {
	return chaos.Until(ctx, "a worker", func() bool {
		for processor, err := range w.Clients[0].All(ctx, messages.Kind_KIND_PROCESSOR, "") {
			if err != nil || !strings.Contains(processor.GetProcessor().GetGitrepo(), "/elasticflow/dev/") {
				continue
			}
			for o, err := range w.Clients[0].All(ctx, messages.Kind_KIND_WORKER, "processor="+processor.Name) {
				if pid := int(o.GetWorker().GetProcess()); err == nil && pid > 0 && syscall.Kill(pid, syscall.SIGKILL) == nil {
					return true
				}
			}
		}
		return false
	})
}
