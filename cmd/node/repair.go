package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/internal/node/repair"
)

const repairHelp = `flow-node repair replaces a server's data with a new copy from the other servers.

  flow-node repair --data DIR                 repair a damaged or diverged server
  flow-node repair --data DIR --join INVITE   also fetch the network secret, or change the network

A damaged server usually repairs itself. Use this command when the server's log or "flowcli doctor"
recommends it. Run it on the server's machine, as root or as the server's user. The server can be
running, parked or stopped.

The server moves its data to DIR/damaged, and joins again under its name with a new ID. It deletes
the old data when it has caught up. If the disk is too small for both copies and the other servers
are healthy, it deletes the old data first. The data of another network is moved to DIR/foreign, and
is never deleted.

The server refuses the repair if the other servers have no quorum without it. A running server
first waits for other repairs and replacements, and for the other servers to verify their files.

Flags:
`

// repairData implements "node repair".
func repairData(args []string, env func(string) (string, bool)) int {
	f := pflag.NewFlagSet("node repair", pflag.ContinueOnError)
	f.SortFlags = false
	data := f.String("data", "", "data `directory` of the server")
	join := f.String("join", "", "an `invitation` from \"flowcli node invite\", or the gossip address of a server if the network has no secret")
	withoutJoin := func(name string) (string, bool) { // in a container, FLOW_JOIN is the server's own setting
		if name == "FLOW_JOIN" {
			return "", false
		}
		return env(name)
	}
	if code, done := parseCommand("repair", repairHelp, f, args, withoutJoin, 0); done {
		return code
	}
	if words := strings.Fields(*join); len(words) > 0 { // the whole line of "flowcli node invite" is accepted
		*join = words[len(words)-1]
	}
	outcome, err := requestRepair(*data, *join)
	if err != nil {
		fmt.Fprintf(os.Stderr, "node repair: %v\n", err)
		return 1
	}
	fmt.Println(outcome)
	return 0
}

func requestRepair(dir, join string) (outcome string, err error) {
	request, path, err := repair.Submit(dir, join)
	if err != nil {
		return "", err
	}
	if err := ownerOf(dir).chown(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", err
	}
	request.OnWait = func(obstacle string) { fmt.Fprintln(os.Stderr, "waiting, because "+obstacle) }
	const started = "the repair has started; `flowcli doctor` shows when the server has caught up\n"
	switch reply, err := request.Await(context.Background(), dir); {
	case errors.Is(err, repair.ErrNoServer):
		return "no server is running on " + dir + "; start it with its usual flags, and it will repair itself", nil
	case err != nil:
		return "", err
	case reply.Refusal != "":
		return "", errors.New("the server refused the repair: " + reply.Refusal)
	case reply.Waiting != "":
		return "the repair has not started yet, because " + reply.Obstacle + "\nthe server keeps the request, and logs its decision; to cancel it, delete " + path, nil
	case reply.Foreign:
		return started + "the old data may belong to another network, so it stays in " + reply.OldFiles + " until you delete it", nil
	case reply.OldFiles == "":
		return started + "the old data is deleted first, because the disk has no space for a second copy", nil
	default:
		return started + "until then, the old data stays in " + reply.OldFiles, nil
	}
}
