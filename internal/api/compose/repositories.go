package compose

import (
	"context"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// revision is a repository and the branch, tag or commit that a processor names in it.
type revision struct{ repository, branch, tag, commit, upload string }

func revisionOf(p *messages.Processor) revision {
	return revision{p.GetGitrepo(), p.GetBranch(), p.GetGittag(), p.GetCommit(), p.GetUpload()}
}

// read inspects each distinct module once, and resolves each revision once. Processors that name
// the same branch therefore get the same commit, even if someone pushes meanwhile.
func (s *Service) read(ctx context.Context, lacking []*messages.Processor, found map[string]*code) error {
	var first, rest []*messages.Processor
	leaders, seen := map[revision]*messages.Processor{}, map[string]bool{}
	for _, p := range lacking {
		switch key := keyOf(p); {
		case seen[key]:
		case p.BuiltinEcho:
			seen[key], first = true, append(first, p)
		case leaders[revisionOf(p)] == nil:
			seen[key], leaders[revisionOf(p)], first = true, p, append(first, p)
		default:
			seen[key], rest = true, append(rest, p)
		}
	}
	if err := s.inspect(ctx, first, found, func(p *messages.Processor) *messages.Processor { return p }); err != nil {
		return err
	}
	return s.inspect(ctx, rest, found, func(p *messages.Processor) *messages.Processor {
		pinned := proto.CloneOf(p)
		pinned.Commit = messages.RepositoryCommit(found[keyOf(leaders[revisionOf(p)])].Commit)
		return pinned
	})
}

// inspect reads the code of processors concurrently into found. request returns what to read for a processor.
func (s *Service) inspect(ctx context.Context, processors []*messages.Processor, found map[string]*code, request func(*messages.Processor) *messages.Processor) error {
	results := make([]*code, len(processors))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(maxReads)
	for i, p := range processors {
		g.Go(func() (err error) {
			results[i], err = s.network.Inspect(ctx, request(p))
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	for i, p := range processors {
		found[keyOf(p)] = results[i]
	}
	return nil
}

// sameCommits returns, for each processor whose revision an earlier one also reads, the name of the first.
func (p *plan) sameCommits() map[Reference]string {
	same, first := map[Reference]string{}, map[revision]string{}
	for _, c := range p.changes {
		r := revisionOf(p.reads[c.Reference])
		if name, ok := first[r]; ok {
			same[c.Reference] = name
		} else if r.repository != "" {
			first[r] = c.Name
		}
	}
	return same
}
