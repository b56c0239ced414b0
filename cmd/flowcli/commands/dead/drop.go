package dead

import (
	"cmp"
	"context"
	"slices"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

// droppingDead is one run of "dead drop".
type droppingDead struct {
	c       *cli.CLI
	net     *client.Client
	named   int // letters that were named; 0: a filter chooses them
	dropped int
	missing int   // of those that were named
	first   error // why the first of them could not be dropped
}

func (d *droppingDead) drop(ctx context.Context, ids []string) error {
	dropped, err := d.net.DropDead(ctx, ids)
	d.dropped += len(dropped)
	if err != nil || d.named == 0 {
		return err // what a filter found may have gone meanwhile
	}
	for _, id := range ids {
		if slices.Contains(dropped, id) {
			continue
		}
		why := messages.Errorf(messages.NotFound, "drop", "dead letter "+id, "not found: the call was already retried or dropped, or did not fail").
			WithHint("to list dead letters, run: flowcli ls dead")
		d.missing++
		d.first = cmp.Or(d.first, error(why))
		if d.named > 1 {
			d.c.Notef("%v", why)
		}
	}
	return nil
}

func (d *droppingDead) told() error {
	if d.named == 0 && d.dropped == 0 {
		d.c.Notef(noLetters)
	} else {
		d.c.Notef("%d dropped", d.dropped)
	}
	if d.c.Structured() {
		if err := d.c.WriteDocument(document.Object{{Name: "dropped", Value: d.dropped}}); err != nil {
			return err
		}
	}
	if d.missing == 0 || d.named == 1 {
		return d.first
	}
	return failedLetters("drop", d.missing, d.named, d.first)
}
