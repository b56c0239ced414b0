package gate

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// RefusedSend is the input of a dead arrival that only records why a send was refused. The arrival has the sender's
// socket, so it must not be delivered.
const RefusedSend = "refused send"

// TopicMessage is the input of a dead arrival that a topic has not published. Its socket is the topic, or is
// empty if no topic had its name.
const TopicMessage = "topic message"

// AsCall returns an arrival as a call, for display. A joined arrival shows the call that it joined,
// under its own ID.
func AsCall(view kv.View, a *messages.Arrival) *messages.Call {
	if a.State != messages.ArrivalState_ARRIVAL_CONSUMED {
		return UnjoinedCall(a)
	}
	place, ok := call.Find(view, messages.CallIDFrom(a.Joined))
	if !ok {
		codec.Fail("arrival %d belongs to a missing call", a.Seq)
	}
	rec := call.At(view, place)
	call.Fill(view, rec)
	return JoinedCall(a.Id, rec.Call)
}

// JoinedCall returns a call as seen by a client that waits for one of its arrivals.
func JoinedCall(arrival []byte, c *messages.Call) *messages.Call {
	c = proto.CloneOf(c)
	c.Joined, c.Id = c.Id, arrival
	c.Arrivals = nil
	return c
}

// UnjoinedCall returns an arrival that has not joined a call, as a call.
func UnjoinedCall(a *messages.Arrival) *messages.Call {
	c := &messages.Call{Id: a.Id, Socket: a.Socket, Name: a.Name, State: messages.CallState_WAITING, Owner: a.Owner,
		Received: a.Received, Finished: a.Ended, Lastupdated: max(a.Received, a.Ended), Tracking: a.Tracking, Trace: a.Trace, Parent: a.Parent,
		Taskparent: a.Taskparent, Flowparent: a.Flowparent, Priority: a.Priority, Hops: a.Hops, Plug: a.PlugName, RunTags: a.RunTags,
		Size:   messages.ValueSize(a.Value) + call.Size(a.Arguments),
		Events: []*messages.Event{{Name: call.Received, Time: a.Received}}}
	switch a.State {
	case messages.ArrivalState_ARRIVAL_DEAD:
		c.State, c.Error = messages.CallState_FAILED, &messages.Failure{Type: "dead_letter", Message: a.Reason}
		if a.Input == RefusedSend {
			c.Error.Type = "refused_send"
		}
		if a.Input == TopicMessage {
			c.Error.Type, c.RoutingKey = messages.FailureUnpublished, a.RoutingKey
		}
	case messages.ArrivalState_ARRIVAL_CANCELLED:
		c.State = messages.CallState_CANCELLED
		c.Events = append(c.Events, &messages.Event{Name: call.Cancelled, Time: a.Ended, Note: a.Reason})
	}
	return c
}
