package object

import (
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

const (
	// partitionTimeout is how long the command waits for each added partition.
	partitionTimeout = time.Minute
	partitionPoll    = 250 * time.Millisecond
)

// awaitPartitions waits until the network has as many partitions as the flag --partitions requests.
func awaitPartitions(c *cli.CLI, cmd *cobra.Command) error {
	want, err := strconv.Atoi(cmd.Flag("partitions").Value.String())
	if err != nil {
		return err
	}
	net, err := c.Connect()
	if err != nil {
		return err
	}
	for ready, since := 0, time.Now(); ; {
		info, err := net.Network(cmd.Context())
		switch {
		case err != nil:
			return err
		case len(info.Groups) > want:
			c.Notef("%s", view.PendingText(info))
			return nil
		case len(info.Groups) > ready:
			ready, since = len(info.Groups), time.Now()
		case time.Since(since) > partitionTimeout:
			return messages.Errorf(messages.Deadline, "add partitions", info.Name, "timed out: only %s; the remaining partitions are still being added in the background", view.PendingText(info)).WithHint("%s", view.PendingHint)
		}
		select {
		case <-time.After(partitionPoll):
		case <-cmd.Context().Done():
			return cmd.Context().Err()
		}
	}
}
