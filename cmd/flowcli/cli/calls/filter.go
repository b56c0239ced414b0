package calls

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

// MaxConcurrentRequests limits the concurrent requests of a command that acts on many calls.
const MaxConcurrentRequests = 16

// Filter holds the filter flags shared by all commands that act on many calls.
type Filter struct {
	Unfinished     bool
	Stalled        bool
	Tracking, Task string
	Socket         string
	States         []string
	tags           flagvalue.Pairs
	since          flagvalue.Since
	Search         Search
}

func (f *Filter) define(c *cli.CLI, cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.BoolVar(&f.Unfinished, "unfinished", false, "select only calls that have not completed")
	flags.StringVar(&f.Tracking, "tracking", "", "filter by tracking ID, which a call shares with all calls that it triggers")
	flags.StringVar(&f.Task, "task", "", "filter by task")
	f.DefineSince(cmd)
	f.DefineTag(cmd)
	f.Search.Define(cmd)
	flags.StringSliceVar(&f.States, "state", nil, "filter by state: queued, running, finished, failed, cancelled or expired")
	for long, short := range map[string]string{"unfinished": "u", "tracking": "t", "task": "tk"} {
		argv.Short(flags, long, short)
	}
	if flags.Lookup("socket") == nil {
		flags.StringVar(&f.Socket, "socket", "", "filter by socket")
		argv.Short(flags, "socket", "s")
	}
	c.CompleteFields(cmd)
	c.CompleteFlag(cmd, "state", cobra.FixedCompletions([]string{"queued", "running", "finished", "failed", "cancelled", "expired"}, cobra.ShellCompDirectiveNoFileComp))
}

func (f *Filter) DefineSince(cmd *cobra.Command) {
	f.since.Now = time.Now
	cmd.Flags().Var(&f.since, "since", "select calls received since this time: a duration such as 90min, or a UTC timestamp such as 2026-01-31")
}

func (f *Filter) DefineTag(cmd *cobra.Command) {
	cmd.Flags().Var(&f.tags, "tag", "filter by tag, such as order=7; repeat the flag to select calls that have all of the tags")
}

// Tags returns the values of --tag.
func (f *Filter) Tags() []string { return f.tags.Items }

func (f *Filter) given() bool {
	return f.Search.given() || f.since.Text != "" || f.Unfinished || f.Stalled || f.Tracking != "" || f.Task != "" || f.Socket != "" || len(f.States)+len(f.tags.Items) > 0
}

// request builds a query for the matching calls, with the maximum page size.
func (f *Filter) request(ctx context.Context, net *client.Client) (*Query, error) {
	request := &messages.ListCallsRequest{
		Socket: command.ObjectName(f.Socket), Tracking: f.Tracking, States: f.States, Unfinished: f.Unfinished, Since: f.since.Micros(), Rows: messages.MaxPageRows,
		Tags: f.tags.Items, Stalled: f.Stalled,
	}
	if len(request.Tags) > 0 && f.Search.given() && !f.Stalled {
		return nil, messages.Errorf(messages.Invalid, "list calls", "", "--tag cannot be used with --text, --type, --until or --argument")
	}
	var err error
	if request.Tracking, err = ExpandID(ctx, net, f.Tracking); err != nil {
		return nil, err
	}
	if f.Task != "" {
		socket, err := socketOfTask(ctx, net, f.Task)
		if err != nil {
			return nil, err
		}
		request.Socket = socket
	}
	if f.Search.given() || f.Search.actor != nil || f.Stalled && (request.Since != 0 || len(f.States) > 0) {
		return &Query{ListCallsRequest: request, Search: &f.Search}, nil
	}
	return &Query{ListCallsRequest: request, Search: nil}, nil
}

// ForEachPage passes each page of matching calls to see.
func ForEachPage(ctx context.Context, list Lister, request *messages.ListCallsRequest, see func([]*messages.CallInfo) error) error {
	for request.NoTotal = true; ; {
		page, err := list(ctx, request)
		if err != nil {
			return err
		}
		if len(page.Calls) > 0 {
			if err := see(page.Calls); err != nil {
				return err
			}
		}
		if request.PageToken = page.NextPageToken; request.PageToken == "" {
			return nil
		}
	}
}

// ForEachConcurrently runs do concurrently for each call. It waits for all of them, and returns their
// errors joined.
func ForEachConcurrently(calls []*messages.CallInfo, do func(i int) error) error {
	var wait sync.WaitGroup
	var mu sync.Mutex // guards first
	var first error
	next := make(chan int)
	for range min(MaxConcurrentRequests, len(calls)) {
		wait.Go(func() {
			for i := range next {
				if err := do(i); err != nil {
					mu.Lock()
					first = errors.Join(first, err)
					mu.Unlock()
				}
			}
		})
	}
	for i := range calls {
		next <- i
	}
	close(next)
	wait.Wait()
	return first
}

// withArguments fetches the arguments that a list has omitted.
func withArguments(ctx context.Context, net *client.Client, calls []*messages.CallInfo) error {
	return ForEachConcurrently(calls, func(i int) error {
		if calls[i].Arguments != nil {
			return nil
		}
		call, err := net.GetCall(ctx, calls[i].Id, true)
		switch {
		case errors.Is(err, messages.NotFound) || errors.Is(err, messages.Gone): // deleted since it was listed
			return nil
		case err == nil:
			calls[i].Arguments = call.Arguments
		}
		return err
	})
}

// TakesCalls makes a command accept either one call ID or a filter.
func TakesCalls(c *cli.CLI, cmd *cobra.Command, one func(cmd *cobra.Command, id string) error, many func(cmd *cobra.Command, net *client.Client, wanted *Query) error) {
	TakesCall(c, cmd, one)
	TakesFilters(c, cmd, many)
}

// TakesFilters makes a command about one call accept a filter instead.
func TakesFilters(c *cli.CLI, cmd *cobra.Command, many func(cmd *cobra.Command, net *client.Client, wanted *Query) error) {
	f := &Filter{}
	cmd.Flags().Lookup("socket").Usage = "select only calls to this socket; you can then pass an idempotency key instead of a call ID"
	f.define(c, cmd)
	alone := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		f.Socket = cmd.Flag("socket").Value.String()
		f.Stalled, _ = cmd.Flags().GetBool("stalled") // only some commands have it
		named := len(args) > 0 || cmd.Flag("id").Changed
		if cmd.Annotations[OnlyStalled] != "" && f.given() {
			f.Stalled = true
		}
		others := slices.ContainsFunc([]string{"unfinished", "tracking", "task", "state", "since", "text", "argument", "type", "until", "tag"}, func(name string) bool { return cmd.Flag(name).Changed })
		switch {
		case named && others:
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "an ID and a filter cannot be used together")
		case named || !f.given():
			return alone(cmd, args)
		}
		net, err := c.Connect()
		if err != nil {
			return err
		}
		request, err := f.request(cmd.Context(), net)
		if err != nil {
			return err
		}
		request.outage = &outage{net: net}
		request.outage.noteList(cmd.Context()) // also if the command only counts the matches, and finds none
		err = many(cmd, net, request)
		return request.outage.report(cmd.CommandPath(), err)
	}
}
