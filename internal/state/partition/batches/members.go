package batches

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/messages"
)

// Member is a call that is about to start in a batch.
type Member struct {
	*call.Record
	Args *messages.Arguments
}

// IsOneValue reports whether arguments are one value, or its fields. Any other call runs alone, so that the
// runner can report what is wrong with it.
func IsOneValue(args *messages.Arguments) bool {
	positional, named := len(args.GetPositional()), len(args.GetNamed())
	return positional == 1 && named == 0 || positional == 0 && named > 0
}

// Arguments returns the arguments of a batch.
func Arguments(rules *messages.KeyRules, members []Member) *messages.Arguments {
	all := &messages.Arguments{Positional: make([][]byte, len(members))}
	for i, m := range members {
		if value := rules.MemberValue(m.Args); value != nil {
			all.Positional[i] = bytes.Clone(value)
			continue
		}
		all.Positional[i] = []byte("{}")
		for _, field := range m.Args.Named {
			all.Named = append(all.Named, &messages.NamedValue{Name: messages.MemberField(i, field.Name), Value: bytes.Clone(field.Value)})
		}
	}
	return all
}

// SharedTags returns the tags and run tags that all members have. A batch has no subject, because its
// callers must not read it.
func SharedTags(members []Member) ([]string, *messages.RunTags) {
	ordinary, pairs := slices.Clone(members[0].Tags), slices.Clone(members[0].RunTags.GetPairs())
	if subject := messages.SubjectOf(ordinary); subject != "" {
		ordinary = slices.DeleteFunc(ordinary, func(tag string) bool { return slices.Contains(messages.SubjectTags(subject), tag) })
	}
	var protected []string
	for _, m := range members {
		ordinary, pairs = common(ordinary, m.Tags), common(pairs, m.RunTags.GetPairs())
		for _, tag := range pairs {
			if m.RunTags.Protects(tag) && !slices.Contains(protected, tag) {
				protected = append(protected, tag)
			}
		}
	}
	return ordinary, tags.New(pairs, protected)
}

// common removes the tags from a that b lacks.
func common(a, b []string) []string {
	return slices.DeleteFunc(a, func(tag string) bool { return !slices.Contains(b, tag) })
}

// Enlist records the members of a new batch, which are pinned to code.
func Enlist(batch *call.Record, members []Member, code *messages.Code) {
	batch.LeasedBatch = &messages.LeasedBatch{Open: uint32(len(members)), Code: code}
	for _, m := range members {
		batch.Parents = append(batch.Parents, m.Id)
		batch.LeasedBatch.Members = binary.BigEndian.AppendUint64(batch.LeasedBatch.Members, m.Seq)
	}
}

// Members returns the positions of a leased batch's members in order, including the cancelled ones. It
// returns nil for any other call.
func Members(batch *call.Record) (seqs []uint64) {
	for encoded := range slices.Chunk(batch.LeasedBatch.GetMembers(), 8) {
		seqs = append(seqs, binary.BigEndian.Uint64(encoded))
	}
	return seqs
}

// Running is like Members, but omits the cancelled ones.
func Running(view kv.View, batch *call.Record) []uint64 {
	seqs := Members(batch)
	if len(seqs) == int(batch.LeasedBatch.GetOpen()) {
		return seqs
	}
	return slices.DeleteFunc(seqs, func(seq uint64) bool { return call.At(view, call.Place{Seq: seq}).State != messages.CallState_RUNNING })
}

// SizeLimit returns the size of the largest batch that a call may join, if it is allowed that many retries.
func SizeLimit(rules *messages.KeyRules, rec *call.Record, retries int64) int {
	switch {
	case rec.Tries > 0 && int64(rec.Tries) >= retries:
		return 1
	case rec.BatchLimit != 0:
		return int(min(rec.BatchLimit, rules.Batch))
	}
	return int(rules.Batch)
}

// Halve limits the next batch of a member whose attempt has failed.
func Halve(rec, batch *call.Record) { rec.BatchLimit = uint32(len(batch.Parents)+1) / 2 }

// MemberFailure returns what a member learns about the failure of its whole batch. The message, the
// traceback and the attributes can contain the data of other members.
func MemberFailure(batch *call.Record, f *messages.Failure) *messages.Failure {
	return &messages.Failure{Type: f.GetType(), Bases: f.GetBases(), Message: "batch " + batch.ID().String() + " failed; that call has the error's message and the log"}
}
