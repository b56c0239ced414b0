package object

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

// NewUpdate is the verb that changes objects.
func NewUpdate(c *cli.CLI) *cobra.Command {
	update := command.Group("update", "Update an object",
		`Update an object. Only the fields whose flags you pass are changed.

The network manages nodes, agents, workers, deployments, arguments and calls
automatically. If an object cannot be updated, flowcli prints what to do instead.`)
	for _, t := range kinds.All() {
		if t.NotUpdated != "" {
			update.AddCommand(refusal("update", t, t.NotUpdated))
			continue
		}
		if t.Kind == messages.Kind_KIND_SECRET {
			update.AddCommand(newUpdateSecret(c, t))
			continue
		}
		if t.Kind == messages.Kind_KIND_SOURCE {
			update.AddCommand(newUpdateSource(c, t))
			continue
		}
		if t.Kind == messages.Kind_KIND_NETWORK {
			update.AddCommand(newUpdateNetwork(c, t))
			continue
		}
		update.AddCommand(newUpdateObject(c, t))
	}
	update.AddCommand(newUpdateMailbox(c), newUpdateLimit(c))
	return update
}

var updateExamples = map[messages.Kind]string{
	messages.Kind_KIND_QUEUE:     "flowcli update queue -n pyfi.queue1 --max-length 10000 --message-ttl 1h",
	messages.Kind_KIND_PROCESSOR: "flowcli update processor -n proc1 -w 8\nflowcli update processor proc1 -br main -rs running\nflowcli update processor proc1 --shards 3 --dry-run",
	messages.Kind_KIND_NODE:      "flowcli update node -n node2 --enabled false",
	messages.Kind_KIND_QUOTA:     "flowcli update quota shop --cpus 64",
	messages.Kind_KIND_SCHEDULER: "flowcli update scheduler default --strategy EFFICIENT",
	messages.Kind_KIND_NETWORK:   "flowcli update network -n flow --keep-age 72h --dead-calls 10000",
	messages.Kind_KIND_USER:      "flowcli update user -n joe --role author,developer",
	messages.Kind_KIND_PLUG:      "flowcli update plug -n plug1 --argument two",
	messages.Kind_KIND_TASK:      "flowcli update task -n proc1.do_this -c fixed.py",
	messages.Kind_KIND_SINK:      "flowcli update sink people -s 'billing.*,mail.send'",
	messages.Kind_KIND_SOCKET:    "flowcli update socket -n pyfi.processors.sample.do_this --time-limit 30s --retries 3",
}

func newUpdateObject(c *cli.CLI, t kinds.Kind) *cobra.Command {
	cmd := &cobra.Command{
		Use:               t.Name + " [NAME]",
		Aliases:           []string{t.Plural},
		Short:             "Update a " + t.Name,
		Example:           updateExamples[t.Kind],
		Args:              command.AtMostOne,
		ValidArgsFunction: c.CompleteNames(t.Kind),
	}
	command.NameFlags(cmd, t.Name)
	fields := kinds.FieldsOf(t, kinds.OnUpdate)
	kinds.DefineFlags(cmd.Flags(), fields)
	var force, accepts, dryRun bool
	if t.Kind == messages.Kind_KIND_PROCESSOR {
		cmd.Long = "Update a processor.\n\n" + kinds.ProcessorRules
		kinds.SlotFlags(cmd.Flags())
		objects.DefineUnsetEnv(cmd.Flags())
		cmd.Flags().BoolVar(&force, "force", false, forceUsage)
		objects.AcceptChangesFlag(cmd.Flags(), &accepts)
		cmd.Flags().BoolVar(&dryRun, "dry-run", false, "with --shards, show the shards and the sockets that would stay at home, without changing anything")
	}
	c.CompleteFields(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		request, err := updateRequest(c, cmd, args, t, fields)
		if err != nil {
			return err
		}
		if dryRun {
			return previewShards(cmd, c, request)
		}
		net, err := c.Connect()
		if err != nil {
			return err
		}
		request.Force, request.AcceptChanges = force, accepts
		uploaded, err := uploadForUpdate(cmd.Context(), c, net, request)
		if err != nil {
			return err
		}
		updated, err := updateWithEnv(cmd, c, net, request)
		if err != nil {
			return withTypeMeant(uploaded.Explain(err), request)
		}
		tellIneffective(c, updated.Object, request.Fields)
		if slices.Contains(request.Fields, "socket.expire") && updated.Object.GetSocket().GetExpire() > 0 {
			objects.WarnAboutIdleActors(cmd.Context(), c, net, updated.Object)
		}
		if slices.Contains(request.Fields, "socket.per") && updated.Object.GetSocket().GetPer() != "" {
			noteUnkeyed(cmd.Context(), c, net, updated.Object.Name)
		}
		if slices.ContainsFunc(request.Fields, objects.PlacesSlots) {
			objects.NoteCPUShortage(cmd.Context(), c, updated.Object)
		}
		if slices.Contains(request.Fields, "socket.cron") || slices.Contains(request.Fields, "socket.interval") {
			tellSilent(cmd.Context(), c, updated.Object)
		}
		if p := updated.Object.GetProcessor(); slices.Contains(request.Fields, "processor.hasapi") && !p.GetHasapi() && p.GetEndpoint() != "" {
			c.Notef("the processor's functions are still served at %s; to stop serving them, pass --endpoint ''", p.GetEndpoint())
		}
		if slices.Contains(request.Fields, "processor.hasapi") || slices.Contains(request.Fields, "processor.endpoint") {
			openEndpoint(cmd.Context(), c, updated.Object)
		}
		if slices.Contains(request.Fields, "socket.home") {
			if err := objects.AwaitClass(cmd.Context(), c, net, updated.Object); err != nil {
				return err
			}
		}
		if !slices.Contains(request.Fields, objects.ShardsPath) {
			objects.NoteEscapes(cmd.Context(), c, net, updated.Object)
		} else if updated.Object, err = objects.AwaitShards(cmd.Context(), c, net, updated.Object); err != nil {
			return err
		}
		return objects.PrintUpdated(c, updated)
	}
	return cmd
}

func updateRequest(c *cli.CLI, cmd *cobra.Command, args []string, t kinds.Kind, fields []kinds.Field) (*messages.UpdateRequest, error) {
	name, err := command.Named(cmd, args)
	if err != nil {
		return nil, err
	}
	object := &messages.Object{Kind: t.Kind}
	paths, err := kinds.Fill(cmd, fields, object)
	if err != nil {
		return nil, err
	}
	if cmd.Flags().Changed("unset-env") && !slices.Contains(paths, objects.EnvPath) {
		paths = append(paths, objects.EnvPath)
	}
	if len(paths) == 0 && t.Kind == messages.Kind_KIND_PROCESSOR {
		return nil, messages.Errorf(messages.Invalid, cmd.CommandPath(), name, "nothing to change").
			WithHint("to deploy the latest commit, run: flowcli spawn -n %s", name)
	}
	if len(paths) == 0 {
		return nil, messages.Errorf(messages.Invalid, cmd.CommandPath(), name, "nothing to change").
			WithHint("specify at least one field; see %s --help", cmd.CommandPath())
	}
	objects.Unpin(c, object)
	return &messages.UpdateRequest{Kind: t.Kind, Name: name, Object: object, Fields: paths}, nil
}

// withTypeMeant completes the hint for a socket that gets a cron line beside its interval, or the other way round.
func withTypeMeant(err error, request *messages.UpdateRequest) error {
	s := request.Object.GetSocket()
	switch _, hint := cli.SplitError(err); {
	case !strings.Contains(hint, "--schedule-type"):
	case s.GetCron() == "" && s.GetInterval() != 0:
		return command.WithHint(err, "to replace the cron expression with the interval, add: --cron ''")
	case s.GetCron() != "" && s.GetInterval() == 0:
		return command.WithHint(err, "to replace the interval with the cron expression, add: --interval 0")
	}
	return err
}

// tellIneffective says why a schedule does not tick as it was just set.
func tellIneffective(c *cli.CLI, o *messages.Object, changed []string) {
	s := o.GetSocket()
	cron, interval := slices.Contains(changed, "socket.cron"), slices.Contains(changed, "socket.interval")
	if s.GetSchedulePaused() && (cron || interval || s.GetScheduled() && slices.Contains(changed, "socket.scheduled")) {
		c.Notef("the socket's schedule is still paused; to resume it, run: flowcli schedule resume %s", o.Name)
	}
	switch {
	case slices.Contains(changed, "socket.schedule_type"):
	case interval && !cron && s.GetInterval() != 0 && s.GetScheduleType() == "CRON":
		c.Notef("the socket still uses its cron expression; to use the interval, run: flowcli update socket %s --schedule-type INTERVAL", o.Name)
	case cron && !interval && s.GetCron() != "" && s.GetScheduleType() == "INTERVAL":
		c.Notef("the socket still uses its interval; to use the cron expression, run: flowcli update socket %s --schedule-type CRON", o.Name)
	}
}
