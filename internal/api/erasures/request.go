package erasures

import (
	"context"
	"strings"
	"unicode"

	"github.com/elasticcode/flow/internal/node/query/selection"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// maxReason limits the bytes of a reason.
const maxReason = 200

func invalid(format string, args ...any) *messages.Error {
	return messages.Errorf(messages.Invalid, op, "", format, args...)
}

func check(m *messages.EraseRequest) *messages.Error {
	switch {
	case len(m.Ids)+len(m.Actors) == 0 && m.Tag == "" && m.Class == "":
		return invalid("a call ID, a tag, an actor or a class is required")
	case strings.TrimSpace(m.Reason) == "":
		return invalid("a reason is required")
	case len(m.Reason) > maxReason || strings.ContainsFunc(m.Reason, unicode.IsControl):
		return invalid("the reason must be one line of at most %d bytes", maxReason)
	}
	return nil
}

// parse validates a request, and returns its plan, which has no calls yet.
func (s *Service) parse(ctx context.Context, m *messages.EraseRequest) (*plan, error) {
	if refusal := check(m); refusal != nil {
		return nil, refusal
	}
	p := &plan{source: live{s}}
	err := s.model(ctx, func(view kv.View) (err error) {
		p.Selection, err = selection.Parse(view, op, m)
		return err
	})
	if err != nil {
		return nil, err
	}
	if err := p.CheckRoutes(ctx, p.source); err != nil {
		return nil, err
	}
	return p, p.AddLiveClassActors(ctx, p.source)
}
