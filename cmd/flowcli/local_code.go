package main

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/internal/source"
	"github.com/elasticcode/flow/internal/storedrepo"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

const pythonUsage = `interpreter that runs the code on this machine (default "python3", or "node" for Node.js code)`

// requirementFiles are the pathspecs of the files that select a project's packages.
var requirementFiles = []string{
	"*requirements*.txt", "*pyproject.toml", "*setup.py", "*setup.cfg", "*uv.lock", "*poetry.lock",
	"*package.json", "*package-lock.json", "*pnpm-lock.yaml", "*yarn.lock",
}

// codeTree is a directory with a project's source files.
type codeTree struct {
	dir   string   // absolute
	files []string // relative to dir, with forward slashes
}

// workingTree returns the working files of the repository that contains a directory, or else the
// files of that directory.
func workingTree(ctx context.Context, dir string) (codeTree, error) {
	root, err := git(ctx, dir, "rev-parse", "--show-toplevel")
	if err != nil {
		return treeIn(dir)
	}
	listing, err := git(ctx, root, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	files := strings.FieldsFunc(listing, func(r rune) bool { return r == 0 })
	files = slices.DeleteFunc(files, func(file string) bool {
		return strings.HasSuffix(file, "/") || strings.Contains(file, "/site-packages/")
	})
	slices.Sort(files)
	return codeTree{filepath.FromSlash(root), slices.Compact(files)}, err
}

// treeIn lists the files of a directory, without installed packages.
func treeIn(dir string) (t codeTree, err error) {
	if t.dir, err = filepath.Abs(dir); err != nil {
		return t, err
	}
	err = fs.WalkDir(os.DirFS(t.dir), ".", func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || entry.IsDir() && slices.Contains([]string{".git", "node_modules", "site-packages", "__pycache__"}, entry.Name()):
			return fs.SkipDir
		case !entry.IsDir():
			t.files = append(t.files, file)
		}
		return nil
	})
	return t, err
}

// find locates code in the tree. The user's own variables take precedence over the processor's.
func (t codeTree) find(ctx context.Context, p *messages.RecordedProcessor, code *messages.Code, python string) (*source.LocalCode, error) {
	env := slices.DeleteFunc(slices.Clone(p.Env), func(text string) bool {
		name, _, _ := strings.Cut(text, "=")
		_, isSet := os.LookupEnv(name)
		return isSet || strings.HasPrefix(name, "FLOW_")
	})
	found, err := source.Local(ctx, t.dir, t.files, &messages.Processor{
		Module: code.Module, Modulepath: code.Modulepath, App: code.App, AppOptions: code.AppOptions, Overrides: code.Overrides,
		AppPrefix: p.AppPrefix, Env: env, Python: python,
	})
	if err == nil && found.Language == messages.Shell {
		return nil, messages.Errorf(messages.Invalid, "run the code of", "processor "+p.Name, "only Python and Node.js code can run on this machine")
	}
	return found, err
}

// findWorking is find for the working files. They replace the processor's overrides.
func (t codeTree) findWorking(ctx context.Context, p *messages.RecordedProcessor, python string) (*source.LocalCode, error) {
	code := &messages.Code{Module: p.Code.Module, Modulepath: p.Code.Modulepath, App: p.Code.App, AppOptions: p.Code.AppOptions}
	found, err := t.find(ctx, p, code, python)
	if missing := (*messages.Error)(nil); errors.As(err, &missing) && (missing.Op == "find module" || missing.Op == "find app") {
		return nil, messages.Errorf(messages.Invalid, missing.Op, missing.Subject, "%s", missing.Reason).WithHint("run this command in the repository of processor %s", p.Name)
	}
	return found, err
}

// hasCommit reports whether the tree's repository contains a commit.
func (t codeTree) hasCommit(ctx context.Context, commit string) bool {
	_, err := git(ctx, t.dir, "cat-file", "-e", "--end-of-options", commit+"^{commit}")
	return err == nil
}

// export writes a commit of the tree's repository to a directory, which must not exist. It changes
// nothing in the repository. The copy uses the working tree's Node.js packages.
func (t codeTree) export(ctx context.Context, commit, dir string) (codeTree, error) {
	index := dir + ".index"
	defer os.Remove(index)
	for _, args := range [][]string{{"read-tree", "--no-sparse-checkout", "--end-of-options", commit}, {"checkout-index", "--all", "--prefix=" + dir + "/"}} {
		command := exec.CommandContext(ctx, "git", args...)
		command.Dir, command.Env = t.dir, append(os.Environ(), "GIT_INDEX_FILE="+index)
		if output, err := command.CombinedOutput(); err != nil {
			return codeTree{}, messages.Errorf(messages.Invalid, "export commit", short(commit), "%s", firstOf(firstLine(string(output)), err.Error()))
		}
	}
	exported, err := treeIn(dir)
	for _, file := range exported.files {
		packages := filepath.Join(filepath.Dir(filepath.FromSlash(file)), "node_modules")
		if _, missing := os.Stat(filepath.Join(t.dir, packages)); path.Base(file) == "package.json" && missing == nil {
			_ = os.Symlink(filepath.Join(t.dir, packages), filepath.Join(dir, packages)) // the commit may have its own
		}
	}
	return exported, err
}

// changedRequirements returns the files that select packages and differ between a commit and the tree.
func (t codeTree) changedRequirements(ctx context.Context, commit string) []string {
	changed, _ := git(ctx, t.dir, append([]string{"diff", "--name-only", "--end-of-options", commit, "--"}, requirementFiles...)...) // it only causes a warning
	return strings.FieldsFunc(changed, func(r rune) bool { return r == '\n' })
}

// exportStored writes a commit of a stored repository to a directory.
func exportStored(ctx context.Context, net *client.Client, name, commit, dir string) (codeTree, error) {
	commits, err := storedrepo.History(ctx, repositoryReader(net), name, "")
	if err != nil {
		return codeTree{}, err
	}
	at := slices.IndexFunc(commits, func(c *messages.StoredCommit) bool { return c.Hash == commit })
	if at < 0 {
		return codeTree{}, messages.Errorf(messages.NotFound, "export commit", short(commit), "the repository %s%s does not have this commit", messages.StoredPrefix, name)
	}
	if err := writeRepository(ctx, dir, commits[:at+1]); err != nil {
		return codeTree{}, err
	}
	return treeIn(dir)
}

// recordedProcessor returns how a processor loads its code, and warns of the secrets that are missing here.
func (c *cli) recordedProcessor(ctx context.Context, net *client.Client, name string) (*messages.RecordedProcessor, error) {
	p, err := client.Ask(ctx, net, messagesconnect.RecordingsClient.GetProcessor, &messages.GetRecordedProcessorRequest{Processor: name})
	if err != nil {
		return nil, err
	}
	if _, builtin := messages.BuiltinOf(p.Code.GetGitrepo()); builtin || p.Code.GetModule()+p.Code.GetModulepath() == "" {
		return nil, messages.Errorf(messages.Invalid, "run the code of", "processor "+p.Name, "the processor has no code from a repository")
	}
	if missing := slices.DeleteFunc(slices.Clone(p.Secrets), func(name string) bool { return c.getenv(name) != "" }); len(missing) > 0 {
		c.notef("warning: secrets are never fetched; if the code needs them, set these variables: %s", listed(missing))
	}
	return p, nil
}

// loadError explains worker.ErrLoad, and returns other errors unchanged.
func loadError(op string, code *source.LocalCode, err error) error {
	if !errors.Is(err, worker.ErrLoad) {
		return err
	}
	hint := "if a package is missing, activate the project's virtual environment, or choose its interpreter with --python"
	if code.Language == messages.NodeJS {
		hint = "if a package is missing, install the project's packages, and build it if necessary"
	}
	return messages.Errorf(messages.Invalid, op, code.Module, "cannot load the code with %s", code.Interpreter).WithHint("%s", hint)
}
