package spawn

import (
	"context"
	"errors"
	"slices"

	"github.com/elasticcode/flow/cmd/flowcli/upload"
	"github.com/elasticcode/flow/messages"
)

// upload sends the commit to deploy, if the network cannot read its local repository.
func (s *spawning) upload(ctx context.Context) (upload.Outcome, error) {
	there, err := s.net.Get(ctx, messages.Kind_KIND_PROCESSOR, s.processor.Name)
	if err != nil && !errors.Is(err, messages.NotFound) {
		return upload.Outcome{}, err
	}
	has, wants := there.GetObject().GetProcessor(), s.processor.GetProcessor()
	outcome, err := upload.Ensure(ctx, s.c, s.net, upload.Request{Name: s.processor.Name, Wants: wants, Has: has,
		Implied: !slices.Contains(s.paths, "processor.gitrepo"), IsSave: s.WorkingFiles, Needed: s.BeforeUpload})
	s.sendIf(upload.MustSend(has, wants), upload.Field)
	return outcome, err
}
