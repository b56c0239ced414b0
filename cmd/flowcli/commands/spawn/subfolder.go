package spawn

import (
	"context"
	"path"
	"path/filepath"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
)

// settleSubfolder lets a processor switch between a repository's commits and the files that dev runs from
// one of its subfolders. The committed project must be in that subfolder.
func (s *spawning) settleSubfolder(ctx context.Context, has *messages.Processor) error {
	wants := s.processor.GetProcessor()
	saved, committed := has, wants
	if s.WorkingFiles {
		saved, committed = wants, has
	}
	root := localRepository(committed.GetGitrepo())
	usesPaths := has.GetApp() == wants.App && (wants.App == messages.AppGo || wants.App == messages.AppNodeJS) // they start at different roots
	if !worktree.IsStore(saved.GetGitrepo()) || root == "" || worktree.IsStore(committed.GetGitrepo()) ||
		!usesPaths && !s.sameTarget(has) || has.GetBranch()+has.GetGittag()+has.GetCommit() != "" {
		return nil
	}
	found, err := s.net.Inspect(ctx, committed)
	file := found.GetProject().GetFile()
	switch {
	case s.WorkingFiles: // dev reports the conflict, and not an error in other code
	case messages.CodeOf(err) == messages.ErrorCode_UNREADABLE_PATH: // the commit has not been uploaded yet
		file = s.table.GetFile()
	case err != nil:
		return err
	}
	if usesPaths {
		file, _, _ = strings.Cut(committed.Module, ",")
	}
	for at := path.Clean("/" + file); at != "/"; at = path.Dir(at) {
		if worktree.HasSavesOf(saved.GetGitrepo(), worktree.FileURL(filepath.Join(root, at))) {
			s.inSubfolder, s.replaces, s.retargets = true, !s.WorkingFiles || s.Replace, has.GetModule() != wants.Module
			s.sendIf(has.GetModulepath() != wants.Modulepath, "processor.modulepath")
			break
		}
	}
	return nil
}
