package spawn

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/internal/code/module"
	"github.com/elasticcode/flow/internal/code/project"
	"github.com/elasticcode/flow/internal/state/commitlevel"
	"github.com/elasticcode/flow/messages"
)

// defaultRepository sets -g to the working directory, if no flag names a repository or a processor
// and the directory belongs to a project with a [tool.elasticcode] table, or --app names a Go package.
func defaultRepository(ctx context.Context, flags *pflag.FlagSet) error {
	if flags.Changed("gitrepo") || flags.Changed("name") {
		return nil
	}
	if table, _, err := workingTable(ctx, "."); err != nil || table == nil && !worktree.NamesGoPackage(command.FlagText(flags, "app")) {
		return err
	}
	if err := flags.Set("gitrepo", "."); err != nil { // its text names a flag that the user did not type
		return messages.Errorf(messages.Invalid, "spawn", "", "the project is not in a git repository").
			WithHint("create one with `git init && git add . && git commit -m initial`, or run uncommitted code with: flowcli dev")
	}
	return nil
}

// workingTable returns the table that applies to a directory, from uncommitted files. It also returns
// the root of the directory's repository, or the directory itself if it is not in one.
func workingTable(ctx context.Context, dir string) (table *messages.Project, root string, err error) {
	folder := ""
	if root, err = worktree.Git(ctx, dir, "rev-parse", "--show-toplevel"); err != nil {
		root = dir
	} else if folder, err = worktree.Git(ctx, dir, "rev-parse", "--show-prefix"); err != nil {
		return nil, "", err
	}
	table, err = project.At(worktree.Reader(root), folder)
	return table, root, err
}

// typedDirectory returns the directory that was passed to -g, or "" if the flag has a URL.
func typedDirectory(flags *pflag.FlagSet) string {
	return flags.Lookup("gitrepo").Value.(*flagvalue.Repository).Directory
}

// localRepository returns the directory of a repository on this machine, or "".
func localRepository(address string) string {
	if !strings.HasPrefix(address, "file://") {
		return ""
	}
	return worktree.PathOf(address)
}

// selectCode reads the table of the commit to deploy. If no flag selects code, it sets the code that the
// table selects, or else the repository's only module. typed is the directory that was passed to -g.
func (s *spawning) selectCode(ctx context.Context, typed string, named bool) (err error) {
	p := s.processor.GetProcessor()
	dir := localRepository(p.Gitrepo)
	if dir != "" {
		if s.table, err = committedTable(ctx, dir, typed, p); err != nil {
			return err
		}
	}
	if p.Gitrepo == "" || p.Module != "" {
		return nil
	}
	if named { // an existing processor keeps its code
		if _, err := s.net.Get(ctx, messages.Kind_KIND_PROCESSOR, s.processor.Name); !errors.Is(err, messages.NotFound) {
			return err
		}
	}
	if dir == "" && p.Modulepath == "" {
		found, err := s.net.Inspect(ctx, p)
		var refusal *messages.Error
		if err != nil && (!errors.As(err, &refusal) || refusal.Op != module.OpFind || refusal.Subject != "") { // that error: no table selects code
			return err
		}
		s.table = found.GetProject()
	}
	if s.table.GetModule() != "" {
		p.App, p.Module, s.selected = s.table.App, s.table.Module, true
		return nil
	}
	if typed != "" {
		if table, _, _ := workingTable(ctx, typed); table.GetModule() != "" { // an invalid file is not deployed either
			return messages.Errorf(messages.Invalid, "spawn", project.Name(table.File), "the table is not in the commit to deploy").
				WithHint("commit %s, or run uncommitted code with: flowcli dev", table.File)
		}
	}
	if !named {
		p.Module, err = moduleIn(ctx, s.c, p)
	}
	return err
}

// committedTable returns the table in the commit that a processor names, in the local repository dir.
func committedTable(ctx context.Context, dir, typed string, p *messages.Processor) (table *messages.Project, err error) {
	folder := ""
	if typed != "" {
		if folder, err = worktree.Git(ctx, typed, "rev-parse", "--show-prefix"); err != nil {
			return nil, err
		}
	}
	return project.At(func(file string) ([]byte, error) {
		text, err := worktree.Git(ctx, dir, "cat-file", "blob", "--end-of-options", cmp.Or(p.Commit, p.Gittag, p.Branch, "HEAD")+":"+file)
		if err != nil {
			return nil, fs.ErrNotExist // the node reports a missing repository or reference
		}
		return []byte(text), nil
	}, folder)
}

// sameTarget reports whether a processor runs the module or app to deploy. A table can change which
// modules belong to its app, and dev follows a Go app that has moved.
func (s *spawning) sameTarget(has *messages.Processor) bool {
	wants := s.processor.GetProcessor()
	moved := s.WorkingFiles && has.GetApp() == messages.AppGo && wants.App == messages.AppGo
	return has.GetModule() == wants.Module || moved || s.selected && has.GetApp() != "" && wants.App != ""
}

// inspect reads the code to deploy, checks that its table takes effect, and reports a change of edition.
func (s *spawning) inspect(ctx context.Context) (*messages.InspectResponse, error) {
	uploaded, err := s.upload(ctx)
	if err != nil {
		return nil, err
	}
	p := s.withDeployedCode(ctx)
	found, err := s.net.Inspect(ctx, p)
	s.concurrency = s.addedConcurrency(ctx, cmp.Or(found.GetProject(), s.table))
	if err != nil {
		return nil, uploaded.Explain(err)
	}
	if s.table != nil && (s.table.File != found.GetProject().GetFile() || s.table.Module != found.GetProject().GetModule()) {
		if err := s.checkIgnoredTable(); err != nil {
			return nil, err
		}
	}
	if found.Edition == commitlevel.DefaultEdition && p.Edition == 0 && s.table.GetEdition() == 0 {
		return found, nil // the network refuses a change that nobody has asked for
	}
	return found, s.noteEdition(ctx, max(commitlevel.Edition(found.Project, found.Edition), 1))
}

// withDeployedCode returns the processor to deploy, with the fields of the existing one that decide its edition.
func (s *spawning) withDeployedCode(ctx context.Context) *messages.Processor {
	p := proto.CloneOf(s.processor.GetProcessor())
	there, _ := s.net.Get(ctx, messages.Kind_KIND_PROCESSOR, s.processor.Name) // a new processor has none
	if has := there.GetObject().GetProcessor(); has != nil {
		p.ResolvedCommit, p.CommitEdition, p.Serving = has.ResolvedCommit, has.CommitEdition, has.Serving
		if !slices.Contains(s.paths, "processor.edition") {
			p.Edition = has.Edition
		}
	}
	return p
}

// checkIgnoredTable returns an error if the node should have applied s.table, and did not.
func (s *spawning) checkIgnoredTable() error {
	if !s.selected {
		return nil
	}
	refusal := messages.Errorf(messages.Invalid, "spawn", project.Name(s.table.File), "the table does not apply to %s, which it selects", s.table.Module)
	if p := s.processor.GetProcessor(); cmp.Or(p.Commit, p.Gittag, p.Branch) != "" {
		return refusal.WithHint("the processor follows %s, which may have another table; to keep the processor's choice of code, run: flowcli spawn -n %s", cmp.Or(p.Commit, p.Gittag, p.Branch), s.processor.Name)
	}
	return refusal.WithHint("Python code uses the nearest table in a %s, and Node.js code the nearest in a %s; if the code is not in the folder %s, choose its file with --module-path",
		project.Pyproject, project.PackageJSON, path.Dir(s.table.File))
}

// noteEdition prints a note if the processor runs code of another edition.
func (s *spawning) noteEdition(ctx context.Context, edition uint32) error {
	before := edition
	_, err := cli.ForEachObject(ctx, s.net, &messages.ListRequest{Kind: messages.Kind_KIND_TASK, Filter: "processor=" + s.processor.Name}, cli.MaxListed, func(o *messages.Object) {
		if !o.GetTask().GetRetired() {
			before = max(o.GetTask().GetEdition(), 1)
		}
	})
	if errors.Is(err, messages.NotFound) {
		return nil
	}
	if before != edition {
		s.c.Notef("processor %s: changing from edition %d to edition %d; %s", s.processor.Name, before, edition, editionEffect(before, edition))
	}
	return err
}

func editionEffect(before, after uint32) string {
	switch {
	case after == 1:
		return "values are no longer converted to their declared types"
	case before == 1:
		return "values now arrive as their declared types, or are refused"
	case after == 2:
		return "the results of steps now arrive as plain JSON, and constraints are no longer checked"
	}
	return "the results of steps now keep their types, and values or declarations that would change silently are refused"
}
