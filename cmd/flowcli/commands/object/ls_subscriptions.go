package object

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

func newLsSubscriptions(c *cli.CLI) *cobra.Command {
	return &cobra.Command{
		Use:     "subscriptions [TOPIC]",
		Aliases: []string{"subscription"},
		Short:   "Show the subscribers of topics, and their backlogs",
		Long: `List the functions and methods that subscribe to topics.

The backlog counts a subscriber's unfinished calls, including those of its other topics
and direct calls.`,
		Example:           "flowcli ls subscriptions\nflowcli ls subscriptions shop.orders",
		Args:              command.AtMostOne,
		ValidArgsFunction: c.CompleteNames(messages.Kind_KIND_QUEUE),
		RunE: func(cmd *cobra.Command, args []string) error {
			net, err := c.ConnectToRead()
			if err != nil {
				return err
			}
			var topic string
			if len(args) > 0 {
				found, err := net.Get(cmd.Context(), messages.Kind_KIND_QUEUE, args[0])
				if err != nil {
					return err
				}
				topic = found.Object.Name
			}
			all, err := readSubscriptions(cmd.Context(), net, topic)
			if err != nil {
				return err
			}
			return writeSubscriptions(c, all)
		},
	}
}

// subscription is a row of the list.
type subscription struct {
	*messages.Subscription
	socket  *messages.Object
	backlog int64
}

// readSubscriptions returns the subscriptions to a topic, or all of them if topic is empty.
func readSubscriptions(ctx context.Context, net *client.Client, topic string) (all []subscription, err error) {
	_, err = cli.ForEachObject(ctx, net, &messages.ListRequest{Kind: messages.Kind_KIND_SOCKET}, cli.MaxListed, func(o *messages.Object) {
		for _, s := range o.GetSocket().GetSubscriptions() {
			if !o.GetSocket().Deleting && (topic == "" || s.Topic == topic) {
				all = append(all, subscription{Subscription: s, socket: o})
			}
		}
	})
	if err != nil {
		return nil, err
	}
	for i, s := range all {
		found, err := net.Get(ctx, messages.Kind_KIND_SOCKET, s.socket.Id)
		if err != nil {
			return nil, err
		}
		all[i].backlog = found.Held
	}
	slices.SortStableFunc(all, func(a, b subscription) int { return cmp.Compare(a.Topic, b.Topic) })
	return all, nil
}

func writeSubscriptions(c *cli.CLI, all []subscription) error {
	list := []document.Object{}
	var rows [][]string
	for _, s := range all {
		paused, status := s.socket.GetSocket().CallsPaused, "active"
		if paused {
			status = "paused"
		}
		rows = append(rows, []string{s.Topic, s.socket.Name, s.Binding, s.Actor, strconv.FormatInt(s.backlog, 10), status})
		list = append(list, document.Object{{Name: "topic", Value: s.Topic}, {Name: "socket", Value: s.socket.Name}, {Name: "binding", Value: document.OrNull(s.Binding)},
			{Name: "actor", Value: document.OrNull(s.Actor)}, {Name: "backlog", Value: s.backlog}, {Name: "paused", Value: paused}})
	}
	if c.Structured() {
		return c.WriteRows(document.Object{{Name: "subscriptions", Value: list}})
	}
	return c.WriteTable([]string{"Topic", "Socket", "Binding", "Actor", "Backlog", "Status"}, rows)
}
