package flownode_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sdk/go/flow"
)

// threeCopies starts a network of three programs with the release v1.
func threeCopies(t *testing.T, base programConfig) (configs [3]programConfig, programs [3]program, addresses []string) {
	secret := filepath.Join(t.TempDir(), "secret")
	must(0, os.WriteFile(secret, []byte(strings.Repeat("5e", 32)), 0o600))
	var gossip []string
	for i := range configs {
		configs[i] = base
		configs[i].Config = serverConfig(t)
		addresses, gossip = append(addresses, address(configs[i].Port)), append(gossip, address(configs[i].Port+2))
	}
	for i := range configs {
		c := &configs[i]
		c.Name, c.Join, c.Expect, c.SecretFile, c.Release = string(rune('a'+i)), gossip, 3, secret, "v1"
		programs[i] = launchNode(t, *c)
	}
	for _, p := range programs {
		p.started()
	}
	servers := admin(t, addresses...)
	until(t, "the network tolerates a failure", func() bool {
		info, _ := servers.Network(t.Context())
		return info.GetLossesTolerated() == 1
	})
	return configs, programs, addresses
}

func TestThreeCopiesCountExactlyThroughKillsAndARollingDeploy(t *testing.T) {
	t.Parallel()
	configs, programs, addresses := threeCopies(t, programConfig{})
	servers := admin(t, addresses...)

	var mu sync.Mutex
	var totals []int
	var done atomic.Bool
	var callers sync.WaitGroup
	defer callers.Wait()
	defer done.Store(true)
	for i := range addresses {
		client := must(flow.NewClient(flow.Config{Addresses: slices.Concat(addresses[i:], addresses[:i]), RetryTimeout: 2 * time.Minute}))
		callers.Go(func() {
			for pace := time.Tick(50 * time.Millisecond); !done.Load(); <-pace {
				total, err := Count.Run(t.Context(), client, none{})
				if err != nil {
					t.Error(err)
					return
				}
				mu.Lock()
				totals = append(totals, total)
				mu.Unlock()
			}
		})
	}
	count := func() int { mu.Lock(); defer mu.Unlock(); return len(totals) }
	progress := func() {
		before := count()
		until(t, "calls complete", func() bool { return count() >= before+6 })
	}
	restart := func(i int) {
		programs[i] = launchNode(t, configs[i]).started()
		until(t, "the server is ready", func() bool { status, _ := get(addresses[i] + "/readyz"); return status == 200 })
		progress()
	}

	progress()
	for i := range programs {
		programs[i].signal(syscall.SIGKILL)
		if i == 0 {
			progress()
		}
		restart(i)
	}
	for i := range programs {
		equal(t, programs[i].signal(syscall.SIGTERM), nil)
		configs[i].Release = "v2"
		restart(i)
	}
	done.Store(true)
	callers.Wait()

	slices.Sort(totals)
	for i, total := range totals {
		if total != i+1 {
			t.Fatalf("the totals are %v", totals)
		}
	}
	equal(t, must(Add.Run(t.Context(), must(flow.NewClient(flow.Config{Addresses: addresses})), "c", 0)), len(totals))
	contains(t, must(servers.Get(t.Context(), messages.Kind_KIND_PROCESSOR, "shop")).Object.GetProcessor().ResolvedCommit, "v2~")
}
