//go:build !wasip1

package node

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/internal/api/tables/sqlite"
	"github.com/elasticcode/flow/internal/blob/s3store"
	"github.com/elasticcode/flow/internal/code"
	"github.com/elasticcode/flow/internal/connectors/broker/clients"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
	"github.com/elasticcode/flow/raftstore/boltlog"
	"github.com/elasticcode/flow/raftstore/pebblekv"
	"github.com/elasticcode/flow/raftstore/wallog"
)

// openWorld opens the disk below the node's data directory; network and clock
// are the machine's.
func openWorld(c Config, p *place, logger *slog.Logger) (boundary, error) {
	var exit func(error)
	var abort pebblekv.Abort
	if c.OwnsProcess {
		exit = func(error) { os.Exit(1) }
		abort = func(err error) { logAndExit(logger, fmt.Errorf("%w%s", err, remedy(err, p.path)), exit) }
	}
	kv, err := pebblekv.OpenWithAbort(filepath.Join(p.path, "state"), logger, abort)
	if err != nil {
		return boundary{}, err
	}
	kv.ExpectMisses(partition.IDIndexes()...)
	var logs raftstore.Logs = wallog.Logs{}
	if c.LogStore == "bolt" {
		logs = boltlog.Logs{}
	}
	var network peer.Network = peer.TCP{}
	if c.TestClock {
		network = noPeers{network}
	}
	return boundary{
		exit:        exit,
		network:     network,
		listen:      func(address string) (net.Listener, error) { return net.Listen("tcp", address) },
		conns:       connections(),
		kv:          kv,
		format:      kv.FollowLevel,
		logs:        logs,
		now:         time.Now,
		sql:         sqlite.Select,
		expressions: c.expressions(),
		openBucket:  s3store.Open,
		openArchive: s3store.OpenArchive,
		brokers:     clients.All{},
		disk:        func() (free, total uint64) { return disk(p.path) },
	}, nil
}

// workerWorld returns the machine's network and disk for a worker node, which opens no stores.
func workerWorld(p *place) boundary {
	return boundary{
		network: peer.TCP{},
		listen:  func(address string) (net.Listener, error) { return net.Listen("tcp", address) },
		disk:    func() (free, total uint64) { return disk(p.path) },
	}
}

// disk gives the free and the total bytes of the file system that holds a
// directory. Without an answer nothing is taken to be short.
func disk(dir string) (free, total uint64) {
	var s syscall.Statfs_t
	if err := syscall.Statfs(dir, &s); err != nil {
		return 1 << 62, 1 << 62
	}
	return s.Bavail * uint64(s.Bsize), s.Blocks * uint64(s.Bsize)
}

// openCode opens git repositories, and processes that run what they hold. trusts says whether whoever changes code that
// runs as the node does may do everything.
func openCode(c Config, p *place, isolation string, trusts func() bool, inputs buildInputs, logger *slog.Logger) (codeRuntime, error) {
	bounds := worker.Bounds{Memory: c.WorkerMemory, Processes: c.WorkerProcesses}
	groups, err := worker.NewGroups(bounds, p.path)
	if err != nil {
		return codeRuntime{}, err
	}
	if c.Installed != nil {
		return openInstalled(c, p, groups, logger)
	}
	users, inherits := c.users(p, isolation), c.inherits(p, trusts)
	if users != nil {
		users.Bind = groups.Builds()
	}
	as := func(apart bool) func(name string) bool {
		return func(name string) bool { return inherits(name, apart) }
	}
	repositories, err := code.New(code.Config{Dir: filepath.Join(p.path, "source"), Python: c.Python, Allow: c.Repositories, Deny: c.NoRepositories, Listed: inputs, Stored: inputs.readRepository, CodeStore: codeStores(inputs), BuildSecrets: buildSecrets(inputs), Inherit: as(false), Logger: logger})
	if err != nil {
		return codeRuntime{}, err
	}
	space := c.space(p, isolation)
	if space != nil {
		space.Bind = groups.Builds()
		repositories = repositories.With(as(false), hiddenFileBuilds{space, buildLimits(bounds)})
	}
	from := sources{Source: repositories, apart: repositories.With(as(true), isolatedBuilds{users, buildLimits(bounds)}).WithoutDebugging(), isolation: isolation}
	if err := worker.BecomeSubreaper(); err != nil {
		logger.Warn("cannot adopt orphaned processes; they may outlive their workers", "error", err)
	}
	launcher, err := worker.New(worker.Config{Watchdog: c.Watchdog, Dir: filepath.Join(p.path, "workers"), Users: users, Space: space, Groups: groups, Inherit: inherits, API: p.api, Relay: c.TestRelay, Logger: logger})
	if err != nil {
		return codeRuntime{}, err
	}
	workers := newWorkers(c.starter(launcher))
	workers.logger, workers.announceShutdown = logger, launcher.AnnounceShutdown
	opened := codeRuntime{source: from, workers: workers, close: launcher.Close, secretFor: code.SecretFor, pack: repositories.Pack}
	if c.TestRelay != "" {
		opened.source = relayedSource{from, from, c.Watchdog[0]}
	}
	return opened, nil
}

// starter returns the function that starts a worker with a launcher.
func (c Config) starter(launcher *worker.Launcher) startWorker {
	gpus := c.gpus()
	return func(ctx context.Context, env messages.Environment, events func(...worker.Event)) (process, error) {
		exposeUnits(&env, gpus)
		if worker.Shares(env) {
			return launcher.Join(env, events)
		}
		env.Sharing = nil
		return launcher.Start(ctx, env, events)
	}
}
