package tasks

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"unicode/utf8"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/calls"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// This file handles the answers that have a match.

const defaultAnswerRows = 100

// checkMatch validates a match that a request has set.
func (t *Service) checkMatch(op, subject, match string) error {
	switch {
	case match == "":
		return messages.Errorf(messages.Invalid, op, subject, "the match is empty")
	case len(match) > messages.MaxMatch:
		return messages.Errorf(messages.Invalid, op, subject, "the match is too long: %d bytes (limit %d)", len(match), messages.MaxMatch)
	case !utf8.ValidString(match):
		return messages.Errorf(messages.Invalid, op, subject, "the match is not valid UTF-8")
	}
	return nil
}

// checkCallMatch validates the match of an answer to one call.
func (t *Service) checkCallMatch(op, subject, match, path string, asks bool) error {
	if asks || path != "" {
		return messages.Errorf(messages.Invalid, op, subject, "a match cannot be used with an ask, or with the path of a workflow's part")
	}
	return t.checkMatch(op, subject, match)
}

// storeAnswer is AnswerSocket for a request with a match.
func (w *Workflows) storeAnswer(ctx context.Context, m *messages.AnswerSocketRequest, header http.Header) (*messages.AnswerSocketResponse, error) {
	const op = "answer"
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	subject := "socket " + m.Socket
	if err := w.checkMatch(op, subject, m.GetMatch()); err != nil {
		return nil, err
	}
	if m.All || len(m.Tags) > 0 {
		return nil, messages.Errorf(messages.Invalid, op, subject, "a match selects the calls, so it cannot be used with tags or all").
			WithHint("to tag the stored answer, use answer_tags")
	}
	to, tags, err := w.answeredSocket(bounded, op, m.Socket, m.AnswerTags)
	if err != nil {
		return nil, err
	}
	e := &messages.Enqueue{Tags: tags, Parent: rpc.Parent(header), Trace: rpc.Trace("", header)}
	if e.Owner, err = rpc.Owner(m.Owner, header); err != nil {
		return nil, err
	}
	if e.Tracking, err = rpc.Tracking(op, m.Tracking); err != nil {
		return nil, err
	}
	if e.RunTags, err = target.RunTags(op, subject, m.RunTags, nil); err != nil {
		return nil, err
	}
	one := &messages.AnswerRequest{Event: m.Event, Match: m.GetMatch(), Data: m.Data, Refuse: m.Refuse, Reason: m.Reason, AnswerId: m.AnswerId}
	if err := w.importAnswer(ctx, op, subject, one); err != nil {
		return nil, err
	}
	answer, err := w.answerCommand(bounded, op, subject, to.Partition, one, e.Owner, header)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	e.Content = answerContent(answer)
	reply, position, err := w.cluster.Propose(bounded, to.Partition, &messages.AnswerSocket{Socket: to.ID, Answer: answer, Call: e})
	if err := rpc.Refusal(reply, err); err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	stored := reply.GetEnqueued()
	if err := w.awaitShards(bounded, to.ID, to.Partition, stored.GetCopies()); err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	return &messages.AnswerSocketResponse{Position: position, Id: calls.IDText(stored.GetId()), Duplicate: stored.GetDuplicate()}, nil
}

// answerContent returns the hash by which a repeated idempotency key is compared.
func answerContent(a *messages.Answer) []byte {
	switch {
	case a.Refuse:
		return target.Fingerprint("refusal", messages.Only([]byte(a.Reason)))
	case len(a.Value) == 0:
		return target.Fingerprint("value", messages.Only([]byte("null")))
	}
	return target.Fingerprint("value", messages.Only(a.Value))
}

// allowStored returns an error unless a processor's functions may send an answer with a match to a socket.
func (t *Service) allowStored(ctx context.Context, guard RequestGuard, from Requester, r *messages.Request) error {
	o, err := t.socketObject(ctx, r.Target)
	if err != nil || o.GetSocket().GetProcessor() == from.Processor {
		return err
	}
	_, err = guard.AllowEvent(ctx, from.Processor, "", r.Event)
	return err
}

// socketObject returns a socket by name or ID, or nil if it does not exist.
func (t *Service) socketObject(ctx context.Context, name string) (found *messages.Object, err error) {
	err = t.reads.View(ctx, func(view kv.View, _ uint64) error {
		if o, ok := model.Get(view, messages.Kind_KIND_SOCKET, name); ok {
			found = o
		}
		return nil
	})
	return found, err
}

// ListAnswers lists a durable function's stored answers, and the calls that wait for a match.
func (w *Workflows) ListAnswers(ctx context.Context, request *connect.Request[messages.ListAnswersRequest]) (*connect.Response[messages.ListAnswersResponse], error) {
	const op = "list the answers to"
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	m, subject := request.Msg, "socket "+request.Msg.Socket
	if m.Match != "" {
		if err := w.checkMatch(op, subject, m.Match); err != nil {
			return nil, err
		}
	}
	if m.Rows < 0 || m.Rows > messages.MaxPageRows {
		return nil, messages.Errorf(messages.Invalid, op, subject, "rows must be between 1 and %d, but is %d", messages.MaxPageRows, m.Rows)
	}
	to, _, err := w.answeredSocket(bounded, op, m.Socket, nil)
	if err != nil {
		return nil, err
	}
	o, err := w.socketObject(bounded, to.ID)
	if err != nil || o == nil {
		return nil, cmp.Or(err, error(messages.Errorf(messages.NotFound, op, subject, "the socket does not exist")))
	}
	q := &messages.ListAnswersRequest{Socket: to.ID, Match: m.Match, Event: m.Event, Rows: cmp.Or(m.Rows, defaultAnswerRows)}
	shards, err := shardquery.Each(bounded, w.queryAfter(m.After), o.GetSocket(), &messages.QueryRequest{Query: &messages.QueryRequest_Answers{Answers: q}})
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	return connect.NewResponse(mergeAnswers(shards, int(q.Rows))), nil
}

// queryAfter returns a query function that sees all acknowledged writes, and those at some positions.
func (t *Service) queryAfter(positions []*messages.Position) shardquery.Query {
	return func(ctx context.Context, q *messages.QueryRequest) (_ *messages.QueryResponse, err error) {
		var after *messages.Position
		for _, p := range positions {
			if p.GetGroup() == q.Group && p.GetIndex() > after.GetIndex() {
				after = p
			}
		}
		if q.Index, err = t.reads.Index(ctx, messages.GroupID(q.Group), after); err != nil {
			return nil, err
		}
		return t.cluster.Query(ctx, q)
	}
}

// mergeAnswers combines the lists of a socket's shards, which start with its home. It lists each answer once,
// with the receivers of all its copies.
func mergeAnswers(shards []*messages.QueryResponse, rows int) *messages.ListAnswersResponse {
	list, byPosition := new(messages.ListAnswersResponse), map[uint64]*messages.StoredAnswer{}
	for _, r := range shards {
		list.More = list.More || r.GetAnswers().GetMore()
		for _, a := range r.GetAnswers().GetAnswers() {
			if first := byPosition[a.Position]; first != nil {
				first.Receivers += a.Receivers
				continue
			}
			byPosition[a.Position], list.Answers = a, append(list.Answers, a)
		}
		for _, c := range r.GetPage().GetCalls() {
			list.Waiting = append(list.Waiting, calls.Info(c))
		}
	}
	slices.SortFunc(list.Answers, func(a, b *messages.StoredAnswer) int { return cmp.Compare(b.Position, a.Position) })
	slices.SortStableFunc(list.Waiting, func(a, b *messages.CallInfo) int { return cmp.Compare(a.Received, b.Received) })
	list.More = list.More || len(list.Answers) > rows || len(list.Waiting) > rows
	list.Answers, list.Waiting = list.Answers[:min(len(list.Answers), rows)], list.Waiting[:min(len(list.Waiting), rows)]
	return list
}
