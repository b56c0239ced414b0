package workflows

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// unpacked returns the command with the parts that were uploaded earlier as a large value. The
// value stays unreferenced, so it is dropped eventually. Nodes send such a value only from
// LevelLargeTrees, where all replicas can read it.
func unpacked(ctx *apply.Context, m *messages.StartWorkflow) (*messages.StartWorkflow, *messages.Error) {
	if len(m.Packed) == 0 {
		return m, nil
	}
	if refusal := values.CheckPresent(ctx, op, m.GetName, messages.References(m.Packed)); refusal != nil {
		return nil, refusal
	}
	all := new(messages.Parts)
	if proto.Unmarshal(values.OfWorkflows{Ctx: ctx}.Text(m.Packed), all) != nil {
		return nil, messages.Errorf(messages.Invalid, op, m.Name, "%s", storedtext.PartsUnreadable.At(ctx.Partition.Level))
	}
	m = proto.CloneOf(m) // the proposer may resend the command
	m.Parts, m.Packed = all.Parts, nil
	return m, nil
}
