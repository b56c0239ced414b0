package sinks

import (
	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/internal/partition/state/call"
	"github.com/elasticcode/flow/internal/partition/state/sink"
	"github.com/elasticcode/flow/internal/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// List gives how far a sink has got with each of a partition's sockets, or all sinks if no id
// is given.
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

// Shipment is the next ended calls of a socket for a sink, in the order in which they ended.
type Shipment struct {
	Socket   string // id
	From, To uint64 // their numbers: from this one up to the one before that
	Missed   uint64 // of these, calls that were dropped meanwhile
	Calls    []*messages.Call
	Numbers  []uint64 // of the calls
	Bytes    uint64
}

// ShipmentTo gives up to most calls of a socket that a sink has not got, with arguments and results, and no more
// once they have some bytes together. Large values are references.
func ShipmentTo(view kv.View, id, socketID string, most int, bytes uint64) Shipment {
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
		if !ok {
			s.Missed++
			continue
		}
		call.Fill(view, rec)
		rec.Arguments = call.Arguments(view, rec)
		s.Calls, s.Numbers, s.Bytes = append(s.Calls, rec.Call), append(s.Numbers, c.Number), s.Bytes+c.Size
	}
	return s
}

// Without gives the sinks of an ended call's socket that have not got it.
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
