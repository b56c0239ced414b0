package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/internal/project"
	runner "github.com/elasticcode/flow/internal/worker/python"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/setting"
	sdk "github.com/elasticcode/flow/sdk/python"
)

const dryRunOp = "spawn --dry-run"

// dryRunApp prints the sockets and warnings of the code that the flags or the table select. It contacts no node.
func (c *cli) dryRunApp(cmd *cobra.Command, fields []field) error {
	flags := cmd.Flags()
	s := &spawning{c: c, processor: &messages.Object{Kind: messages.Kind_KIND_PROCESSOR}}
	if _, err := fill(cmd, fields, s.processor); err != nil {
		return err
	}
	p := specOf(s.processor)
	if err := appSource(flags, p); err != nil {
		return err
	}
	root, err := c.selectWorkingCode(cmd.Context(), typedDirectory(flags), p)
	if err != nil {
		return err
	}
	if err := s.celeryOptions(flags, nil); err != nil {
		return err
	}
	if prefix := flagText(flags, "prefix"); prefix != "" {
		p.AppPrefix = strings.TrimSuffix(prefix, ".") + "."
	}
	fromFile, err := readEnvFile(flagText(flags, "env-file"))
	if err != nil {
		return err
	}
	for variable, value := range fromFile {
		p.Env = slices.Insert(p.Env, 0, variable+"="+value) // the last value of a variable wins
	}
	manifest, err := c.importApp(cmd.Context(), root, p)
	if err != nil {
		return err
	}
	for _, socket := range manifest.Sockets {
		s.sockets = append(s.sockets, p.AppPrefix+socket.Name)
	}
	slices.Sort(s.sockets)
	if c.structured() {
		return c.write(document.Object{{Name: "sockets", Value: s.sockets}, {Name: "warnings", Value: append([]string{}, manifest.Warnings...)}})
	}
	for _, warning := range manifest.Warnings {
		c.notef("warning: %s", warning)
	}
	return s.print()
}

// selectWorkingCode applies the table in a local repository's working files to a processor, as a node
// would. It returns the directory in which to import the code. typed is the directory that was passed to -g.
func (c *cli) selectWorkingCode(ctx context.Context, typed string, p *messages.Processor) (string, error) {
	dir := firstOf(localRepository(p.Gitrepo), p.Gitrepo, ".")
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return "", messages.Errorf(messages.Invalid, dryRunOp, withoutUser(p.Gitrepo), "--dry-run works only with a repository in a local directory").WithHint("clone the repository, and pass its path with -g")
	}
	table, root, err := workingTable(ctx, firstOf(typed, dir))
	if err != nil {
		return "", err
	}
	isPython := path.Base(table.GetFile()) == project.Pyproject
	if isPython {
		dir, p.Env = filepath.Join(root, path.Dir(table.File)), append(p.Env, "FLOW_PROJECT=1")
	}
	if isPython && table.Edition > 1 {
		p.Env = append(p.Env, fmt.Sprint("FLOW_EDITION=", table.Edition))
	}
	if p.Module == "" {
		p.App, p.Module = table.GetApp(), table.GetModule()
	}
	switch {
	case p.App == messages.AppNodeJS:
		return "", messages.Errorf(messages.Invalid, dryRunOp, p.Module, "--dry-run works only with Python").WithHint("to try the code on a local node, run: flowcli dev")
	case p.Module == "" && p.Gitrepo == "":
		return "", messages.Errorf(messages.Invalid, dryRunOp, "", "no code was selected").WithHint("pass --module, --app, --django or --celery, or add [tool.elasticcode] to pyproject.toml")
	case p.Module == "":
		p.Module, err = c.moduleIn(ctx, p)
	}
	if p.Modulepath != "" && isPython { // it is relative to the repository's root
		p.Modulepath = filepath.Join(root, p.Modulepath)
	}
	return dir, err
}

// importApp imports a module or an app from its working files with the worker's own loader, and returns its manifest.
func (c *cli) importApp(ctx context.Context, repository string, p *messages.Processor) (*messages.Manifest, error) {
	python, err := exec.LookPath(firstOf(p.Python, "python3"))
	if err == nil {
		python, err = filepath.Abs(python)
	}
	if err != nil {
		return nil, messages.Errorf(messages.NotFound, dryRunOp, "", "%v", err).WithHint("choose an interpreter with --python")
	}
	dir, err := os.MkdirTemp("", "flow-dry-run-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	request, err := json.Marshal(map[string]any{"app": p.App, "module": p.Module, "file": p.Modulepath, "app_prefix": p.AppPrefix, "app_options": append(p.AppOptions, "dry_run=true")})
	if err := errors.Join(err, os.CopyFS(dir, runner.Modules), os.CopyFS(filepath.Join(dir, "packages"), sdk.Package)); err != nil {
		return nil, err
	}
	output := filepath.Join(dir, "manifest.json")
	const program = "import sys; sys.path.insert(0, sys.argv.pop(1)); from flow_runner.dry_run import main; main(*sys.argv[1:])"
	command := exec.CommandContext(ctx, python, "-B", "-c", program, dir, string(request), output)
	command.Dir, command.Env, command.Stdout, command.Stderr = repository, append(os.Environ(), p.Env...), c.err, c.err
	if err := command.Run(); err != nil {
		return nil, messages.Errorf(messages.Invalid, dryRunOp, p.Module, "cannot load the code with %s: %v", python, err).
			WithHint("if a package is missing, activate the project's virtual environment, or choose its interpreter with --python")
	}
	text, err := os.ReadFile(output)
	if err != nil {
		return nil, err
	}
	manifest := new(messages.Manifest)
	if err := protojson.Unmarshal(text, manifest); err != nil {
		return nil, messages.Errorf(messages.Invalid, dryRunOp, p.Module, "a task has an invalid setting: %v", err)
	}
	if err := setting.Resolve(manifest); err != nil {
		return nil, err
	}
	if len(manifest.Sockets) == 0 && p.App == "" {
		return nil, messages.Errorf(messages.NotFound, dryRunOp, p.Module, "the module has no public function")
	}
	if len(manifest.Sockets) == 0 {
		return nil, messages.Errorf(messages.NotFound, dryRunOp, p.Module, "the app has no tasks").WithHint("mark its functions with @task")
	}
	return manifest, nil
}
