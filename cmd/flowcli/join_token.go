package main

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

var joinTokenColumns = standard(
	reference("Scheduler", messages.Kind_KIND_SCHEDULER, func(o *messages.Object) string { return o.GetJoinToken().GetScheduler() }),
	text("Expires", func(o *messages.Object) string { return ends(o.GetJoinToken().GetEnds()) }),
	reference("Processor", messages.Kind_KIND_PROCESSOR, func(o *messages.Object) string { return o.GetJoinToken().GetProcessor() }),
)

// newAddJoinToken returns the command that creates a join token. The token is never shown again.
func newAddJoinToken(c *cli, t thing) *cobra.Command {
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
	life := &durationValue{bare: second}
	flags.Var(life, "for", "lifetime of the token, such as 30d (by default, the token never expires)")
	maxNodes := flags.Uint32("max-nodes", 0, "allow at most this many nodes to use the token at the same time (by default, only the network's limit of 1,000 applies)")
	file := flags.String("from-file", "", "read the token from this file instead of generating one; the token must be random text of at least 32 characters")
	c.register(cmd, "scheduler", c.completeNames(messages.Kind_KIND_SCHEDULER))
	c.register(cmd, "processor", c.completeNames(messages.Kind_KIND_PROCESSOR))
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
			if token.Value, err = readTokenFile(cmd, *file); err != nil {
				return err
			}
		}
		if flags.Changed("for") {
			token.Ends = time.Now().Add(life.time).UnixMicro()
		}
		object.Spec = &messages.Object_JoinToken{JoinToken: token}
		if flags.Changed("from-file") {
			return c.create(cmd.Context(), object)
		}
		made, err := c.createObject(cmd.Context(), object)
		if err != nil {
			return err
		}
		expiry := made.Object.GetJoinToken().GetEnds()
		if c.structured() {
			return c.write(document.Object{{Name: "token", Value: token.Value}, {Name: "id", Value: made.Object.Id}, {Name: "name", Value: made.Object.Name}, {Name: "ends", Value: orNull(clock(expiry))}})
		}
		use := "save it in a file for flow-node --role worker --join-token FILE"
		if *processor != "" {
			use = "pass it to flow-node worker as FLOW_WORKER_TOKEN"
		}
		c.notef("created join token %s (expires: %s). It is shown only once; %s", made.Object.Name, ends(expiry), use)
		_, err = fmt.Fprintln(c.out, token.Value)
		return err
	}
	return cmd
}

// readTokenFile returns the token in the file that --from-file names.
func readTokenFile(cmd *cobra.Command, path string) (string, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return "", messages.Errorf(messages.Invalid, cmd.CommandPath(), "--from-file", "%v", err)
	}
	token := strings.TrimSpace(string(text))
	if token == "" {
		return "", messages.Errorf(messages.Invalid, cmd.CommandPath(), "--from-file", "the file %s is empty", path)
	}
	return token, nil
}

// newJoinToken returns a random token. Its prefix makes a leaked token easy to detect.
func newJoinToken() string {
	random := make([]byte, 32)
	rand.Read(random)
	return "flowjoin_" + hex.EncodeToString(random)
}
