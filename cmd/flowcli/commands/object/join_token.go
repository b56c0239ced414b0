package object

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// newAddJoinToken returns the command that creates a join token. The token is never shown again.
func newAddJoinToken(c *cli.CLI, t kinds.Kind) *cobra.Command {
	cmd := addCommand(c, t)
	cmd.Short = "Create a token that lets worker nodes join the network"
	cmd.Long = `Add a join token, which lets worker nodes join the network, and print it. The token is shown
only once. Many worker nodes can join with the same token. They all belong to the
scheduler (a named group of nodes) that you set with --scheduler.

With --processor, the token is for external nodes instead. They are started with
'flow-node worker', and bring the code of that processor. A missing processor is created.
The token can deploy that processor, and reaches no other.

Keep the token secret. Anyone who has it can read the code, calls and secrets of the
scheduler's processors. When the token is deleted or expires, its nodes are disconnected.`
	cmd.Example = "flowcli add join-token shop --processor shop\nflowcli add join-token gpu-pool --scheduler gpu > token\nflowcli add join-token batch --for 30d --from-file token"
	flags := cmd.Flags()
	scheduler := flags.String("scheduler", "", `put the nodes that join with this token in this scheduler, which is a named group of nodes (default the scheduler named "default")`)
	processor := flags.String("processor", "", "create the token for the external nodes of this processor, and create the processor if it is missing")
	life := &flagvalue.Duration{DefaultUnit: time.Second}
	flags.Var(life, "for", "lifetime of the token, such as 30d (by default, the token never expires)")
	maxNodes := flags.Uint32("max-nodes", 0, "allow at most this many nodes to use the token at the same time (by default, only the network's limit of 1,000 applies)")
	file := flags.String("from-file", "", "read the token from this file instead of generating one; the token must be random text of at least 32 characters")
	c.CompleteFlag(cmd, "scheduler", c.CompleteNames(messages.Kind_KIND_SCHEDULER))
	c.CompleteFlag(cmd, "processor", c.CompleteNames(messages.Kind_KIND_PROCESSOR))
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		object, err := newObject(cmd, args, t)
		if err != nil {
			return err
		}
		if flags.Changed("processor") && *processor == "" { // the token would reach a whole pool
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--processor", "the name is empty")
		}
		token := &messages.JoinToken{Scheduler: *scheduler, Processor: *processor, MaxNodes: *maxNodes, Value: newJoinToken()}
		if flags.Changed("from-file") {
			if token.Value, err = command.ReadTokenFile(cmd, *file); err != nil {
				return err
			}
		}
		if flags.Changed("for") {
			token.Ends = time.Now().Add(life.Value).UnixMicro()
		}
		object.Spec = &messages.Object_JoinToken{JoinToken: token}
		if flags.Changed("from-file") {
			return create(cmd.Context(), c, object)
		}
		made, err := createObject(cmd.Context(), c, object)
		if err != nil {
			return err
		}
		expiry := made.Object.GetJoinToken().GetEnds()
		if c.Structured() {
			return c.WriteDocument(document.Object{{Name: "token", Value: token.Value}, {Name: "id", Value: made.Object.Id}, {Name: "name", Value: made.Object.Name}, {Name: "ends", Value: document.OrNull(view.Clock(expiry))}})
		}
		use := "save it in a file for flow-node --role worker --join-token FILE"
		if *processor != "" {
			use = "pass it to flow-node worker as FLOW_WORKER_TOKEN"
		}
		c.Notef("created join token %s (expires: %s). It is shown only once; %s", made.Object.Name, kinds.ExpiryText(expiry), use)
		_, err = fmt.Fprintln(c.Out, token.Value)
		return err
	}
	return cmd
}

// newJoinToken returns a random token. Its prefix makes a leaked token easy to detect.
func newJoinToken() string {
	random := make([]byte, 32)
	rand.Read(random)
	return "flowjoin_" + hex.EncodeToString(random)
}
