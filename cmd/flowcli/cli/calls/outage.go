package calls

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// outageTimeout limits the request that finds the partitions without a quorum.
const outageTimeout = 10 * time.Second

// An outage lets a command that changes many calls skip those in partitions without a quorum. Each of them would
// otherwise use up its retries, and then stop the command.
type outage struct {
	net     *client.Client
	lost    map[messages.GroupID]bool // nil until the first call is checked
	skipped map[string]messages.GroupID
}

// skips reports whether a call is in a partition without a quorum, and remembers it if so.
func (o *outage) skips(ctx context.Context, text string) bool {
	if o.lost == nil {
		o.lost, o.skipped = map[messages.GroupID]bool{}, map[string]messages.GroupID{}
		ctx, cancel := context.WithTimeout(ctx, outageTimeout)
		defer cancel()
		info, _ := o.net.Network(ctx) // after an error, no call is skipped
		for _, g := range info.GetGroups() {
			o.lost[messages.GroupID(g.Group)] = g.Problem != "" && g.Leader == ""
		}
	}
	id, err := messages.ParseCallID(text)
	if err != nil || !o.lost[id.Partition()] {
		return false
	}
	o.skipped[text] = id.Partition()
	return true
}

// filter returns a function that passes only the reachable calls to see.
func (o *outage) filter(ctx context.Context, see func([]*messages.CallInfo) error) func([]*messages.CallInfo) error {
	return func(page []*messages.CallInfo) error {
		return see(slices.DeleteFunc(page, func(call *messages.CallInfo) bool { return o.skips(ctx, call.Id) }))
	}
}

// report adds the skipped calls to a command's error, which may be nil.
func (o *outage) report(op string, err error) error {
	if len(o.skipped) == 0 {
		return err
	}
	var partitions []messages.GroupID
	for _, partition := range o.skipped {
		partitions = append(partitions, partition)
	}
	slices.Sort(partitions)
	skipped := messages.Errorf(messages.Unavailable, op, "", "skipped %s, because there is no quorum in %s", view.Counted(int64(len(o.skipped)), "call"),
		view.Partitions(slices.Compact(partitions))).WithHint("restart the nodes that `flowcli network` shows as down, and repeat the command")
	if err == nil {
		return skipped
	}
	return errors.Join(err, skipped)
}
