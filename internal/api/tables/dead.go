package tables

import (
	"context"
	"errors"

	"github.com/elasticcode/flow/messages"
)

type letter = *messages.DeadInfo

func (r *reading) dead() *Table {
	return &Table{Name: "dead", About: "a dead letter: a call that failed or expired, or a message that never became a call", Columns: []Column{
		column("id", "text", "ID of the call", func(l letter) any { return l.Call.Id }),
		column("socket", "text", "target socket", func(l letter) any { return l.Call.Socket }, Equal),
		column("died", "time", "when it became a dead letter", func(l letter) any { return moment(l.Died) }, AtLeast),
		column("error", "text", "error type: ValueError, timeout, expired, …", func(l letter) any { return l.Call.GetError().GetType() }, Equal),
		column("message", "text", "error message", func(l letter) any { return l.Call.GetError().GetMessage() }),
		column("edited", "boolean", "whether the arguments were edited after the failure", func(l letter) any { return l.Edited }),
		column("is_message", "boolean", "whether it is a message that never became a call", func(l letter) any { return l.Message }),
		column("state", "text", "state of the call: failed or expired", func(l letter) any { return l.Call.State }),
		column("owner", "text", "user who sent the call", func(l letter) any { return l.Call.Owner }),
		column("received", "time", "when the call was accepted", func(l letter) any { return moment(l.Call.Received) }),
		column("attempts", "integer", "number of times the call was assigned to a worker", func(l letter) any { return l.Call.Attempts }),
		column("tracking", "text", "ID of the run", func(l letter) any { return l.Call.Tracking }),
		column("node", "text", "node that ran the last attempt", func(l letter) any { return l.Call.Node }),
	}, open: r.openDead, rowID: func(row any) (int64, error) { return hashID(row.(letter).Call.Id), nil }}
}

func (r *reading) openDead(ctx context.Context, q *Query) (Rows, error) {
	request := &messages.ListDeadRequest{Rows: messages.MaxDead}
	request.Socket, _ = q.text("socket")
	request.Type, _ = q.text("error")
	for _, c := range q.Conditions {
		if c.Column != "died" {
			continue
		}
		at, err := timeBound(c)
		if err != nil {
			return nil, err
		}
		request.Since = max(request.Since, at)
	}
	var page []letter
	first := true
	return func() (any, error) {
		for len(page) == 0 {
			if !first && request.PageToken == "" {
				return nil, nil
			}
			answer, err := r.letterPage(ctx, request)
			if errors.Is(err, messages.NotFound) {
				return nil, nil // nothing is stored for such a socket
			}
			if err != nil {
				return nil, err
			}
			if err := r.count(len(answer.Msg.Letters), "dead letters"); err != nil {
				return nil, err
			}
			page, first, request.PageToken = answer.Msg.Letters, false, answer.Msg.NextPageToken
		}
		next := page[0]
		page = page[1:]
		return next, nil
	}, nil
}
