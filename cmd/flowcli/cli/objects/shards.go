package objects

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// ShardsPath is the field with a processor's number of shards.
const ShardsPath = "processor.shards"

const (
	shardTimeout     = time.Minute // for new shards to open
	movePoll         = 500 * time.Millisecond
	progressInterval = 5 * time.Second
	shardPoll        = 100 * time.Millisecond
)

// AwaitShards waits until all shards of a processor are open and its actors and keys have moved. It prints
// which sockets stay at home, and returns the processor as it is then.
func AwaitShards(ctx context.Context, c *cli.CLI, net *client.Client, o *messages.Object) (*messages.Object, error) {
	if !shard.IsSharded(o.GetProcessor()) {
		return o, nil
	}
	for began := time.Now(); len(view.UnopenedShards(o.GetProcessor())) > 0; {
		if time.Since(began) > shardTimeout {
			return nil, messages.Errorf(messages.Deadline, "add shards to", "processor "+o.Name, "timed out after %v: the shards in %s are not open yet, and will open in the background",
				shardTimeout, view.Partitions(view.UnopenedShards(o.GetProcessor()))).WithHint("to see why, run: flowcli ls shards %s", o.Name)
		}
		select {
		case <-time.After(shardPoll):
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
		found, err := net.Get(ctx, o.Kind, o.Id)
		if err != nil {
			return nil, err
		}
		o = found.Object
	}
	c.Notef("processor %s: %d shards are open, in %s", o.Name, o.GetProcessor().OpenShards, view.Partitions(shard.All(o.GetProcessor())))
	found := listShards(ctx, c, net, o.Id)
	for _, s := range found.GetSockets() {
		if s.WhyHome != "" {
			c.Notef("socket %s %s", s.Socket, placeText(s, s.OpenElsewhere > 0))
		}
	}
	if len(found.GetSockets()) > 0 && !view.AnySpreads(found) {
		c.Notef("warning: no socket of processor %s spreads, so its other shards get no calls", o.Name)
	}
	return o, awaitMoves(ctx, c, net, o.Id, found)
}

// AwaitClass waits until a socket's keys, or the actors of its class, have moved.
func AwaitClass(ctx context.Context, c *cli.CLI, net *client.Client, o *messages.Object) error {
	s := o.GetSocket()
	if !s.GetKind().Method() && !s.Keyed() || !shard.IsSharded(s) {
		return nil
	}
	return awaitMoves(ctx, c, net, s.Processor, listShards(ctx, c, net, s.Processor))
}

// awaitMoves prints the progress of a processor's moves until they finish, and then the actors that are held
// back. found is the latest description, or nil if it is unknown. It fails if a move does not advance.
func awaitMoves(ctx context.Context, c *cli.CLI, net *client.Client, processor string, found *messages.ListShardsResponse) (err error) {
	isMoving := func(class *messages.ClassShards) bool { return len(class.MovingFrom) > 0 }
	for printed, answered := time.Now(), time.Now(); slices.ContainsFunc(view.Moves(found), isMoving); {
		if len(view.UnreachableShards(found)) == 0 {
			answered = time.Now()
		}
		isDue := time.Since(printed) > progressInterval
		for _, class := range view.Moves(found) {
			subject, members := view.Movers(class)
			if len(class.LowSpace) > 0 {
				return messages.Errorf(messages.Exhausted, "move the "+members+" of", subject, "the move is %s, and will continue in the background", view.MoveText(class)).
					WithHint("to see which disks are low on space, run: flowcli doctor")
			}
			if view.IsStuck(class) || isMoving(class) && time.Since(answered) > shardTimeout {
				return messages.Errorf(messages.Deadline, "move the "+members+" of", subject, "the move has been stopped or had an unreachable shard for %v, and will continue in the background", shardTimeout).
					WithHint("it needs a quorum in every partition; to see which one lacks it, run: flowcli network")
			}
			if isDue && isMoving(class) {
				if class.Socket != "" {
					c.Notef("%s: its keys are %s", subject, view.MoveText(class))
				} else {
					c.Notef("%s: %s; actors in each shard: %s", subject, view.MoveText(class), view.ActorCounts(class))
				}
				printed = time.Now()
			}
		}
		select {
		case <-time.After(movePoll):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		if found, err = rpc.ListShards(ctx, net, &messages.ListShardsRequest{Processor: processor}); err != nil {
			return err
		}
	}
	for _, class := range found.GetClasses() {
		c.Notef("class %s: actors in each shard: %s", class.Class, view.ActorCounts(class))
		if len(class.HeldBack) > 0 {
			c.Notef("class %s: these actors move when their unfinished calls have ended: %s", class.Class, view.HeldBack(class))
		}
	}
	for _, keys := range found.GetKeyedSockets() {
		if len(keys.HeldBack) > 0 {
			c.Notef("socket %s: these keys move when their calls have ended, or their cached results have expired: %s", keys.Socket, view.HeldBack(keys))
		}
	}
	return nil
}

// NoteEscapes follows a change of an object that can send sockets home. It names the sockets that stay at home,
// and prints how many of their open calls are in other shards, where the setting does not apply to them.
func NoteEscapes(ctx context.Context, c *cli.CLI, net *client.Client, o *messages.Object) {
	bounded := o.GetQueue().GetMaxLength() > 0 || o.GetQueue().GetMaxLengthBytes() > 0
	switch {
	case bounded, o.GetPlug().GetArgument() != "":
		NoteAllEscapes(ctx, c, net)
	case shard.IsSharded(o.GetProcessor()):
		for _, s := range listShards(ctx, c, net, o.Id).GetSockets() {
			if s.WhyHome != "" {
				c.Notef("socket %s %s", s.Socket, placeText(s, s.OpenElsewhere > 0))
			}
		}
	case shard.IsSharded(o.GetSocket()):
		if place := SocketPlace(ctx, c, net, o); place != "" {
			c.Notef("socket %s %s", o.Name, place)
		}
	}
}

// NoteAllEscapes is NoteEscapes for a change that can affect any processor.
func NoteAllEscapes(ctx context.Context, c *cli.CLI, net *client.Client) {
	for o, err := range net.All(ctx, messages.Kind_KIND_PROCESSOR, "") {
		if err == nil { // the change has succeeded, and its author may not be allowed to list processors
			NoteEscapes(ctx, c, net, o)
		}
	}
}

// SocketPlace returns a predicate that says where the calls of a sharded processor's socket go, or "" if that
// is unknown.
func SocketPlace(ctx context.Context, c *cli.CLI, net *client.Client, socket *messages.Object) string {
	for _, s := range listShards(ctx, c, net, socket.GetSocket().GetProcessor()).GetSockets() {
		if s.Socket == socket.Name {
			return placeText(s, true)
		}
	}
	return ""
}

func placeText(s *messages.SocketShards, withEscapes bool) string {
	if s.WhyHome == "" {
		return "spreads over all shards"
	}
	text := "stays at home, because " + s.WhyHome
	if withEscapes {
		text += fmt.Sprintf("; open calls in other shards, which escape this setting: %d", s.OpenElsewhere)
	}
	return text
}

// listShards returns a processor's shards for a note, or nil. It warns if the counts are incomplete.
func listShards(ctx context.Context, c *cli.CLI, net *client.Client, processor string) *messages.ListShardsResponse {
	found, err := rpc.ListShards(ctx, net, &messages.ListShardsRequest{Processor: processor})
	if err != nil {
		c.Notef("warning: could not count the open calls in each shard: %v", err)
	} else if missing := view.UnreachableShards(found); len(missing) > 0 {
		c.Notef("warning: the counts of open calls are incomplete: %s", strings.Join(missing, "; "))
	}
	return found
}
