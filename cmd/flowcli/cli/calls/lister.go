package calls

import (
	"context"
	"math"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/messages"
)

// A Lister returns a page of calls, and handles the partitions that have no quorum. A command that acts on the list,
// or computes a result from it, uses Client.ListLatestCalls. A command that only displays it uses ForDisplay.
type Lister func(context.Context, *messages.ListCallsRequest) (*messages.ListCallsResponse, error)

// ForDisplay returns a Lister that prints a notice for each partition without a quorum.
func ForDisplay(c *cli.CLI, net *client.Client) Lister {
	return onStale(net, func(partition messages.GroupID) {
		c.NoteOnce(partition.Name() + " has no quorum, so its latest calls may be missing")
	})
}

// onStale returns a Lister that passes each partition without a quorum to see.
func onStale(net *client.Client, see func(messages.GroupID)) Lister {
	return func(ctx context.Context, request *messages.ListCallsRequest) (*messages.ListCallsResponse, error) {
		page, err := net.ListCalls(ctx, request)
		for _, partition := range client.StalePartitions(page) {
			see(partition)
		}
		return page, err
	}
}

// CheckQuorums reads an empty list. Use it for searches and dead letters, whose responses do not report an outage.
func (list Lister) CheckQuorums(ctx context.Context) error {
	_, err := list(ctx, &messages.ListCallsRequest{Since: math.MaxInt64, Rows: 1, NoTotal: true})
	return err
}
