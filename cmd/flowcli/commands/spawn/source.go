package spawn

import (
	"context"
	"errors"
	"slices"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
)

// settleSource makes a repeated spawn inspect the same revision that will run. It prints a note if that is
// not the latest commit.
func (s *spawning) settleSource(ctx context.Context) error {
	there, err := s.net.Get(ctx, messages.Kind_KIND_PROCESSOR, s.processor.Name)
	if errors.Is(err, messages.NotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	has, wants := there.Object.GetProcessor(), s.processor.GetProcessor()
	s.retargets = s.sameTarget(has) && has.GetModule() != wants.Module
	s.replaces = s.sameTarget(has) && worktree.HasSavesOf(has.GetGitrepo(), wants.Gitrepo) || s.Replace && s.areSavesOf(has)
	if !s.replaces && s.sameTarget(has) && slices.Contains(s.paths, "processor.gitrepo") && worktree.DirectoryOf(wants.Gitrepo) != "" && worktree.IsAbandoned(ctx, there.Object) {
		s.c.Notef("processor %s ran the files in %s, which no longer exists; it keeps its calls and state", s.processor.Name, worktree.DirectoryOf(has.GetGitrepo()))
		s.replaces = true
	}
	if !s.replaces {
		if err := s.settleSubfolder(ctx, has); err != nil {
			return err
		}
	}
	if err := s.sameCode(there.Object); err != nil {
		return err
	}
	if worktree.IsStore(wants.Gitrepo) && !slices.Contains(s.paths, "processor.gitrepo") {
		s.step("processor %s runs the files that flowcli dev last loaded; to deploy the committed code, run: flowcli spawn -g . -m %s", s.processor.Name, wants.Module)
	}
	for _, text := range has.GetOverrides() {
		if !text.Mixin {
			s.c.Notef("function %s still runs its code override; to use the repository's version, run: flowcli task code %s.%[1]s --remove", text.Function, s.processor.Name)
		}
	}
	// A commit takes precedence over a tag, and a tag over a branch. Setting one therefore clears those
	// that would override it.
	named := false
	for _, r := range []struct {
		flag, has string
		wants     *string
	}{{"branch", has.GetBranch(), &wants.Branch}, {"gittag", has.GetGittag(), &wants.Gittag}, {"commit", has.GetCommit(), &wants.Commit}} {
		switch path := "processor." + r.flag; {
		case slices.Contains(s.paths, path):
			named = named || *r.wants != ""
		case named && r.has != "":
			*r.wants, s.paths = "", append(s.paths, path)
		default:
			if *r.wants = r.has; r.has != "" && r.flag != "branch" {
				s.step("warning: processor %s is pinned with --%s %s, so the commits of its branch are not deployed; to follow its branch again, run: flowcli spawn -n %[1]s --%[2]s ''", s.processor.Name, r.flag, r.has)
			}
		}
	}
	return nil
}

// areSavesOf reports whether dev is spawning the working files of the repository that the processor runs,
// so that `spawn -g .` can switch back. A repository that is gone may have moved to dev's directory. The
// working files have none of its branches, tags or commits.
func (s *spawning) areSavesOf(has *messages.Processor) bool {
	wants := s.processor.GetProcessor()
	moved := s.WorkingFiles && worktree.IsGone(has.GetGitrepo())
	return s.sameTarget(has) && (moved || worktree.HasSavesOf(wants.Gitrepo, has.GetGitrepo())) && has.GetBranch()+has.GetGittag()+has.GetCommit() == ""
}
