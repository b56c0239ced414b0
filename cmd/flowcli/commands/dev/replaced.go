package dev

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/internal/code/saves"
	"github.com/elasticcode/flow/messages"
)

// If the commit of a save cannot run, a node uses the last good working files instead.

// noteReplaced reports the saves that nodes have replaced since its last call.
func (d *development) noteReplaced() {
	for _, commit := range saves.Replaced(d.store) {
		if slices.Contains(d.replaced, commit) {
			continue
		}
		save := saves.Open(d.store, commit)
		if save != nil && !save.Has(saves.Announced) && save.Has(saves.Served) {
			d.c.Notef("Any calls of save %s now use your last good working files, because a copy of that save cannot run: %s",
				view.ShortHash(commit), d.localPaths(saves.WhyReplaced(d.store, commit)))
			_ = save.Set(saves.Announced) // otherwise the next dev repeats the note
		}
		d.replaced = append(d.replaced, commit)
	}
}

// retryStalled resumes the stalled calls of replaced saves, because the latest files may match their journals.
func (d *development) retryStalled(ctx context.Context) {
	replaced := saves.Replaced(d.store)
	if len(replaced) == 0 {
		return
	}
	network, err := d.c.Connect()
	if err != nil {
		d.c.PrintError(err)
		return
	}
	var stalled []*messages.CallInfo
	err = calls.ForEachPage(ctx, network.ListLatestCalls, &messages.ListCallsRequest{Durable: true, Stalled: true, Rows: calls.ScanPageRows}, func(page []*messages.CallInfo) error {
		stalled = append(stalled, page...)
		return nil
	})
	if err != nil && ctx.Err() == nil {
		d.c.PrintError(err)
	}
	for _, call := range stalled {
		journal, err := network.Journal(ctx, &messages.GetJournalRequest{Id: call.Id})
		if err == nil && call.Stalled != "" && slices.Contains(replaced, messages.RepositoryCommit(journal.Commit)) {
			d.c.Notef("Retrying call %s of %s, which has stalled: %s", call.Id, call.Socket, call.Stalled)
			_, err = network.ResumeWorkflow(ctx, call.Id)
		}
		if err != nil && ctx.Err() == nil {
			d.c.PrintError(err)
		}
	}
}
