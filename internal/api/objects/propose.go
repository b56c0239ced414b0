package objects

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/compose"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
)

// change puts a command into the meta group's log, and waits a little for the
// partitions concerned to have taken it over.
func (o *Service) change(ctx context.Context, command proto.Message) (*messages.ObjectResponse, error) {
	if err := checkKnownFields(command); err != nil {
		return nil, err
	}
	if err := o.declareSockets(ctx, command); err != nil {
		return nil, err
	}
	// The command also has what the code declares.
	if err := o.Levels.CheckFields(ctx, "change the configuration", command); err != nil {
		return nil, err
	}
	if err := o.checkPaths(ctx, command); err != nil {
		return nil, err
	}
	if err := o.checkNewShards(ctx, command); err != nil {
		return nil, err
	}
	if err := o.checkClasses(ctx, command, nil); err != nil {
		return nil, err
	}
	deleted, err := o.checkUserDeletions(ctx, command)
	if err != nil {
		return nil, err
	}
	transferred, err := o.transferSchedules(ctx, command)
	if err != nil {
		return nil, err
	}
	revokes := o.guard.Revokes(ctx, command)
	guard.Sign(ctx, command)
	reply, position, err := o.cluster.Propose(ctx, messages.Meta, command)
	if err := rpc.Refusal(reply, err); err != nil {
		return nil, err
	}
	changed := reply.GetChanged()
	response := &messages.ObjectResponse{Object: compose.Shown(changed.GetObject()), Position: position, TransferredSchedules: transferred}
	for _, other := range changed.GetObjects() {
		response.Objects = append(response.Objects, compose.Shown(other))
	}
	if revokes {
		response.Unconfirmed = o.guard.Confirm(ctx)
		if update, isUpdate := command.(*messages.Update); isUpdate && response.Object.GetUser() != nil && !slices.Contains(update.Fields, "user.password_hash") {
			response.Related = o.activeObjects(ctx, changed.Object, position)
		}
	}
	response.Pending = !o.acks.wait(ctx, position, changed.GetDeliveries())
	for _, user := range deleted {
		cancelled, err := o.cancelWorkflows(ctx, user)
		if err != nil {
			return nil, err
		}
		response.Cancelled = append(response.Cancelled, cancelled...)
		response.StoppedSchedules += o.stoppedSchedules(ctx, user)
	}
	return response, nil
}

// checkKnownFields rejects a command with fields of a later release. The model would store them.
func checkKnownFields(command proto.Message) error {
	if messages.HasUnknown(command.ProtoReflect()) {
		return messages.Errorf(messages.Invalid, "change", "the configuration", "the request has fields that this node (version %s) does not support", messages.Version).
			WithHint("the client is newer than the node; upgrade the nodes to the client's version")
	}
	return nil
}

// sets reports whether a command creates or updates an object with matching settings.
func sets(command proto.Message, matches func(*messages.Object) bool) bool {
	switch m := command.(type) {
	case *messages.Create:
		return matches(m.GetObject())
	case *messages.Update:
		return matches(m.GetObject())
	case *messages.ApplyChanges:
		return slices.ContainsFunc(m.GetChanges(), func(one *messages.ModelChange) bool {
			return sets(one.GetCreate(), matches) || sets(one.GetUpdate(), matches)
		})
	}
	return false
}
