package values

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/value"
	"github.com/elasticcode/flow/messages"
)

// Mail sends a message to another partition through the outbox. The message references its large
// values until it is delivered.
func Mail(ctx *apply.Context, to messages.GroupID, m proto.Message) {
	command, err := messages.NewCommand(m)
	if err != nil {
		apply.Fail("cannot encode a message to partition %d: %v", to, err)
	}
	seq, refs := outbox.Put(ctx.Tx, to, command), ReferencesIn(m)
	for _, r := range refs {
		value.Send(ctx.Tx, to, seq, r)
	}
	AddNames(ctx, refs)
}

// ReferencesIn returns the distinct large values that a message between partitions references, in
// the order in which they are stored with the message.
func ReferencesIn(m proto.Message) (refs []messages.Reference) {
	switch m := m.(type) {
	case *messages.Arrive:
		refs = messages.References(m.Value)
	case *messages.BeginStep:
		refs = m.GetCall().GetArguments().References()
	case *messages.SendCall:
		refs = append(m.GetCall().GetArguments().References(), messages.References(m.Returned.GetBrings()...)...)
	case *messages.Answer:
		refs = messages.References(m.Value)
	case *messages.Ask:
		refs = messages.References(m.Answer.GetValue())
	case *messages.AnswerSocket:
		refs = messages.References(m.Answer.GetValue())
	case *messages.CopyAnswer:
		refs = messages.References(m.Input.GetValue())
	case *messages.EndedStep:
		refs = append(messages.References(m.Result), messages.References(m.Brings...)...)
	case *messages.ForwardIngested:
		for _, item := range m.Items {
			refs = append(append(refs, item.Call.GetArguments().References()...), item.Publish.GetArguments().References()...)
			for _, args := range item.Batch.GetArguments() {
				refs = append(refs, args.References()...)
			}
		}
	case *messages.MoveActors:
		for _, a := range m.Actors {
			refs = append(refs, messages.BlobsIn(a.Data.GetState())...)
		}
	case *messages.JournalPiece:
		for _, e := range m.Entries {
			refs = append(append(refs, e.Arguments.References()...), messages.References(e.Input.GetValue(), e.Unread.GetValue())...)
		}
	case *messages.Publish:
		refs = m.GetArguments().References()
	case *messages.FanOut:
		refs = m.GetPublish().GetArguments().References()
	}
	return messages.Distinct(refs)
}
