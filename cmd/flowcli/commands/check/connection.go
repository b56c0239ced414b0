package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/internal/connectors/builtin/catalog"
	"github.com/elasticcode/flow/messages"
)

// connectionCheckTimeout limits the wait for a worker to start the check, and for its result.
const connectionCheckTimeout = time.Minute

// connectionReport is the result of a connection's function check.
type connectionReport struct {
	OK      bool   `json:"ok"`
	Message string `json:"message"`
}

func isConnection(o *messages.Object) bool {
	source, builtin := messages.BuiltinOf(o.GetProcessor().GetGitrepo())
	return builtin && slices.Contains(catalog.Connections(), source)
}

// checkConnection tests a connection, and prints the result.
func (k *checking) checkConnection(ctx context.Context, name string) error {
	report, err := k.callCheck(ctx, name)
	switch {
	case err != nil:
		return err
	case k.c.Structured():
		err = k.c.WriteDocument(report)
	case report.OK:
		_, err = fmt.Fprintf(k.c.Out, "ok: %s\n", report.Message)
	default:
		_, err = fmt.Fprintf(k.c.Out, "failed: %s\n", report.Message)
	}
	if err == nil && !report.OK {
		return command.ActionNeeded{}
	}
	return err
}

// callCheck calls the function check. It stops waiting if the connection cannot run it.
func (k *checking) callCheck(ctx context.Context, name string) (report connectionReport, err error) {
	socket := name + "." + catalog.Check
	sent, err := k.net.Submit(ctx, &messages.RunRequest{Socket: socket, Tags: []string{messages.DraftTag}})
	if errors.Is(err, messages.NotFound) {
		return report, messages.Errorf(messages.NotFound, checkOp, "connection "+name, "the socket %s does not exist", socket).WithHint("to add it, run: flowcli spawn -n %s", name)
	} else if err != nil {
		return report, err
	}
	ended := false
	defer func() {
		if !ended {
			bounded, cancel := context.WithTimeout(context.WithoutCancel(ctx), cli.ReadTimeout)
			defer cancel()
			_, _ = k.net.Cancel(bounded, sent.Id, "flowcli check stopped waiting") // a late check does no harm
		}
	}()
	for deadline := time.Now().Add(connectionCheckTimeout); ; {
		call, err := k.net.Result(ctx, sent.Id, time.Second)
		if err != nil && !errors.Is(err, messages.Deadline) {
			return report, err
		}
		if ended = call.GetResult() != "" || call.GetError() != nil; call.GetError() != nil {
			return connectionReport{Message: call.Error.Message}, nil
		} else if ended {
			err := client.Value(call, &report)
			return report, err
		}
		found, err := k.net.Get(ctx, messages.Kind_KIND_PROCESSOR, name)
		if err != nil {
			return report, err
		}
		if report.Message = whyNotChecked(found.Object, time.Now().After(deadline)); report.Message != "" {
			return report, nil
		}
	}
}

// whyNotChecked returns why a connection has not run its check, or "" if it may still do so.
func whyNotChecked(o *messages.Object, late bool) string {
	switch {
	case o.RequestedStatus == "stopped" || o.RequestedStatus == "paused":
		return "the connection is " + o.RequestedStatus
	case o.Status == "failed":
		return "the connection does not start: " + o.Message
	case late:
		return "the test did not run within a minute: " + cmp.Or(o.Message, "the connection may be busy with other calls")
	}
	return ""
}
