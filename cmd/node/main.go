// Command node is the daemon: flags, config.Config, Run, exit code.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"syscall"

	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/internal/node"
	"github.com/elasticcode/flow/internal/node/shutdown"
	"github.com/elasticcode/flow/messages"
)

// commands are what a node's program does besides being a node.
var commands = map[string]func(args []string, env func(string) (string, bool)) int{"restore": restoreData, "recover": recoverData, "repair": repairData, "token": printToken}

// program is what this one is called here: "node" is often another.
func program() string { return filepath.Base(os.Args[0]) }

func main() {
	if info, ok := debug.ReadBuildInfo(); ok {
		messages.Version = messages.Built(info.Main.Version)
	}
	node.Dispatch()
	if len(os.Args) > 1 {
		if command := commands[os.Args[1]]; command != nil {
			os.Exit(command(os.Args[2:], os.LookupEnv))
		}
	}
	os.Exit(reapingOrphans(func() int { return run(os.Args[1:]) }))
}

func run(args []string) int {
	o, err := parse(args, os.LookupEnv)
	switch {
	case errors.Is(err, pflag.ErrHelp):
		return 0
	case err != nil:
		return o.refuse(err)
	case o.version:
		fmt.Println("node", messages.Version)
		return 0
	}
	if o.print {
		if err := o.settings.print(os.Stdout); err != nil {
			return o.refuse(err)
		}
		return 0
	}
	defer o.log.Flush()
	for _, wrong := range o.unknown {
		o.config.Logger.Warn(wrong)
	}
	if o.settings.from["bind"] == "" {
		o.config.Bind = "" // the node chooses
	}
	o.config.Announce = notifying(cmp.Or[io.Writer](o.config.Announce, os.Stdout))
	collectLess()
	o.config.OwnsProcess, o.config.Profiles = true, profiles()
	if o.config.Pprof == "" {
		runtime.MemProfileRate = 0 // nobody could read the samples
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	o.config.Interrupt = secondSignal()
	if o.config.TestRelay != "" { // the node must not outlive a test process that was killed
		go func() {
			_, _ = io.Copy(io.Discard, os.Stdin)
			stop()
		}()
	}
	if o.worker != nil {
		cleanup, err := o.becomeExternal(ctx)
		if err != nil && ctx.Err() != nil {
			return 0
		} else if err != nil {
			return o.refuse(err)
		}
		defer cleanup()
	}
	for {
		n, err := node.New(o.config)
		if err != nil {
			return o.refuse(err)
		}
		switch err := n.Run(ctx); {
		case err == nil:
			return 0
		case !errors.Is(err, shutdown.ErrRestart) || ctx.Err() != nil:
			o.printError(fmt.Sprintf("node: %v\n", err))
			return 1
		}
	}
}

// secondSignal returns a channel that is closed when the process is asked to stop for the second time.
func secondSignal() <-chan struct{} {
	signals, second := make(chan os.Signal, 2), make(chan struct{})
	signal.Notify(signals, syscall.SIGTERM, os.Interrupt)
	go func() {
		<-signals
		<-signals
		close(second)
	}()
	return second
}

// refuse says what is wrong with the flags.
func (o *options) refuse(err error) int {
	command := program()
	if o.worker != nil {
		command += " " + workerCommand
	}
	o.printError(fmt.Sprintf("node: %v\nrun `%s --help` for the flags\n", err, command))
	return 2
}
