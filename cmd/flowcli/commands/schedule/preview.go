package schedule

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

func newSchedulePreview(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "preview CRON",
		Short:   "Show the next five times that match a cron expression",
		Example: `flowcli schedule preview "30 6 * * 1-5" --timezone Europe/Berlin`,
	}
	zone := cmd.Flags().String("timezone", "", "time zone of the expression, such as Europe/Berlin (default UTC)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) != 1 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "expected one cron expression, got %s", view.Counted(int64(len(args)), "word")).
				WithHint("quote the expression so that the shell does not split or expand it: %s", cmd.Example)
		}
		net, err := c.ConnectToRead()
		if err != nil {
			return err
		}
		s, err := rpc.PreviewSchedule(cmd.Context(), net, &messages.PreviewScheduleRequest{Cron: args[0], Timezone: *zone})
		if errors.Is(err, messages.Invalid) {
			if _, none := net.Get(cmd.Context(), messages.Kind_KIND_SOCKET, command.ObjectName(args[0])); none == nil {
				return messages.Errorf(messages.Invalid, cmd.CommandPath(), args[0], "expected a cron expression, got a socket name").
					WithHint("to see the socket's next scheduled times, run: flowcli ls schedules %s --next 5", args[0])
			}
		}
		if err != nil {
			return err
		}
		var rows [][]string
		ticks := []document.Object{}
		for _, at := range s.Next {
			there := inZone(at, *zone)
			rows = append(rows, []string{there, view.Clock(at)})
			ticks = append(ticks, document.Object{{Name: "time", Value: view.Clock(at)}, {Name: "local", Value: there}})
		}
		if c.Structured() {
			return c.WriteList(ticks, document.Object{{Name: "ticks", Value: ticks}})
		}
		return c.WriteTable([]string{"In its zone", "Time"}, rows)
	}
	return cmd
}

// inZone formats a tick in a time zone. It includes the weekday, which a cron expression can specify.
func inZone(micros int64, zone string) string {
	place, err := time.LoadLocation(zone)
	if err != nil {
		return fmt.Sprintf("unknown time zone %s", zone)
	}
	return time.UnixMicro(micros).In(place).Format("Mon 2006-01-02 15:04:05 MST")
}
