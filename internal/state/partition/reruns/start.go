package reruns

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/match"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// A Rerun is a new call with what it inherits from its original.
type Rerun struct {
	*messages.Repetition
	Entries []*messages.CopiedEntry

	received uint32 // of Repetition.Pieces
}

// New returns the rerun of a call, without a journal.
func New(old *call.Record, note string) *Rerun {
	return &Rerun{Repetition: &messages.Repetition{Note: note, Kind: old.Kind}}
}

// CheckOwner rejects the rerun of a method whose actor has moved, if the feature level cannot relay it.
func CheckOwner(ctx *apply.Context, op string, k *socket.Socket, old *call.Record) *messages.Error {
	if ctx.Partition.Level >= messages.Level080 {
		return nil
	}
	return calls.CheckRerunOwner(ctx, op, k, old)
}

// Start queues an accepted call as the rerun, or relays it if it belongs in another shard.
func (r *Rerun) Start(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	rec.Events[0].Note = r.Note
	if to := calls.PartitionOfRerun(ctx, k, rec); to != ctx.Group {
		r.relay(ctx, k, rec, to)
		return
	}
	rec.Tick, rec.CatchUp, rec.SameCommit = r.Tick, r.CatchUp, r.SameCommit
	rec.HidesTags, rec.KeyedByRunTags = r.HidesTags, r.KeyedByRunTags
	if r.Accepted != 0 { // the original is in another partition
		inbox.Of(rec.Call).SetReader(ctx.Tx, inbox.Reader{Accepted: min(r.Accepted, ctx.Now)})
	}
	if r.Head != nil {
		r.writeJournal(ctx, k, rec)
	}
	calls.WaitHere(ctx, k, rec)
}

// writeJournal stores the journal and the inbox of a new call.
func (r *Rerun) writeJournal(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	from, box := r.Head, inbox.Of(rec.Call)
	h := &journal.Head{Seq: rec.Seq, Socket: k.Number, Swept: from.Round, Number: from.Round, Salt: string(from.Salt), Runtime: from.Runtime, Version: from.Version,
		RerunOf: messages.CallIDFrom(from.RerunOf)}
	copy(h.Seed[:], from.Seed)
	h.Rewind.AskAgain, h.Rewind.Key = from.AskAgain, from.RepairKey
	for _, recorder := range from.Recorders {
		h.Recorders = append(h.Recorders, journal.Recorder{ID: messages.CallIDFrom(recorder.Id), Through: recorder.Through})
	}
	if h.Pin = from.Code.GetCommit(); h.Pin != "" {
		journal.Retain(ctx.Tx, k.Config.Processor, from.Code)
	}
	for _, e := range r.Entries {
		switch {
		case e.Arguments != nil:
			values.AddNames(ctx, e.Arguments.References())
			h.SetArguments(ctx.Tx, e.Arguments)
		case e.Input != nil:
			values.AddNames(ctx, messages.References(e.Input.Value))
			h.AddInput(ctx.Tx, e.Input)
		case e.Turn != nil:
			h.AddTurn(ctx.Tx, e.Turn, h.Inputs)
		case e.Unread != nil:
			values.AddNames(ctx, messages.References(e.Unread.Value))
			box.Append(ctx.Tx, e.Unread)
		case e.Position != nil:
			setPosition(ctx, box, e.Position)
		}
	}
	h.RelaxDeadline(ctx.Tx)
	h.Save(ctx.Tx)
}

// setPosition converts a position in stored answers to this partition's numbers, and stores it.
func setPosition(ctx *apply.Context, box inbox.Inbox, from *messages.CopiedPosition) {
	topic, p := match.Topic(from.Topic), inbox.Position{Next: ctx.Partition.Seq + 1, Since: from.Since, Round: from.Round, Turn: from.Turn}
	isNext := func(a *match.Answer) bool {
		return a.Position > from.After && (from.After != 0 || a.Input.Time >= from.Since)
	}
	if a := topic.Search(ctx.Tx, 0, isNext); a != nil {
		p.Next = a.Seq
	}
	box.SetPosition(ctx.Tx, topic, p)
	reader := box.Reader(ctx.Tx)
	reader.Positions++
	box.SetReader(ctx.Tx, reader)
}
