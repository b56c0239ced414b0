package main

import (
	"context"
	"log/slog"
	"os"
	"strconv"
	"syscall"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
)

// act is the function of the same name in pool_linux_test.go.
func act(ctx context.Context, in struct{ Path, Mode string }) ([]any, error) {
	slog.InfoContext(ctx, in.Path)
	defer os.Remove(in.Path + ".running")
	if err := os.Symlink(strconv.Itoa(os.Getpid()), in.Path+".running"); err != nil {
		return nil, err
	}
	for {
		if _, err := os.Stat(in.Path); err == nil {
			break
		}
		if ctx.Err() != nil && in.Mode != "stubborn" {
			return nil, ctx.Err()
		}
		if in.Mode != "compute" {
			time.Sleep(10 * time.Millisecond)
		}
		for start := time.Now(); in.Mode == "compute" && time.Since(start) < 10*time.Millisecond; {
		}
	}
	if in.Mode == "crash" {
		syscall.Kill(os.Getpid(), syscall.SIGKILL)
		select {}
	}
	slog.InfoContext(ctx, in.Path)
	return []any{flow.ThisCall(ctx).CallID, os.Getenv("SECRET")}, nil
}
