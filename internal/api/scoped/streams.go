package scoped

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/api/endpoints"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/live"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/messages"
)

const (
	lastEventHeader = "Last-Event-Id"
	finalEventID    = "end"

	progressInterval  = 500 * time.Millisecond
	heartbeatInterval = 15 * time.Second
)

// stream writes server-sent events.
type stream struct {
	w        http.ResponseWriter
	pending  strings.Builder
	begun    bool
	progress string // the last that was added
}

// add buffers an event, without its empty fields. data is JSON, whose line breaks are only whitespace.
func (s *stream) add(name, id, data string) {
	data = strings.ReplaceAll(strings.ReplaceAll(data, "\n", ""), "\r", "")
	for _, field := range [][2]string{{"event: ", name}, {"id: ", id}, {"data: ", data}} {
		if field[1] != "" {
			s.pending.WriteString(field[0] + field[1] + "\n")
		}
	}
	s.pending.WriteString("\n")
}

// addProgress buffers a call's progress, unless it is empty or unchanged.
func (s *stream) addProgress(text string) {
	if text != "" && text != s.progress {
		s.progress = text
		s.add("progress", "", text)
	}
}

// flush sends the buffered events, and reports whether the client is still connected.
func (s *stream) flush() bool {
	defer s.pending.Reset()
	s.w.Header().Set("X-Accel-Buffering", "no") // nginx would buffer the events
	s.begun = true
	return endpoints.SendEvents(s.w, s.pending.String())
}

// fail ends the stream. The last event ID stays, so that the client can resume with a new token.
func (s *stream) fail(r *refusal) {
	if r.temporary() {
		s.pending.WriteString("retry: 1000\n\n")
	} else {
		s.add("failed", "", toJSON(r))
	}
	s.flush()
}

// follow serves the events of the holder's actor or call.
func (s *Service) follow(events *stream, r *http.Request, holder *guard.Holder, quota *quota) (err error) {
	if !s.enter(r.Context(), quota, "") {
		return errConcurrency
	}
	defer quota.leave("")
	switch offset := cmp.Or(r.Header.Get(lastEventHeader), r.URL.Query().Get("offset")); {
	case offset == finalEventID: // this status stops EventSource from reconnecting
		events.w.WriteHeader(http.StatusNoContent)
	case holder.Call != "":
		err = s.followCall(r.Context(), events, holder.Credential(), holder.Call, offset)
	default:
		err = s.watchActor(r.Context(), events, holder, offset)
	}
	if errors.Is(err, messages.Invalid) {
		return errOffset
	}
	return err
}

// watchActor sends an actor's notifications. Its first event always has an ID to resume from.
func (s *Service) watchActor(ctx context.Context, events *stream, holder *guard.Holder, offset string) error {
	offset, ok := holder.VerifyOffset(offset)
	if !ok {
		return errHistory
	}
	m := &messages.WatchActorRequest{Class: holder.Processor + "." + holder.Class, ActorId: holder.Actor, Offset: offset, Timeout: 1}
	for {
		page, err := s.backend.Watch.call(ctx, m)
		if err != nil {
			return err
		}
		for _, n := range page.Notifications {
			events.add("", holder.SignOffset(n.Offset), n.Value)
		}
		if len(page.Notifications) == 0 {
			events.add("", holder.SignOffset(page.NextOffset), "")
		}
		if !events.flush() {
			return nil
		}
		m.Offset, m.Timeout = page.NextOffset, heartbeatInterval.Milliseconds()
	}
}

// followCall sends a call's items and progress, and then its outcome. An event's ID counts the items so far. The
// streams with the same credential share one poll of the progress.
func (s *Service) followCall(ctx context.Context, events *stream, credential, id, offset string) error {
	sent, err := strconv.ParseUint(cmp.Or(offset, "0"), 10, 63)
	if err != nil {
		return errOffset
	}
	first := s.readItems(ctx, id, sent, time.Millisecond)
	pages, changed := make(chan itemPage, 1), make(chan struct{}, 1)
	ctx, cancel := context.WithCancel(ctx)
	var reading sync.WaitGroup
	defer reading.Wait()
	defer cancel()
	progress := s.followProgress(ctx, credential, id, func() { wake.Up(changed) })
	defer progress.Close()
	for pages <- first; ; {
		select {
		case <-changed:
			events.addProgress(progress.Latest().Value)
		case page := <-pages:
			if page.err != nil {
				return page.err
			}
			for _, item := range page.Items {
				sent++
				events.add("item", strconv.FormatUint(sent, 10), item)
			}
			if page.Ended {
				return s.sendOutcome(ctx, events, id)
			} else if len(page.Items) == 0 { // a heartbeat
				events.add("", strconv.FormatUint(sent, 10), "")
			}
			reading.Go(func() { pages <- s.readItems(ctx, id, sent, heartbeatInterval) })
		}
		if events.pending.Len() > 0 && !events.flush() {
			return nil
		}
	}
}

type itemPage struct {
	*messages.ItemsResponse
	err error
}

// readItems waits until a call has items after an offset, or has ended.
func (s *Service) readItems(ctx context.Context, id string, offset uint64, wait time.Duration) itemPage {
	page, err := s.backend.Items.call(ctx, &messages.ItemsRequest{Id: id, Offset: offset, Timeout: wait.Milliseconds()})
	return itemPage{page, cmp.Or(err, ctx.Err())}
}

// followProgress follows the result of readProgress.
func (s *Service) followProgress(ctx context.Context, credential, id string, notify func()) *live.Subscription {
	return s.backend.Hub.Follow(ctx, "progress "+credential+id, func(ctx context.Context) (string, bool, time.Duration, error) {
		text, err := s.readProgress(ctx, id)
		return text, false, progressInterval, err
	}, notify)
}

// readProgress returns a call's last report, or "" if it has none.
func (s *Service) readProgress(ctx context.Context, id string) (string, error) {
	call, err := s.backend.GetCall.call(ctx, &messages.GetCallRequest{Id: id, Progress: true})
	return progressJSON(call.GetProgress()), err
}

// sendOutcome sends the last progress of a call that has ended, and its outcome.
func (s *Service) sendOutcome(ctx context.Context, events *stream, id string) error {
	progress, err := s.readProgress(ctx, id)
	if err != nil {
		return err
	}
	events.addProgress(progress)
	call, err := s.backend.Result.call(ctx, &messages.ResultRequest{Id: id})
	if err != nil {
		return err
	}
	if text, ok := outcome(call); ok {
		events.add("result", finalEventID, text)
	} else {
		events.add("failed", finalEventID, text)
	}
	events.flush()
	return nil
}

// progressJSON returns a report in the form that the SDKs use, or "" if there is none.
func progressJSON(p *messages.Progress) string {
	if p == nil {
		return ""
	}
	return toJSON(struct {
		Done    uint64          `json:"done"`
		Total   uint64          `json:"total"`
		Message string          `json:"message,omitempty"`
		Data    json.RawMessage `json:"data,omitempty"`
	}{p.Done, p.Total, p.Message, json.RawMessage(p.Data)})
}
