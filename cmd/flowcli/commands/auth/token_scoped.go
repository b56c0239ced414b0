package auth

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// scopeFlags are the flags with which "token add" creates a scoped token.
type scopeFlags struct {
	flags   *pflag.FlagSet
	actor   string
	metrics string
	request messages.CreateScopedTokenRequest
}

func addScopeFlags(flags *pflag.FlagSet) *scopeFlags {
	s := &scopeFlags{flags: flags}
	flags.StringVar(&s.actor, "actor", "", "create a scoped token for this actor, as CLASS/ID")
	flags.StringSliceVar(&s.request.Methods, "methods", nil, "with --actor, comma-separated methods that the token can call")
	flags.BoolVar(&s.request.Watch, "watch", false, "with --actor, let the token read the actor's notifications")
	flags.BoolVar(&s.request.History, "history", false, "with --watch, let the token also read earlier notifications")
	flags.BoolVar(&s.request.Visit, "visit", false, "with --actor, let the holder's subscriptions count as a visit")
	flags.BoolVar(&s.request.Presence, "presence", false, "with --visit, let the holder set its visit's presence")
	flags.StringVar(&s.metrics, "metrics", "", `create a scoped token for this query of metrics, as JSON, such as '{"sockets": ["shop.pay"]}'`)
	flags.StringVar(&s.request.Call, "call", "", "create a scoped token for this call's progress, items and result")
	flags.StringVar(&s.request.Subject, "subject", "", "ID of the end user who gets the scoped token (required with --methods and --visit)")
	return s
}

// given reports whether any of the flags is present. An empty value must not result in an unscoped token.
func (s *scopeFlags) given() bool {
	return slices.ContainsFunc([]string{"actor", "methods", "watch", "history", "visit", "presence", "metrics", "call", "subject"}, s.flags.Changed)
}

func addScopedToken(c *cli.CLI, cmd *cobra.Command, s *scopeFlags, life time.Duration) (err error) {
	for _, name := range []string{"user", "name", "on", "for-ever", "description", "from-file"} {
		if s.flags.Changed(name) {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "--%s does not apply to a scoped token", name)
		}
	}
	m := &s.request
	m.Class, m.ActorId, _ = strings.Cut(s.actor, "/")
	if s.flags.Changed("metrics") {
		m.Metrics = new(messages.QueryMetricsRequest)
		if err := protojson.Unmarshal([]byte(s.metrics), m.Metrics); err != nil {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "--metrics is not a query of metrics: %v", err).WithHint(`write JSON, such as '{"sockets": ["shop.pay"]}'`)
		}
	} else if (s.actor == "") == (m.Call == "") || s.actor != "" && m.ActorId == "" {
		return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "a scoped token needs either --actor CLASS/ID or --call ID")
	}
	if m.Lifetime = life.Milliseconds(); m.Lifetime <= 0 && s.flags.Changed("for") {
		return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "--for must be greater than 0")
	}
	if m.Call != "" {
		if m.Call, err = calls.Resolve(c, cmd, m.Call); err != nil {
			return err
		}
	}
	net, err := c.Connect()
	if err != nil {
		return err
	}
	created, err := rpc.CreateScopedToken(cmd.Context(), net, m)
	if err != nil {
		return err
	}
	if c.Structured() {
		return c.WriteDocument(document.Object{{Name: "token", Value: created.Token}, {Name: "ends", Value: view.Clock(created.Ends)}})
	}
	c.Notef("created a scoped token that is valid until %s:", time.UnixMicro(created.Ends).Format(time.DateTime))
	_, err = fmt.Fprintln(c.Out, created.Token)
	return err
}
