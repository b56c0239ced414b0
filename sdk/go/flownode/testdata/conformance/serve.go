// This file joins the Go project of sdk/conformance, where serve replaces flow.Main.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"testing"

	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flownode"
	"github.com/elasticcode/flow/sdk/go/flowtest"
)

// serve prints the address of its node, and runs until SIGTERM or the end of its input.
func serve(handlers ...flow.Handler) {
	logger := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError}))
	c := flownode.Config{Processor: "go", Logger: logger}
	flag.StringVar(&c.Data, "data", "", "")
	flag.StringVar(&c.API, "api", "", "")
	flag.StringVar(&c.Token, "token", "", "")
	flag.StringVar(&c.Release, "release", "", "")
	flag.StringVar(&c.Runtime, "runtime", "", "")
	flag.IntVar(&c.Port, "port", 0, "")
	inTest := flag.Bool("flowtest", false, "")
	flag.Parse()
	slog.SetDefault(slog.New(flow.LogHandler(slog.NewTextHandler(os.Stderr, nil))))
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		stop()
	}()
	if *inTest {
		fmt.Println("http://" + flowtest.Start(endlessTest{}, handlers...).Address)
		<-ctx.Done()
		return
	}
	n, err := flownode.Start(ctx, c, handlers...)
	if err == nil {
		fmt.Println("http://" + n.Address())
		err = n.Wait()
	}
	if err != nil {
		log.Fatal(err)
	}
}

// endlessTest has the methods that flowtest.Start calls.
type endlessTest struct{ testing.TB }

func (endlessTest) Helper()                           {}
func (endlessTest) Cleanup(func())                    {}
func (endlessTest) Fatalf(format string, args ...any) { log.Fatalf(format, args...) }
