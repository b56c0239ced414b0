package objects

import (
	"cmp"
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// known returns an existing processor with another commit or branch. Its repository address can
// contain a hidden password, so the request names the processor instead of sending it.
func (o *Service) known(ctx context.Context, name string, at *messages.Processor) (p *messages.Processor, err error) {
	err = o.reads.Latest(ctx, nil, func(view kv.View, _ uint64) error {
		object, ok := model.Get(view, messages.Kind_KIND_PROCESSOR, name)
		if !ok {
			return backend.NotFound(view, "inspect", messages.Kind_KIND_PROCESSOR, name)
		}
		p = proto.CloneOf(object.GetProcessor())
		return nil
	})
	if err != nil {
		return nil, err
	}
	p.Commit, p.Gittag, p.Overrides, p.Edition = messages.RepositoryCommit(at.GetCommit()), "", nil, cmp.Or(at.GetEdition(), p.Edition)
	if at.GetBranch() != "" && at.Branch != p.Branch {
		p.Branch, p.Upload = at.Branch, ""
	}
	return p, nil
}
