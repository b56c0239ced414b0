//go:build !wasip1

package node

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

// openInstalled is openCode for an external node.
func openInstalled(c Config, p *place, groups *worker.Groups, logger *slog.Logger) (codeRuntime, error) {
	if err := worker.BecomeSubreaper(); err != nil {
		logger.Warn("cannot adopt orphaned processes; they may outlive their workers", "error", err)
	}
	launcher, err := worker.New(worker.Config{Watchdog: c.Watchdog, Dir: filepath.Join(p.path, "workers"), Groups: groups, API: p.api, Logger: logger,
		External: &worker.External{Arguments: c.Installed.arguments, Printer: maskedPrinter}})
	if err != nil {
		return codeRuntime{}, err
	}
	stopReaping := func() {}
	if os.Getpid() == 1 {
		stopReaping = launcher.ReapOrphans()
	}
	start := c.starter(launcher)
	workers := newWorkers(func(ctx context.Context, env messages.Environment, events func(...worker.Event)) (process, error) {
		started, err := start(ctx, env, events)
		if err != nil {
			return nil, fmt.Errorf("%v", err) // without its kind, because waiting does not repair an image
		}
		return started, nil
	})
	workers.logger, workers.announceShutdown, workers.ownProgram = logger, launcher.AnnounceShutdown, c.External.App == messages.AppGo
	return codeRuntime{source: c.Installed, workers: workers, secretFor: func([]*messages.Repository, string) string { return "" }, close: func() error {
		defer stopReaping()
		return launcher.Close()
	}}, nil
}

// maskedPrinter returns a function that prints a worker's output without its processor's secrets.
func maskedPrinter(env messages.Environment) func(string) {
	masked := maskOf(env.Variables, env.Files)
	return func(lines string) {
		if masked != nil {
			lines = masked.replace.Replace(lines)
		}
		_, _ = io.WriteString(os.Stdout, lines) // the call's log has the output too
	}
}

// Prepare returns the app with a processor's settings. The node's own variables take precedence.
func (i *Installation) Prepare(_ context.Context, p *messages.Processor, _ func(string)) (messages.Environment, error) {
	e := i.environment
	if p.ResolvedCommit != e.Commit {
		return messages.Environment{}, messages.Errorf(messages.NotFound, "prepare", p.ResolvedCommit, "this external node has only version %s", e.Commit)
	}
	e.Env, e.Secrets, e.SecretFiles = unsetHere(slices.Concat(e.Env, p.Env)), unsetHere(p.Secrets), unsetHere(p.SecretFiles)
	e.AppPrefix, e.EarlyVariables = p.AppPrefix, true
	e.Root = "" // functions run in the node's directory, wherever the table is
	return e, nil
}

// unsetHere returns the VARIABLE=VALUE pairs whose variables this process does not have.
func unsetHere(pairs []string) []string {
	return slices.DeleteFunc(slices.Clone(pairs), func(pair string) bool {
		name, _, _ := strings.Cut(pair, "=")
		_, set := os.LookupEnv(name)
		return set
	})
}

// Inspect returns an error, because an external node reads no repository.
func (*Installation) Inspect(context.Context, *messages.Processor) (string, []*messages.Function, error) {
	return "", nil, messages.Errorf(messages.Invalid, "read repository", "", "an external node reads no repository")
}

// Retire does nothing, because the node has built nothing.
func (*Installation) Retire(context.Context, []messages.Environment) error { return nil }
