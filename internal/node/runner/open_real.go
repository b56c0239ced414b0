//go:build !wasip1

package runner

import (
	"context"
	"log/slog"
	"path/filepath"

	"github.com/elasticcode/flow/actors/agent/environments"
	"github.com/elasticcode/flow/internal/code"
	"github.com/elasticcode/flow/internal/code/gitrepo"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/host"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/internal/worker/cgroups"
	"github.com/elasticcode/flow/internal/worker/proctree"
	"github.com/elasticcode/flow/messages"
)

// Open opens git repositories, and processes that run what they hold. trusts says whether whoever changes code that
// runs as the node does may do everything.
func Open(c config.Config, p *host.Place, isolation string, trusts func() bool, inputs BuildInputs, logger *slog.Logger) (Runtime, error) {
	bounds := cgroups.Bounds{Memory: c.WorkerMemory, Processes: c.WorkerProcesses}
	groups, err := cgroups.New(bounds, p.Path)
	if err != nil {
		return Runtime{}, err
	}
	if c.Library != nil && c.IsWorker() {
		return openInProcess(c, nil, logger), nil
	}
	if c.Library == nil && c.Installed != nil {
		return openInstalled(c, p, groups, logger)
	}
	users, inherits := usersFor(c, p, isolation), variableFilter(c, p, trusts)
	if users != nil {
		users.Bind = groups.Builds()
	}
	as := func(apart bool) func(name string) bool {
		return func(name string) bool { return inherits(name, apart) }
	}
	node := c.Name
	if p.Directory != nil { // it remembers the name from an earlier start
		node = p.Directory.Identity().Name
	}
	repositories, err := code.New(code.Config{Dir: filepath.Join(p.Path, "source"), Python: c.Python, Allow: c.Repositories, Deny: c.NoRepositories, Listed: inputs, Stored: inputs.ReadRepository, CodeStore: codeStores(inputs), StartFailed: environments.StartFailed, Node: node, ProcessorOf: environments.ProcessorOf, BuildSecrets: buildSecrets(inputs), Inherit: as(false), Logger: logger})
	if err != nil {
		return Runtime{}, err
	}
	if c.Library != nil {
		return openInProcess(c, repositories, logger), nil
	}
	space := spaceFor(c, p, isolation)
	if space != nil {
		space.Bind = groups.Builds()
		repositories = repositories.With(as(false), hiddenFileBuilds{space, buildLimits(bounds)})
	}
	from := sources{Source: repositories, apart: repositories.With(as(true), isolatedBuilds{users, buildLimits(bounds)}).WithoutDebugging(), isolation: isolation}
	if err := proctree.BecomeSubreaper(); err != nil {
		logger.Warn("cannot adopt orphaned processes; they may outlive their workers", "error", err)
	}
	launcher, err := worker.New(worker.Config{Watchdog: c.Watchdog, Dir: filepath.Join(p.Path, "workers"), Node: node, Users: users, Space: space, Groups: groups, Inherit: inherits, API: p.API, Relay: c.TestRelay, Logger: logger})
	if err != nil {
		return Runtime{}, err
	}
	workers := newWorkers(starter(c, launcher))
	workers.logger, workers.AnnounceShutdown, workers.templates = logger, launcher.AnnounceShutdown, launcher
	workers.named = namedVariables(c)
	opened := Runtime{Source: from, Workers: workers, Close: launcher.Close, SecretFor: gitrepo.SecretFor, Pack: repositories.Pack, Cache: repositories}
	if c.TestRelay != "" {
		opened.Source = relayedSource{from, from, c.Watchdog[0]}
	}
	return opened, nil
}

// starter returns the function that starts a worker with a launcher.
func starter(c config.Config, launcher *worker.Launcher) startWorker {
	gpus := c.Gpus()
	return func(ctx context.Context, env messages.Environment, events func(...worker.Event)) (process, error) {
		config.ExposeUnits(&env, gpus)
		if worker.Shares(env) {
			return launcher.Join(env, events)
		}
		env.Sharing = nil
		return launcher.Start(ctx, env, events)
	}
}
