package main

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/netinfo"
	"github.com/elasticcode/flow/messages"
)

const (
	requestedPartition = "processor.requested_partition"
	// partitionTimeout is how long the command waits for each added partition.
	partitionTimeout = time.Minute
	partitionPoll    = 250 * time.Millisecond
)

// awaitPartitions waits until the network has as many partitions as the flag --partitions requests.
func (c *cli) awaitPartitions(cmd *cobra.Command) error {
	want, err := strconv.Atoi(cmd.Flag("partitions").Value.String())
	if err != nil {
		return err
	}
	net, err := c.connect()
	if err != nil {
		return err
	}
	for ready, since := 0, time.Now(); ; {
		info, err := net.Network(cmd.Context())
		switch {
		case err != nil:
			return err
		case len(info.Groups) > want:
			c.notef("%s", netinfo.PendingText(info))
			return nil
		case len(info.Groups) > ready:
			ready, since = len(info.Groups), time.Now()
		case time.Since(since) > partitionTimeout:
			return messages.Errorf(messages.Deadline, "add partitions", info.Name, "timed out: only %s; the remaining partitions are still being added in the background", netinfo.PendingText(info)).WithHint("%s", netinfo.PendingHint)
		}
		select {
		case <-time.After(partitionPoll):
		case <-cmd.Context().Done():
			return cmd.Context().Err()
		}
	}
}

// samePartition returns an error if --partition names another partition than that of the existing processor.
func (s *spawning) samePartition(ctx context.Context) error {
	wants := s.processor.GetProcessor().GetRequestedPartition()
	if wants == 0 || !slices.Contains(s.paths, requestedPartition) {
		return nil
	}
	there, err := s.net.Get(ctx, messages.Kind_KIND_PROCESSOR, s.processor.Name)
	if has := there.GetObject().GetProcessor().GetPartition(); err == nil && has != wants {
		return messages.Errorf(messages.Conflict, "spawn", "processor "+s.processor.Name, "the processor is in partition %d, and cannot be moved to partition %d", has, wants).
			WithHint("omit --partition, or create another processor with --prefix")
	}
	return err
}
