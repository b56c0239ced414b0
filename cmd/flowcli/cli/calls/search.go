package calls

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// searchRows is the maximum number of calls that one search request returns.
const searchRows = 100

// Search holds the filters that have no index and need a scan.
type Search struct {
	text, kind string
	until      flagvalue.Since
	actor      *cli.Actor // nil selects the calls of all actors and functions
	arguments  argumentFlag
}

func (s *Search) Define(cmd *cobra.Command) {
	s.until.Now = time.Now
	flags := cmd.Flags()
	flags.StringVar(&s.text, "text", "", "search IDs, names, arguments, results and errors for this text, ignoring case; arguments and results over 256 KiB are not searched")
	flags.Var(&s.arguments, "argument", "with --socket, select calls that were sent with exactly this argument, such as tenant=acme or order.customer=7")
	flags.StringVar(&s.kind, "type", "", "filter by exception class, such as ValueError; subclasses also match, and the module name is optional")
	flags.Var(&s.until, "until", "select calls received before this time, in the same format as --since")
}

func (s *Search) given() bool {
	return s.text != "" || s.kind != "" || s.until.Text != "" || len(s.arguments) > 0
}

// Query is a list request with an optional search.
type Query struct {
	*messages.ListCallsRequest
	Search *Search // nil selects all listed calls
	outage *outage // if set, ForEachMatch omits the calls that it skips
}

// Lister returns the query's Lister. Only commands that display calls have a query without an outage.
func (q *Query) Lister(c *cli.CLI, net *client.Client) Lister {
	if q.outage == nil {
		return ForDisplay(c, net)
	}
	return onStale(net, func(partition messages.GroupID) { q.outage.lost[partition] = true })
}

// ForEachMatch passes each page of calls that match the query to see.
func ForEachMatch(ctx context.Context, c *cli.CLI, net *client.Client, wanted *Query, see func([]*messages.CallInfo) error) error {
	if wanted.outage != nil {
		see = wanted.outage.filter(ctx, see)
	}
	lister := wanted.Lister(c, net)
	if wanted.Search == nil {
		return ForEachPage(ctx, lister, wanted.ListCallsRequest, see)
	}
	filters, err := wanted.Search.arguments.filters(ctx, net, wanted.Socket)
	if err != nil {
		return err
	}
	if wanted.Search.text != "" {
		c.Notef("--text does not search arguments and results over 256 KiB")
	}
	see = filterByArguments(ctx, net, filters, see)
	if wanted.Stalled {
		return forEachStalled(ctx, net, lister, wanted, see)
	}
	if err := lister.CheckQuorums(ctx); err != nil {
		return err
	}
	list, looked := wanted.ListCallsRequest, int64(0)
	request := &messages.FindCallsRequest{Text: wanted.Search.text, Type: wanted.Search.kind, Until: wanted.Search.until.Micros(), Since: list.Since,
		Socket: list.Socket, States: list.States, Unfinished: list.Unfinished, Tracking: list.Tracking, Rows: searchRows,
		Arguments: list.Arguments || len(filters) > 0}
	for {
		page, err := wanted.find(ctx, net, request)
		if request.Arguments && messages.CodeOf(err) == messages.ErrorCode_UPGRADE_REQUIRED {
			request.Arguments = false
			continue
		}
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
		if looked += page.Looked; cli.IsTerminal(c.Err) {
			c.Notef("searched %d of about %d calls, back to %s", looked, max(page.Total, looked), view.Clock(page.Reached))
		}
	}
}

// find returns the next page of a search. Nodes select an actor's calls only by its ID, which actors of
// other classes can share.
func (q *Query) find(ctx context.Context, net *client.Client, request *messages.FindCallsRequest) (*messages.FindCallsResponse, error) {
	actor := q.Search.actor
	if actor == nil {
		return net.FindCalls(ctx, request)
	}
	request.MailboxKey, request.Tags = actor.ID, q.Tags
	page, err := net.FindCalls(ctx, request)
	if err == nil {
		page.Calls = slices.DeleteFunc(page.Calls, func(call *messages.CallInfo) bool { return !actor.HasCall(call) })
	}
	return page, err
}

// errPageFull ends a search once a page is full.
var errPageFull = errors.New("the search stopped after one full page of results")

// searchPage returns one page of search results. It stops when the page is full, so the total counts only
// the matches found so far.
func searchPage(ctx context.Context, c *cli.CLI, net *client.Client, wanted *Query, rows, page int) (*messages.ListCallsResponse, error) {
	answer, end := &messages.ListCallsResponse{}, rows*page
	err := ForEachMatch(ctx, c, net, wanted, func(calls []*messages.CallInfo) error {
		answer.Calls = append(answer.Calls, calls...)
		if len(answer.Calls) > end {
			return errPageFull
		}
		return nil
	})
	if err != nil && !errors.Is(err, errPageFull) {
		return nil, err
	}
	answer.Total = int64(len(answer.Calls))
	answer.Calls = answer.Calls[min(end-rows, len(answer.Calls)):min(end, len(answer.Calls))]
	return answer, nil
}
