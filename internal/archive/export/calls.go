package export

import (
	"context"
	"errors"
	"slices"
	"sort"

	"github.com/elasticcode/flow/internal/node/query/callinfo"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// call writes a call with its whole values, logs, items and journal.
func (w *writer) call(ctx context.Context, id messages.CallID) error {
	group := id.Partition()
	response, err := w.from.Query(ctx, group, &messages.QueryRequest{Query: &messages.QueryRequest_Call{Call: &messages.CallQuery{Id: id.Bytes(), Arguments: true}}})
	if err != nil {
		return err
	}
	c := response.Call
	if shard.IsCopy(c) || w.omitsRelayed && shard.IsRelayed(c) { // another shard has the same answer or call
		return nil
	}
	if err := w.convert(ctx, group, append(c.Arguments.Places(), &c.Result, &c.Output, &c.Artifacts)...); err != nil {
		return err
	}
	exported := &messages.ExportedCall{Call: callinfo.Info(c)}
	if c.Attempt > 0 {
		if response, err = w.from.Query(ctx, group, &messages.QueryRequest{Query: &messages.QueryRequest_Logs{Logs: &messages.LogsQuery{Id: id.Bytes()}}}); err != nil {
			return err
		}
		exported.Logs = response.Logs
	}
	w.summary.Calls++
	if err = w.add(exported); err == nil && c.Items > 0 {
		err = w.items(ctx, id, c.Items)
	}
	if err == nil && c.Kind.Durable() {
		err = w.journal(ctx, id)
	}
	return err
}

func (w *writer) items(ctx context.Context, id messages.CallID, count uint64) error {
	read := func(offset uint64) (*messages.ItemsResponse, error) {
		response, err := w.from.Query(ctx, id.Partition(), &messages.QueryRequest{Query: &messages.QueryRequest_Items{Items: &messages.ItemsRequest{Id: id.String(), Offset: offset}}})
		return response.GetItems(), err
	}
	page, err := read(0)
	if errors.Is(err, messages.Gone) { // the oldest items were dropped
		page, err = read(uint64(sort.Search(int(count), func(i int) bool {
			_, err := read(uint64(i))
			return !errors.Is(err, messages.Gone)
		})))
	}
	for ; err == nil && len(page.Items) > 0; page, err = read(page.NextOffset) {
		for i, text := range page.Items {
			item, err := fromURLs([]byte(text))
			if err == nil {
				err = w.convert(ctx, id.Partition(), &item)
			}
			if err != nil {
				return err
			}
			page.Items[i] = string(item)
		}
		if err := w.add(&messages.ExportedCall{Items: page.Items}); err != nil {
			return err
		}
	}
	if errors.Is(err, messages.Gone) { // the items belonged to a call whose result was reused
		return nil
	}
	return err
}

// journal writes each turn separately, because its inputs can be large, and then the journal's status.
func (w *writer) journal(ctx context.Context, id messages.CallID) error {
	for from := uint32(1); ; {
		q := &messages.GetJournalRequest{Id: id.String(), FromTurn: from}
		response, err := w.from.Query(ctx, id.Partition(), &messages.QueryRequest{Query: &messages.QueryRequest_Journal{Journal: q}})
		if errors.Is(err, messages.Gone) || errors.Is(err, messages.NotFound) { // it is being dropped, or the ID is that of a gate's message
			return nil
		} else if err != nil {
			return err
		}
		j := response.Journal
		for i, turn := range j.Turns {
			if err := w.convertInputs(ctx, id, turn.Inputs); err != nil {
				return err
			}
			for _, r := range turn.Requests {
				r.Arguments, r.Workflow = nil, nil // the child calls have them
			}
			if err := w.add(&messages.ExportedCall{Journal: &messages.Journal{Turns: []*messages.Turn{turn}}}); err != nil {
				return err
			}
			j.Turns[i] = nil
		}
		if from, j.Turns = j.NextTurn, nil; from == 0 {
			if err := w.convertInputs(ctx, id, slices.Concat(j.Pending, j.Unread)); err != nil {
				return err
			}
			return w.add(&messages.ExportedCall{Journal: j})
		}
	}
}

func (w *writer) convertInputs(ctx context.Context, id messages.CallID, inputs []*messages.TurnInput) error {
	for _, input := range inputs {
		if err := w.convert(ctx, id.Partition(), &input.Value); err != nil {
			return err
		}
	}
	return nil
}
