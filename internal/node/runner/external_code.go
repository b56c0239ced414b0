//go:build !wasip1

package runner

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/host"
	"github.com/elasticcode/flow/internal/state/commitlevel"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/internal/worker/cgroups"
	"github.com/elasticcode/flow/internal/worker/proctree"
	"github.com/elasticcode/flow/messages"
)

// openInstalled is Open for an external node.
func openInstalled(c config.Config, p *host.Place, groups *cgroups.Groups, logger *slog.Logger) (Runtime, error) {
	if err := proctree.BecomeSubreaper(); err != nil {
		logger.Warn("cannot adopt orphaned processes; they may outlive their workers", "error", err)
	}
	launcher, err := worker.New(worker.Config{Watchdog: c.Watchdog, Dir: filepath.Join(p.Path, "workers"), Groups: groups, API: p.API, Logger: logger,
		External: &worker.External{Arguments: c.Installed.Arguments, Printer: maskedPrinter}})
	if err != nil {
		return Runtime{}, err
	}
	start := starter(c, launcher)
	workers := newWorkers(func(ctx context.Context, env messages.Environment, events func(...worker.Event)) (process, error) {
		started, err := start(ctx, env, events)
		if err != nil {
			return nil, fmt.Errorf("%v", err) // without its kind, because waiting does not repair an image
		}
		return started, nil
	})
	workers.logger, workers.AnnounceShutdown, workers.ownProgram = logger, launcher.AnnounceShutdown, c.External.App == messages.AppGo
	workers.templates = launcher
	return Runtime{Source: installedSource{c.Installed}, Workers: workers, SecretFor: func([]*messages.Repository, string) string { return "" }, Close: launcher.Close}, nil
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

// installedSource provides the app of an external node.
type installedSource struct{ *config.Installation }

// Prepare returns the app with a processor's settings. The node's own variables take precedence.
func (i installedSource) Prepare(ctx context.Context, p *messages.Processor, _ func(string)) (messages.Environment, error) {
	e := i.Environment
	if label, _, _ := strings.Cut(e.Commit, "~"); e.App == messages.AppCelery && strings.HasPrefix(p.ResolvedCommit, label+"~") {
		e.Commit = p.ResolvedCommit // the network decides whether the hash covers -Q and --beat
	}
	if p.ResolvedCommit != e.Commit {
		return messages.Environment{}, messages.Errorf(messages.NotFound, "prepare", p.ResolvedCommit, "this external node has only version %s", e.Commit)
	}
	e.Env, e.Secrets, e.SecretFiles = unsetHere(slices.Concat(e.Env, p.Env)), unsetHere(p.Secrets), unsetHere(p.SecretFiles)
	e.AppPrefix, e.EarlyVariables = p.AppPrefix, true
	e.EarlySecrets, e.Strict = commitlevel.StartsWithSecrets(p), commitlevel.IsStrict(p)
	if e.Root != "" {
		e.Root = "." // functions run in the node's directory, wherever the table is
	}
	var err error
	if i.InEdition != nil && p.CommitEdition != 0 {
		err = i.InEdition(ctx, &e, p.CommitEdition)
	}
	return e, err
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
func (installedSource) Inspect(context.Context, *messages.Processor) (string, []*messages.Function, error) {
	return "", nil, messages.Errorf(messages.Invalid, "read repository", "", "an external node reads no repository")
}

// Retire does nothing, because the node has built nothing.
func (installedSource) Retire(context.Context, []messages.Environment) error { return nil }
