package cluster

import (
	"context"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

func newRates(c *cli.CLI) *cobra.Command {
	return &cobra.Command{
		Use:   "rates",
		Short: "Show call throughput",
		Long: `Show how many calls are accepted and completed per second, and how many are queued and
running.

Rates are averaged over up to ten seconds. If nobody has requested rates from the node in
the last ten seconds, the command measures for one second instead.`,
		Example: "flowcli network rates\nwatch flowcli network rates",
		Args:    command.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			rates, err := askRates(cmd.Context(), c)
			if err != nil {
				return err
			}
			if c.Structured() {
				return c.WriteDocument(document.Object{{Name: "accepted", Value: rates.Accepted}, {Name: "ended", Value: rates.Ended},
					{Name: "running", Value: rates.Running}, {Name: "queued", Value: rates.Queued}, {Name: "queued_bytes", Value: rates.QueuedBytes}})
			}
			return c.WriteTable([]string{"Accepted", "Ended", "Running", "Queued", "Size of queued"}, [][]string{{
				rateText(rates.Accepted), rateText(rates.Ended), strconv.FormatInt(rates.Running, 10), strconv.FormatInt(rates.Queued, 10), view.Bytes(rates.QueuedBytes)}})
		},
	}
}

// askRates returns the call rates. It repeats the request if the node has no earlier sample to compare
// with.
func askRates(ctx context.Context, c *cli.CLI) (*messages.NetworkRates, error) {
	net, err := c.ConnectToRead()
	if err != nil {
		return nil, err
	}
	rates, err := rpc.GetRates(ctx, net, &messages.GetRatesRequest{})
	if err != nil || rates.Accepted != nil {
		return rates, err
	}
	select {
	case <-time.After(time.Second):
		return rpc.GetRates(ctx, net, &messages.GetRatesRequest{})
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

func rateText(rate *float64) string {
	if rate == nil {
		return "unknown"
	}
	return strconv.FormatFloat(*rate, 'f', 1, 64) + "/s"
}
