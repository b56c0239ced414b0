// Command flowcli builds and uses a flow network from the shell: objects are
// added, updated, deleted and listed, tasks are run.
package main

import (
	"context"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/root"
	"github.com/elasticcode/flow/messages"
)

func main() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(200) // most commands then exit before the first collection
	}
	if info, ok := debug.ReadBuildInfo(); ok {
		messages.Version = messages.Built(info.Main.Version)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second interrupt ends the process at once
	code := root.Run(ctx, os.Args[1:], cli.NewSystem())
	stop()
	os.Exit(code)
}
