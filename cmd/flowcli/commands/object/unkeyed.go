package object

import (
	"context"
	"errors"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// maxUnkeyed limits the calls that noteUnkeyed counts.
const maxUnkeyed = 50_000

var errCounted = errors.New("the calls without a key have been counted")

// noteUnkeyed says how many calls were queued before a socket had mailbox keys. It ignores errors, because
// the update has succeeded.
func noteUnkeyed(ctx context.Context, c *cli.CLI, net *client.Client, socket string) {
	var backlog unkeyed
	request := &messages.ListCallsRequest{Socket: socket, States: []string{"queued"}, Ascend: true, Rows: messages.MaxPageRows}
	if _ = calls.ForEachPage(ctx, calls.ForDisplay(c, net), request, backlog.add); backlog.count == 0 {
		return
	}
	count := view.Counted(backlog.count, "call")
	if backlog.count >= maxUnkeyed {
		count = "at least " + count
	}
	c.Notef("this does not apply to the %s that %s had already queued without a key, and those run first; to cancel the calls of one tenant, run:\n"+
		"  flowcli call cancel -s %s --state queued --argument NAME=TENANT", count, socket, view.ShellWord(socket))
}

// unkeyed counts the calls without a key at the start of a list of queued calls.
type unkeyed struct{ count int64 }

func (u *unkeyed) add(page []*messages.CallInfo) error {
	for _, call := range page {
		switch {
		case call.Held != "" && call.Held != messages.Hold_HOLD_LIMIT.Word(): // a delayed call gets its key when it is due
		case call.MailboxKey != "" || u.count == maxUnkeyed:
			return errCounted
		default:
			u.count++
		}
	}
	return nil
}
