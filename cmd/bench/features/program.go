package features

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/internal/code/gosdk"
	"github.com/elasticcode/flow/sim/chaos"
)

// A program is the client of one SDK, from testdata/features. Each line of its input has a job's name and
// an optional argument. It responds with the number of correct outcomes. The job "load" reads the orders
// for the later ones.
type program struct {
	*exec.Cmd
	input  io.WriteCloser
	output *bufio.Reader
}

// sdk runs a job in the trial's program. FILE stands for the file of writeFile.
func sdk(line string) job {
	return func(t *trial) (n int, err error) {
		p := t.programs[t.language]
		defer context.AfterFunc(t.ctx, func() { _ = p.Process.Kill() })()
		if _, err = fmt.Fprintln(p.input, strings.Replace(line, "FILE", t.path("file"), 1)); err == nil {
			_, err = fmt.Fscanln(p.output, &n)
		}
		if err != nil {
			return 0, fmt.Errorf("run %q in %s: %w", line, t.language, err)
		}
		return n, nil
	}
}

// prepare measures the start of flowcli, and deploys the functions in Go, whose topics all clients use.
func (b *bench) prepare(ctx context.Context, r *report.Report) (err error) {
	t := &trial{bench: b, ctx: ctx, language: "go", dir: b.Dir}
	if b.token, err = t.flowcli("", "token"); err != nil {
		return err
	}
	b.token = strings.TrimSpace(b.token)
	var start cost
	for i := range 5 {
		if start, _, err = t.command("", "whoami"); err != nil {
			return err
		}
		if i == 0 || start.client < b.cliStart.client {
			b.cliStart = start
		}
	}
	r.AddResource(1, "features: the CPU time of flowcli's start, which is subtracted", 1000*b.cliStart.client.Seconds(), "ms")
	return t.startProgram()
}

// startProgram deploys the functions of the trial's language, and starts its client.
func (t *trial) startProgram() (err error) {
	if t.dir, err = os.MkdirTemp(t.Dir, t.language); err != nil {
		return err
	}
	project := t.path("project")
	if err := os.CopyFS(project, os.DirFS("cmd/bench/testdata/features/"+t.language)); err != nil {
		return err
	}
	if err := t.commit(); err != nil {
		return err
	}
	if _, err := t.spawn(t.language, "--endpoint", "/"+t.language); err != nil {
		return err
	}
	var command *exec.Cmd
	switch t.language {
	case "python":
		command = exec.Command("python3", "client.py")
	case "typescript":
		command, err = exec.Command("node", "client.js"), os.CopyFS(project+"/node_modules/elasticcode", os.DirFS("sdk/typescript/elasticcode"))
	default:
		command, err = exec.Command(project+"/program", "client"), t.tool("go", "build", "-C", project, "-trimpath", "-o", "program")
	}
	python, pathErr := filepath.Abs(t.options.SDK)
	command.Dir, command.Stderr, command.Env = project, os.Stderr, append(t.environment(), "PYTHONPATH="+python, "PYTHONDONTWRITEBYTECODE=1")
	input, inputErr := command.StdinPipe()
	output, outputErr := command.StdoutPipe()
	if err := errors.Join(err, pathErr, inputErr, outputErr); err != nil {
		return err
	}
	if err := command.Start(); err != nil {
		return err
	}
	t.programs[t.language] = &program{command, input, bufio.NewReader(output)}
	return nil
}

func (b *bench) stopPrograms() {
	for _, p := range b.programs {
		_, _ = p.Process.Kill(), p.Wait() // the error only reports the signal
	}
}

func (b *bench) environment() []string {
	return append(os.Environ(), "FLOW_API="+b.Addresses()[0], "FLOW_TOKEN="+b.token)
}

func (t *trial) tool(name string, args ...string) error {
	command := exec.CommandContext(t.ctx, name, args...)
	command.Dir = t.dir
	if out, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", command, err, out)
	}
	return nil
}

// commit creates the trial's repository from its folder "project".
func (t *trial) commit() (err error) {
	if t.language == "go" {
		if _, err := gosdk.Install(t.ctx, t.path("project")); err != nil {
			return err
		}
	}
	_, err = chaos.MakeRepository(t.ctx, t.path("project"), t.path("repository"))
	return err
}

func (t *trial) spawn(name string, flags ...string) (string, error) {
	app := map[string]string{"go": ".", "python": "functions", "typescript": "functions.js"}[t.language]
	return t.flowcli("", append([]string{"spawn", "-g", "file://" + t.path("repository"), "--app", app, "--name", name, "-w", fmt.Sprint(harness.Slots)}, flags...)...)
}

// writeFunctions commits a project with a task for each order.
func writeFunctions(t *trial) (int, error) {
	source := map[string]struct{ file, head, task, tail, manifest string }{
		"python":     {"functions.py", "from elasticcode import task\n", "@task(name='%s.f%d')\ndef f%[2]d(net: float, vat: float = 0.2) -> float: return net * vat\n", "", "pyproject.toml"},
		"typescript": {"functions.js", "import { task } from 'elasticcode';\n", "export const f%[2]d = task({ name: '%[1]s.f%[2]d', run: ({ net, vat }) => net * vat });\n", "", "package.json"},
		"go": {"main.go", "package main\nimport (\"context\"; \"github.com/elasticcode/flow/sdk/go/flow\")\nfunc main() { flow.Main(\n",
			"flow.HandleTask(\"%s.f%d\", func(_ context.Context, net float64) (float64, error) { return net * %[2]d, nil }),\n", ")}\n", "go.mod"},
	}[t.language]
	text := source.head
	for i := range t.orders {
		text += fmt.Sprintf(source.task, t.customer, i)
	}
	manifest, err := os.ReadFile(filepath.Join("cmd/bench/testdata/features", t.language, source.manifest))
	return len(t.orders), errors.Join(err, t.write("project/"+source.manifest, string(manifest)), t.write("project/"+source.file, text+source.tail), t.commit())
}

// writeFiles commits a project with a file for each order. No branch has that commit, so the node cannot fetch it.
func writeFiles(t *trial) (int, error) {
	t.language = "python"
	defer func() { t.language = "go" }()
	err := errors.Join(t.write("project/functions.py", "def f(): pass\n"), t.commit())
	for i := range t.orders {
		err = errors.Join(err, t.write(fmt.Sprintf("repository/data%d/%d", i/50, i), harness.UniquePayload(10_000)))
	}
	return len(t.orders), errors.Join(err, t.tool("sh", "-c", `cd repository && git add -A &&
		git -c user.name=example -c user.email=example@example.invalid commit-tree -m Data $(git write-tree) > ../commit`))
}

// writeFile writes a MiB for each order.
func writeFile(t *trial) (int, error) {
	var text strings.Builder
	for range t.orders {
		text.WriteString(harness.UniquePayload(1 << 20))
	}
	return len(t.orders), t.write("file", text.String())
}

func writeActors(t *trial) (int, error) {
	return len(t.orders), t.write("actors.jsonl", t.lines(func(o order) any { return map[string]any{"class": "go.Account", "actor_id": o.ID, "state": o} }))
}
