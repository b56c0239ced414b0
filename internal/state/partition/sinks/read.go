package sinks

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/sink"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// List returns a sink's progress for each socket of the partition, or that of all sinks if the ID
// is empty.
func List(view kv.View, id string) (all []*messages.SinkProgress) {
	for _, number := range sink.Sockets(view, id) {
		k, ok := socket.Load(view, socket.ID(view, number), nil)
		if !ok {
			continue
		}
		line := sink.LoadLine(view, number)
		for _, p := range sink.Of(view, number) {
			if id != "" && p.Sink != id {
				continue
			}
			p.Name, p.Behind = k.Config.Name, int64(line.Next-p.Next)
			if p.Behind > 0 {
				p.Since = line.At(view, p.Next).Ended
			}
			all = append(all, p)
		}
	}
	return all
}

// Shipment is the next batch of a socket's ended calls for a sink, in the order in which they
// ended.
type Shipment struct {
	Socket   string   // ID
	From, To uint64   // backlog numbers; To is exclusive
	Missed   uint64   // calls in that range that were already dropped
	Skipped  []uint64 // backlog numbers of the calls in that range that the sink does not select
	Calls    []*messages.Call
	Numbers  []uint64 // backlog number of each call
	Bytes    uint64
}

// ShipmentTo returns up to most calls that a sink has not received, with their arguments and
// results. It stops early at a size limit. Large values are returned as references. Calls for which
// selects returns false are skipped, but count toward most. A nil selects accepts all calls.
func ShipmentTo(view kv.View, id, socketID string, most int, bytes uint64, selects func(*messages.Call) bool) Shipment {
	s := Shipment{Socket: socketID}
	k, ok := socket.Load(view, socketID, nil)
	if !ok {
		return s
	}
	p, ok := sink.Progress(view, k.Number, id)
	if !ok {
		return s
	}
	s.From, s.To = p.Next, p.Next
	for c := range sink.LoadLine(view, k.Number).From(view, p.Next) {
		if s.To-s.From == uint64(most) || s.Bytes >= bytes {
			break
		}
		s.To = c.Number + 1
		rec, ok := call.Get(view, c.Seq)
		erased := c.Seq == 0
		if !ok && !erased {
			s.Missed++
			continue
		}
		if erased || selects != nil && !selects(rec.Call) {
			s.Skipped = append(s.Skipped, c.Number)
			continue
		}
		call.Fill(view, rec)
		rec.Arguments = call.Arguments(view, rec)
		s.Calls, s.Numbers, s.Bytes = append(s.Calls, rec.Call), append(s.Numbers, c.Number), s.Bytes+c.Size
	}
	return s
}

// Without returns the sinks that have not received an ended call.
func Without(view kv.View, rec *call.Record) (all []*messages.SinkProgress) {
	k, ok := socket.Load(view, rec.Socket, nil)
	if !ok || len(k.Config.Sinks) == 0 {
		return nil
	}
	number, ok := sink.LoadLine(view, k.Number).Find(view, rec.Seq, rec.Finished)
	if !ok {
		return nil
	}
	for _, p := range sink.Of(view, k.Number) {
		if p.Next <= number {
			all = append(all, p)
		}
	}
	return all
}
