package objects

import (
	"context"
	"net/http"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// Composing implements compose.Network. It checks and applies batched changes in the same way as
// single ones.
type Composing struct{ *Service }

// Latest performs a linearizable read of the model.
func (c Composing) Latest(ctx context.Context, read func(view kv.View, applied uint64) error) error {
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	return rpc.Annotate(ctx, c.reads.Latest(bounded, nil, read), "read", "the model")
}

// Change proposes a command to the model and waits briefly for it to take effect.
func (c Composing) Change(ctx context.Context, command proto.Message) (*messages.ObjectResponse, error) {
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	response, err := c.change(bounded, command)
	return response, rpc.Annotate(ctx, err, "compose", "")
}

// Inspect reads a processor's code from its repository, if the caller may call Inspect directly.
func (c Composing) Inspect(ctx context.Context, p *messages.Processor) (*messages.InspectResponse, error) {
	if err := c.guard.Allow(ctx, messagesconnect.ObjectsInspectProcedure, &messages.InspectRequest{Processor: p}); err != nil {
		return nil, err
	}
	found, err := c.inspect(ctx, p)
	return found, rpc.Annotate(ctx, err, "read code of", "module "+p.Module)
}

// CheckOverrides refuses a new commit if an override would hide its change of a function.
func (c Composing) CheckOverrides(ctx context.Context, processor *messages.Object, fresh *messages.Processor, commit string) error {
	return c.checkOverrides(ctx, "compose", processor, fresh, commit, c.guard.LendsKeys(ctx, fresh.Gitrepo))
}

// CheckEdition refuses code that would change a processor's edition unasked.
func (Composing) CheckEdition(view kv.View, processor *messages.Object, chosen uint32, found *messages.InspectResponse) error {
	return checkEdition(view, "compose", processor, chosen, found)
}

// Allow returns an error if the caller may not make the changes.
func (c Composing) Allow(ctx context.Context, changes *messages.ApplyChanges) error {
	if err := c.guard.AllowChanges(ctx, changes); err != nil {
		return err
	}
	return c.guard.GivesTogether(ctx, changes)
}

// SeesAccounts reports whether the caller may read all users and roles.
func (c Composing) SeesAccounts(ctx context.Context) bool { return c.guard.SeesAccounts(ctx) }

// Readable returns a filter for the objects that the caller may read, or nil for all.
func (c Composing) Readable(ctx context.Context, view kv.View) func(*messages.Object) bool {
	return c.guard.Readable(ctx, view)
}

// RefuseHeld rejects the deletion of objects that have pending calls.
func (c Composing) RefuseHeld(ctx context.Context, op string, o *messages.Object) error {
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	return rpc.Annotate(ctx, c.refuseNonEmpty(bounded, op, o), op, subjectOf(o.Kind, o.Name))
}

// CheckSchedule rejects an invalid cron expression or time zone.
func (c Composing) CheckSchedule(op string, o *messages.Object) error {
	return checkSchedule(op, subjectOf(o.Kind, o.Name), o)
}

// Misfit returns the reason why a socket's schedule would create no calls, or "".
func (c Composing) Misfit(view kv.View, socket *messages.Object) string {
	if !socket.GetSocket().GetScheduled() {
		return ""
	}
	return target.Misfit(view, socket.Id, target.Read(view, socket.Id).Schedule(socket.GetSocket().GetScheduleData()))
}

// SealAddress encrypts the credentials in a repository's address.
func (c Composing) SealAddress(ctx context.Context, address string) (string, error) {
	return c.guard.SealAddress(ctx, address)
}

// Owner returns the owner of the objects that a request creates.
func (c Composing) Owner(field string, header http.Header) (string, error) {
	return rpc.Owner(field, header)
}

// CheckLevel implements compose.Network.
func (c Composing) CheckLevel(view kv.View, changes *messages.ApplyChanges) error {
	return c.Levels.CheckFieldsIn(view, "apply compose file", changes)
}
