package main

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/messages"
)

// maxConcurrentRequests limits the concurrent requests of a command that acts on many calls.
const maxConcurrentRequests = 16

// callFilter holds the filter flags shared by all commands that act on many calls.
type callFilter struct {
	unfinished     bool
	tracking, task string
	socket         string
	states         []string
	tags           pairsValue
	since          sinceValue
	search         callSearch
}

func (f *callFilter) define(c *cli, cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.BoolVar(&f.unfinished, "unfinished", false, "select only calls that have not completed")
	flags.StringVar(&f.tracking, "tracking", "", "filter by tracking ID, which a call shares with all calls that it triggers")
	flags.StringVar(&f.task, "task", "", "filter by task")
	f.defineSince(cmd)
	f.defineTag(cmd)
	f.search.define(cmd)
	flags.StringSliceVar(&f.states, "state", nil, "filter by state: queued, running, finished, failed, cancelled or expired")
	for long, short := range map[string]string{"unfinished": "u", "tracking": "t", "task": "tk"} {
		argv.Short(flags, long, short)
	}
	if flags.Lookup("socket") == nil {
		flags.StringVar(&f.socket, "socket", "", "filter by socket")
		argv.Short(flags, "socket", "s")
	}
	c.completeFields(cmd)
	c.register(cmd, "state", cobra.FixedCompletions([]string{"queued", "running", "finished", "failed", "cancelled", "expired"}, cobra.ShellCompDirectiveNoFileComp))
}

func (f *callFilter) defineSince(cmd *cobra.Command) {
	f.since.now = time.Now
	cmd.Flags().Var(&f.since, "since", "select calls received since this time: a duration such as 90min, or a UTC timestamp such as 2026-01-31")
}

func (f *callFilter) defineTag(cmd *cobra.Command) {
	cmd.Flags().Var(&f.tags, "tag", "filter by tag, such as order=7; repeat the flag to select calls that have all of the tags")
}

func (f *callFilter) given() bool {
	return f.search.given() || f.since.text != "" || f.unfinished || f.tracking != "" || f.task != "" || f.socket != "" || len(f.states)+len(f.tags.words) > 0
}

// request builds a query for the matching calls, with the maximum page size.
func (f *callFilter) request(ctx context.Context, net *client.Client) (*callQuery, error) {
	request := &messages.ListCallsRequest{
		Socket: objectName(f.socket), Tracking: f.tracking, States: f.states, Unfinished: f.unfinished, Since: f.since.micros(), Rows: messages.MaxPageRows,
		Tags: f.tags.words,
	}
	if len(request.Tags) > 0 && f.search.given() {
		return nil, messages.Errorf(messages.Invalid, "list calls", "", "--tag cannot be used with --text, --type or --until")
	}
	var err error
	if request.Tracking, err = expandID(ctx, net, f.tracking); err != nil {
		return nil, err
	}
	if f.task != "" {
		socket, err := socketOfTask(ctx, net, f.task)
		if err != nil {
			return nil, err
		}
		request.Socket = socket
	}
	if f.search.given() {
		return &callQuery{request, &f.search}, nil
	}
	return &callQuery{request, nil}, nil
}

// everyCall passes each page of matching calls to see.
func everyCall(ctx context.Context, net *client.Client, request *messages.ListCallsRequest, see func([]*messages.CallInfo) error) error {
	for request.NoTotal = true; ; {
		page, err := net.ListCalls(ctx, request)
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

// forEachConcurrently runs do concurrently for each call. It waits for all of them, and returns their
// errors joined.
func forEachConcurrently(calls []*messages.CallInfo, do func(i int) error) error {
	var wait sync.WaitGroup
	var mu sync.Mutex // guards first
	var first error
	next := make(chan int)
	for range min(maxConcurrentRequests, len(calls)) {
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

// withArguments fetches the arguments of calls, which lists omit.
func withArguments(ctx context.Context, net *client.Client, calls []*messages.CallInfo) error {
	return forEachConcurrently(calls, func(i int) error {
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

// takesCalls makes a command accept either one call ID or a filter.
func (c *cli) takesCalls(cmd *cobra.Command, one func(cmd *cobra.Command, id string) error, many func(cmd *cobra.Command, net *client.Client, wanted *callQuery) error) {
	c.takesCall(cmd, one)
	c.takesFilters(cmd, many)
}

// takesFilters makes a command about one call accept a filter instead.
func (c *cli) takesFilters(cmd *cobra.Command, many func(cmd *cobra.Command, net *client.Client, wanted *callQuery) error) {
	f := &callFilter{}
	cmd.Flags().Lookup("socket").Usage = "select only calls to this socket; you can then pass an idempotency key instead of a call ID"
	f.define(c, cmd)
	alone := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		f.socket = cmd.Flag("socket").Value.String()
		named := len(args) > 0 || cmd.Flag("id").Changed
		others := slices.ContainsFunc([]string{"unfinished", "tracking", "task", "state", "since", "text", "type", "until", "tag"}, func(name string) bool { return cmd.Flag(name).Changed })
		switch {
		case named && others:
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "an ID and a filter cannot be used together")
		case named || !f.given():
			return alone(cmd, args)
		}
		net, err := c.connect()
		if err != nil {
			return err
		}
		request, err := f.request(cmd.Context(), net)
		if err != nil {
			return err
		}
		return many(cmd, net, request)
	}
}
