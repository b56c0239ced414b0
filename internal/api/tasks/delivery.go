package tasks

import (
	"context"
	"net/http"

	"github.com/elasticcode/flow/internal/api/calls"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/messages"
)

// Delivery is a call that the node makes itself, for a webhook or a socket sink.
type Delivery struct {
	Socket string // name or ID
	Owner  string
	Key    string      // idempotency key; empty for a call that is never a duplicate
	Mark   *string     // if not nil, the call's ID gets this mark; see CallID.WithMark
	Value  []byte      // the only argument, as JSON
	Header http.Header // contains the trace context; may be nil
}

// Deliver sends a call and returns when it is durable. It checks no permissions.
//
// Unlike with Submit, a call with a known key is a duplicate even if its argument differs, because a
// webhook that is delivered again has other headers.
func (t *Service) Deliver(ctx context.Context, d Delivery) (*messages.SubmitResponse, error) {
	const op = "submit to"
	if err := t.running.Enter(op); err != nil {
		return nil, err
	}
	defer t.running.Leave()
	key, err := rpc.Key(op, d.Key)
	if err != nil {
		return nil, err
	}
	bounded, cancel := rpc.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	var response *messages.SubmitResponse
	err = t.toSocket(bounded, op, d.Socket, func(to *target.Socket) error {
		idOf := func(key string, partition messages.GroupID) messages.CallID {
			if d.Mark != nil { // The socket is part of the ID, because an alternate ID would lose the mark.
				return messages.DeriveCallID(key, to.ID, 0, partition).WithMark(*d.Mark)
			}
			return messages.NewCallID(key, partition, 0)
		}
		if d.Key == "" {
			key = t.sockets.ReachableKey(to, key, func(key string) messages.CallID { return idOf(key, to.Partition) })
		}
		idIn := func(partition messages.GroupID) messages.CallID { return idOf(key, partition) }
		e, err := target.Enqueue(op, to, &messages.RunRequest{Positional: []string{string(d.Value)}}, key, d.Owner)
		if err != nil {
			return err
		}
		e.Id = idIn(to.Partition).Bytes()
		if err := t.sockets.PlaceAs(bounded, to, e, idIn); err != nil {
			return err
		}
		group := messages.CallIDFrom(e.Id).Partition()
		e.Content, e.Trace = target.Fingerprint(to.ID+key), rpc.Trace("", d.Header)
		large := newLargeArguments(t.cluster, group, messages.MaxInline, e.Arguments)
		if err := large.stow(bounded); err != nil {
			return err
		}
		reply, _, err := t.cluster.Propose(bounded, group, e)
		if messages.FollowRedirect(e, rpc.Refusal(reply, err)) {
			reply, _, err = t.cluster.Propose(bounded, group, e)
		}
		if err := rpc.Refusal(reply, err); err != nil {
			return err
		}
		response = &messages.SubmitResponse{Id: calls.IDText(e.Id), Duplicate: reply.GetEnqueued().GetDuplicate(), Dropped: reply.GetEnqueued().GetDropped()}
		return nil
	})
	return response, rpc.Annotate(ctx, err, op, "socket "+d.Socket)
}
