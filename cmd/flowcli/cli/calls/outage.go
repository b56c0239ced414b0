package calls

import (
	"context"
	"errors"
	"maps"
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
	lost    map[messages.GroupID]bool // nil until findLost
	skipped map[string]messages.GroupID
	listed  bool // the calls come from a list, which can lack the latest ones of a lost partition
}

// findLost asks once which partitions have no quorum.
func (o *outage) findLost(ctx context.Context) {
	if o.lost != nil {
		return
	}
	o.lost, o.skipped = map[messages.GroupID]bool{}, map[string]messages.GroupID{}
	ctx, cancel := context.WithTimeout(ctx, outageTimeout)
	defer cancel()
	info, _ := o.net.Network(ctx) // after an error, no call is skipped
	for _, g := range info.GetGroups() {
		if group := messages.GroupID(g.Group); group != messages.Meta && g.Problem != "" && g.Leader == "" {
			o.lost[group] = true
		}
	}
}

// noteList records that the command selects its calls from a list.
func (o *outage) noteList(ctx context.Context) {
	o.findLost(ctx)
	o.listed = true
}

// skips reports whether a call is in a partition without a quorum, and remembers it if so.
func (o *outage) skips(ctx context.Context, text string) bool {
	o.findLost(ctx)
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
	what, partitions := view.Counted(int64(len(o.skipped)), "call"), slices.Sorted(maps.Values(o.skipped))
	if len(o.skipped) == 0 {
		if !o.listed || len(o.lost) == 0 {
			return err
		}
		what, partitions = "any calls that only the missing servers have", slices.Sorted(maps.Keys(o.lost))
	}
	skipped := messages.Errorf(messages.Unavailable, op, "", "skipped %s, because there is no quorum in %s", what,
		view.Partitions(slices.Compact(partitions))).WithHint("restart the nodes that `flowcli network` shows as down, and repeat the command")
	if err == nil {
		return skipped
	}
	return errors.Join(err, skipped)
}
