package objects

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/compose"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
)

// The model stops or transfers a deleted user's objects. The user's workflows are in the
// partitions, so the API rejects the deletion or cancels them.

// maxCancelRounds limits how often the workflows of a deleted user are listed and cancelled. A
// workflow can start another one just before it is cancelled.
const maxCancelRounds = 5

// checkUserDeletions returns the users whom a command deletes, and whose workflows must stop.
// Without force, it returns an error for a user who has a running workflow, or whom the next single
// sign-on would create again.
func (o *Service) checkUserDeletions(ctx context.Context, command proto.Message) (users []*messages.Object, err error) {
	const op = "delete user"
	for _, m := range userDeletions(command) {
		var user *messages.Object
		var active []*messages.Object
		var issuer string
		err := o.reads.Latest(ctx, nil, func(view kv.View, _ uint64) error {
			if found, ok := model.Get(view, m.Kind, m.Name); ok && model.LosesAccess(view, found) {
				user, active, issuer = found, model.ActiveObjects(view, found), store.OIDC(view).GetIssuer()
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		if user == nil {
			continue
		}
		users = append(users, user)
		if m.Force {
			continue
		}
		running, err := o.saved.RunningWorkflows(ctx, user.Name, model.OwnerSince(user))
		if err != nil {
			return nil, err
		}
		if m.NewOwner != "" {
			active = nil
		}
		if len(running) > 0 {
			return nil, model.StillActive(op, user, active, running)
		}
		if len(active) == 0 && issuer != "" && issuer == user.GetUser().GetOidc().GetIssuer() { // the model lists active objects
			return nil, messages.Errorf(messages.Conflict, op, user.Name, "the user's next single sign-on would create the user again").
				WithHint("to end their access, run `flowcli update user %s --enabled false`; if the provider no longer lets them in, run `flowcli delete user %[1]s --force`", user.Name)
		}
	}
	return users, nil
}

// activeObjects returns the objects that act for a user after a change. The change is already stored, and may
// have ended the caller's own access, so a failed read returns none.
func (o *Service) activeObjects(ctx context.Context, user *messages.Object, after *messages.Position) (shown []*messages.Object) {
	_ = o.reads.Latest(ctx, after, func(view kv.View, _ uint64) error {
		for _, active := range model.ActiveObjects(view, user) {
			shown = append(shown, compose.Shown(active))
		}
		return nil
	})
	return shown
}

func userDeletions(command proto.Message) (all []*messages.Delete) {
	switch m := command.(type) {
	case *messages.Delete:
		all = append(all, m)
	case *messages.ApplyChanges:
		for _, c := range m.Changes {
			all = append(all, c.GetDelete())
		}
	}
	return slices.DeleteFunc(all, func(m *messages.Delete) bool { return m.GetKind() != messages.Kind_KIND_USER })
}

// cancelWorkflows cancels the running workflows of a deleted user, and returns their ids.
func (o *Service) cancelWorkflows(ctx context.Context, user *messages.Object) (cancelled []string, err error) {
	// The user is gone, so a repeated request would not get here. The caller may even be that user.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lookPatience)
	defer cancel()
	for range maxCancelRounds {
		var running []string
		if running, err = o.saved.RunningWorkflows(ctx, user.Name, model.OwnerSince(user)); err != nil {
			break
		}
		running = slices.DeleteFunc(running, func(id string) bool { return slices.Contains(cancelled, id) })
		if len(running) == 0 {
			return cancelled, nil
		}
		if err = o.cancelEach(ctx, running, "user "+user.Name+" was deleted"); err != nil {
			break
		}
		cancelled = append(cancelled, running...)
	}
	reason := "new workflows keep starting"
	if err != nil {
		reason = err.Error()
	}
	return nil, messages.Errorf(messages.Conflict, "delete user", user.Name, "the user was deleted, but not all of their workflows were cancelled: %s", reason).
		WithHint("flowcli workflow ls lists them, and flowcli workflow cancel ID cancels one")
}

// cancelEach cancels calls in order, so that a workflow stops before the workflows inside it fail.
func (o *Service) cancelEach(ctx context.Context, ids []string, reason string) error {
	for _, text := range ids {
		id, err := messages.ParseCallID(text)
		if err != nil {
			return err
		}
		reply, _, err := o.cluster.Propose(ctx, id.Partition(), &messages.Cancel{Call: id.Bytes(), Reason: reason})
		if err := rpc.Refusal(reply, err); err != nil && !errors.Is(err, messages.NotFound) && !errors.Is(err, messages.Gone) {
			return err
		}
	}
	return nil
}
