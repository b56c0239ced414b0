package calls

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// DeadFilter chooses dead letters.
type DeadFilter struct {
	outage *outage // if set, ForEachBatch omits the letters that it skips

	socket, kind   string
	since          flagvalue.Duration
	Tracking, task string
	States         []string
}

func (f *DeadFilter) Define(c *cli.CLI, cmd *cobra.Command) {
	f.since.DefaultUnit = time.Second
	flags := cmd.Flags()
	flags.StringVar(&f.socket, "socket", "", "filter by socket")
	flags.StringVar(&f.kind, "type", "", "filter by exception class, or by a built-in error type such as timeout, quarantined, expired or dead_letter; subclasses also match, and the module name is optional")
	flags.Var(&f.since, "since", "select dead letters that are no older than this, in seconds or with a unit")
	flags.StringVar(&f.Tracking, "tracking", "", "filter by tracking ID, which a call shares with all calls that it triggers")
	flags.StringVar(&f.task, "task", "", "filter by task")
	flags.StringSliceVar(&f.States, "state", nil, "filter by state: failed or expired")
	argv.Short(flags, "socket", "s")
	argv.Short(flags, "tracking", "t")
	argv.Short(flags, "task", "tk")
	c.CompleteFlag(cmd, "state", cobra.FixedCompletions([]string{"failed", "expired"}, cobra.ShellCompDirectiveNoFileComp))
	c.CompleteFields(cmd)
}

func (f *DeadFilter) Given(cmd *cobra.Command) bool {
	return slices.ContainsFunc([]string{"socket", "type", "since", "tracking", "task", "state"}, func(name string) bool { return cmd.Flag(name).Changed })
}

// Resolve finds the socket of a task, and refuses states that no dead letter has.
func (f *DeadFilter) Resolve(ctx context.Context, net *client.Client) (err error) {
	for i, state := range f.States {
		if f.States[i] = strings.ToLower(state); f.States[i] != "failed" && f.States[i] != "expired" {
			return messages.Errorf(messages.Invalid, "filter dead letters", "--state "+state, "invalid state: a dead letter's state must be failed or expired")
		}
	}
	if f.Tracking, err = ExpandID(ctx, net, f.Tracking); err == nil && f.task != "" {
		f.socket, err = socketOfTask(ctx, net, f.task)
	}
	return err
}

// chooses says whether a letter is chosen by what the network does not filter by.
func (f *DeadFilter) chooses(l *messages.DeadInfo) bool {
	return (f.Tracking == "" || l.Call.Tracking == f.Tracking) && (len(f.States) == 0 || slices.Contains(f.States, view.CallState(l.Call)))
}

func (f *DeadFilter) Request(rows int) *messages.ListDeadRequest {
	m := &messages.ListDeadRequest{Socket: command.ObjectName(f.socket), Type: f.kind, Rows: int32(rows)}
	if f.since.Value > 0 {
		m.Since = time.Now().Add(-f.since.Value).UnixMicro()
	}
	return m
}

// SkipLost makes a command that changes dead letters skip those in partitions without a quorum. The command passes its
// error, which may be nil, through the returned function.
func (f *DeadFilter) SkipLost(net *client.Client, op string) func(error) error {
	f.outage = &outage{net: net}
	return func(err error) error { return f.outage.report(op, err) }
}

// ForEachBatch gives the letters that a filter chooses, some at a time, to what is to be
// done with them. What dies meanwhile is not among them.
func (f *DeadFilter) ForEachBatch(ctx context.Context, net *client.Client, what string, do func([]*messages.DeadInfo) error) error {
	if err := f.Resolve(ctx, net); err != nil {
		return err
	}
	if f.outage != nil {
		f.outage.noteList(ctx)
	}
	for request := f.Request(messages.MaxDead); ; {
		page, err := net.ListDead(ctx, request)
		if err != nil {
			return command.WithOperation(what+" dead letters of", err)
		}
		letters := slices.DeleteFunc(page.Letters, func(l *messages.DeadInfo) bool {
			return !f.chooses(l) || f.outage != nil && f.outage.skips(ctx, l.Call.Id)
		})
		if len(letters) > 0 {
			if err := do(letters); err != nil {
				return err
			}
		}
		if request.PageToken = page.NextPageToken; request.PageToken == "" {
			return nil
		}
	}
}

// InOrder gives the ids of the letters that a filter chooses, in the order in which
// they came: an ordered socket is to run them so. They may have died in another one.
func (f *DeadFilter) InOrder(ctx context.Context, net *client.Client) (ids []string, err error) {
	type came struct {
		received int64
		place    uint64
		id       string
	}
	var all []came
	err = f.ForEachBatch(ctx, net, "redrive", func(letters []*messages.DeadInfo) error {
		for _, l := range letters {
			all = append(all, came{l.Call.Received, l.Place, l.Call.Id})
		}
		return nil
	})
	slices.SortFunc(all, func(a, b came) int { return cmp.Or(cmp.Compare(a.received, b.received), cmp.Compare(a.place, b.place)) })
	for _, l := range all {
		ids = append(ids, l.id)
	}
	return ids, err
}

// Page gives one page of the letters that are chosen.
func (f *DeadFilter) Page(ctx context.Context, net *client.Client, rows, page int) (*messages.ListDeadResponse, error) {
	if err := f.Resolve(ctx, net); err != nil {
		return nil, err
	}
	if f.Tracking != "" || len(f.States) > 0 || rows > messages.MaxDead {
		return f.sifted(ctx, net, rows, page)
	}
	request := f.Request(rows)
	found, err := net.ListDead(ctx, request)
	for n := 1; n < page && err == nil; n++ {
		if request.PageToken = found.NextPageToken; request.PageToken == "" {
			return &messages.ListDeadResponse{}, nil
		}
		found, err = net.ListDead(ctx, request)
	}
	return found, err
}

// sifted is page for what the network does not filter by.
func (f *DeadFilter) sifted(ctx context.Context, net *client.Client, rows, page int) (*messages.ListDeadResponse, error) {
	found, skip := &messages.ListDeadResponse{}, (page-1)*rows
	for request := f.Request(messages.MaxDead); ; {
		next, err := net.ListDead(ctx, request)
		if err != nil {
			return nil, err
		}
		for _, l := range next.Letters {
			switch {
			case !f.chooses(l):
			case skip > 0:
				skip--
			case len(found.Letters) == rows:
				found.NextPageToken = l.Call.Id // there are more
				return found, nil
			default:
				found.Letters = append(found.Letters, l)
			}
		}
		if request.PageToken = next.NextPageToken; request.PageToken == "" {
			return found, nil
		}
	}
}
