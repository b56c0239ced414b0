package tasks

import (
	"context"

	"github.com/elasticcode/flow/messages"
)

// savedSince warns that a workflow runs again with another tree than is saved under its name; "": it does not, or nobody
// may know.
func (w *Workflows) savedSince(ctx context.Context, old *messages.Call) string {
	to, err := w.sockets.Find(ctx, "rerun", old.Name)
	if err != nil || to.Saved() == "" || to.Saved() == string(old.Arguments.Positional[0]) {
		return ""
	}
	return "a rerun keeps its tree, and another one is saved as " + old.Name + " now: flowcli run " + old.Name + " starts that, from its beginning"
}
