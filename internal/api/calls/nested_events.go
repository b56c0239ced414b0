package calls

import (
	"context"
	"errors"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// InnerEvent is an event that a call waits for through a nested workflow, returned by the call or by
// one of its steps.
type InnerEvent struct {
	*messages.Awaited        // its path is prefixed with the paths of the enclosing steps
	Workflow          string // ID of the workflow that has the event
	OwnPath           string // path within that workflow
}

// Is reports whether the event has the given name and is at or below path. An empty path matches all.
func (e InnerEvent) Is(event, path string) bool {
	return e.Event == event && (path == "" || strings.HasPrefix(e.Path+".", path+"."))
}

// MostNamed limits the events listed in an error.
const MostNamed = 10

// Several returns the error for a request that matches more than one event. named lists the events
// that the caller may see.
func Several(op, subject string, meant []InnerEvent, named string) error {
	return messages.Errorf(messages.Conflict, op, subject, "%d steps are waiting for event %s, at these paths: %s", len(meant), meant[0].Event, named).
		WithHint("choose one with --path (API field: path)")
}

// InnerEvents returns the events of the workflows nested in a call. A non-nil sight limits these workflows.
// It fails while a partition has no quorum, because an answer could otherwise go to the wrong workflow.
func (s *Service) InnerEvents(ctx context.Context, call *messages.CallInfo, sight *messages.Sight) ([]InnerEvent, error) {
	return s.innerEvents(ctx, call, sight, true)
}

func (s *Service) innerEvents(ctx context.Context, call *messages.CallInfo, sight *messages.Sight, needsQuorums bool) (events []InnerEvent, err error) {
	if call.Finished != 0 || !call.IsWorkflow && call.Workflow == "" {
		return nil, nil
	}
	query := &messages.ListCallsRequest{Socket: messages.WorkflowSocket, Tracking: call.Tracking, Awaiting: true, Ascend: true, Sight: sight}
	pages, err := s.mergeAll(ctx, query, needsQuorums)
	if err != nil {
		return nil, err
	}
	var waiting []*messages.Call
	for more := true; more; more = pages.more() {
		page, err := pages.take(ctx, messages.MaxPageRows, false)
		if err != nil {
			return nil, err
		}
		waiting = append(waiting, page...)
	}
	known := map[string]*messages.CallInfo{}
	for _, found := range waiting {
		w := Info(found)
		way, within, err := s.pathTo(ctx, call.Id, w, known)
		if err != nil {
			return nil, err
		}
		if !within {
			continue
		}
		for _, e := range w.Awaits {
			seen := proto.CloneOf(e)
			seen.Path = strings.Trim(way+"."+e.Path, ".")
			events = append(events, InnerEvent{seen, w.Id, e.Path})
		}
	}
	return events, nil
}

// pathTo returns the path through which a call waits for another call, if any. known caches the calls
// read so far.
func (s *Service) pathTo(ctx context.Context, outer string, c *messages.CallInfo, known map[string]*messages.CallInfo) (path string, within bool, err error) {
	for c.IsWithin() {
		if c.Workflow != "" {
			path = strings.Trim(c.Path+"."+path, ".")
		}
		if c.Flowparent == outer {
			return path, true, nil
		}
		if known[c.Flowparent] == nil {
			id, _ := messages.ParseCallID(c.Flowparent)
			known[c.Flowparent], err = s.Latest(ctx, &messages.CallQuery{Id: id.Bytes()}, nil)
			if errors.Is(err, messages.NotFound) || errors.Is(err, messages.Gone) { // it completed in the meantime
				return "", false, nil
			} else if err != nil {
				return "", false, err
			}
		}
		c = known[c.Flowparent]
	}
	return "", false, nil
}

// withInner adds the events of nested workflows to those that a call waits for.
func (s *Service) withInner(ctx context.Context, call *messages.CallInfo) error {
	sight, err := s.guard.Sight(ctx)
	if err != nil {
		return err
	}
	inner, err := s.innerEvents(ctx, call, sight, false)
	for _, e := range inner {
		call.Awaits = append(call.Awaits, e.Awaited)
	}
	return err
}
