package node

import (
	"cmp"
	"context"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/client/credentials"
	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/node/shutdown"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

const (
	kindPrograms = cluster.FirstFreeKind + 33 // responds with a NetworkInfo that has only the outdated programs

	programsFile    = "outdated-programs.json" // in the data directory
	programsTimeout = time.Second
)

// listLocalSecret stores the local secret where the clients of the node's user find it, until the node stops.
func (n *Node) listLocalSecret(c *shutdown.Closers) {
	n.localSecret = nil
	if n.identity == nil || !n.config.NeedsLocalSecret() {
		return
	}
	addresses := localAddresses(n.config.Bind, n.place.Seat.Entry().Port)
	secret, err := credentials.SharedLocal(os.Getenv)
	if err != nil {
		secret = credentials.NewLocal() // the node must not fall back to trusting tunnels
	}
	if err := cmp.Or(err, credentials.ListLocal(os.Getenv, addresses, secret)); err != nil {
		n.log.Warn("cannot store the local secret, so local programs need a token; set XDG_CONFIG_HOME to a directory of the node's user, or get a token with `flow-node token`", "error", err)
	}
	var mu sync.Mutex
	stopped := false
	n.localSecret = &guard.LocalSecret{Token: secret, ProgramsFile: filepath.Join(n.place.Path, programsFile), Relist: func() {
		mu.Lock()
		defer mu.Unlock()
		if !stopped {
			_ = credentials.ListLocal(os.Getenv, addresses, secret) // the client is told to log in
		}
	}}
	c.Add("local secret", func(context.Context) error {
		mu.Lock()
		defer mu.Unlock()
		stopped = true
		_ = credentials.UnlistLocal(os.Getenv, addresses) // a killed node also leaves its entry
		return nil
	})
}

// localAddresses returns the addresses at which local trust can apply. The first identifies the node.
func localAddresses(bind string, port int) (addresses []string) {
	hosts := []string{bind, "127.0.0.1", "localhost", "::1", "0.0.0.0"}
	if ip := net.ParseIP(bind); ip == nil || ip.IsUnspecified() {
		own, _ := net.InterfaceAddrs() // on error, only loopback is listed
		for _, a := range own {
			if network, ok := a.(*net.IPNet); ok && !network.IP.IsLinkLocalUnicast() {
				hosts = append(hosts, network.IP.String())
			}
		}
	}
	for _, host := range hosts {
		if address := config.Address(host, port); !slices.Contains(addresses, address) {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// sayConsoleLink prints a link that logs in a browser of the node's user.
func (n *Node) sayConsoleLink() {
	if n.localSecret == nil || n.config.UI == nil || !n.api.Guard().Closed() {
		return
	}
	host := "127.0.0.1"
	if ip := net.ParseIP(n.config.Bind); ip.IsUnspecified() { // as in a container, whose host could not use the link
		n.self.Printf("console at %s/ui/ (`flowcli ui` prints a link that logs you in)", n.url())
		return
	} else if ip != nil {
		host = n.config.Bind
	}
	if code, err := n.api.Guard().LocalCode(); err == nil {
		n.self.Printf("console at http://%s/ui/#code=%s (this link works once; `flowcli ui` opens a new one)", config.Address(host, n.place.Seat.Entry().Port), code.Token)
	}
}

// ownPrograms returns this server's outdated programs.
func (n *Node) ownPrograms() []*messages.LocalProgram {
	programs := n.api.Guard().OutdatedPrograms()
	for _, p := range programs {
		p.Node = n.self.Name()
	}
	return programs
}

func (n *Node) servePrograms(context.Context, messages.NodeID, []byte) ([]byte, error) {
	return proto.Marshal(&messages.NetworkInfo{OutdatedPrograms: n.ownPrograms()})
}

// outdatedPrograms returns the programs on all servers that would lose local trust at the next feature
// level. complete is false if a server that is up has not responded.
func (n *Node) outdatedPrograms(ctx context.Context) (all []*messages.LocalProgram, complete bool) {
	if n.identity == nil || n.model.CachedLevel() >= messages.Level080 {
		return nil, true
	}
	servers, err := replica.Read(n.model, model.Servers)
	if err != nil {
		return nil, false
	}
	ctx, cancel := context.WithTimeout(ctx, programsTimeout)
	defer cancel()
	answers, silent := broadcaster{n}.requestAll(ctx, func(ctx context.Context, to messages.NodeID) ([]byte, error) {
		if !slices.ContainsFunc(servers, func(o *messages.Object) bool {
			// The flag --feature-level can lower the level of a server of this release.
			upgraded := o.GetNode().FeatureLevel >= messages.Level080 || o.GetNode().Version == n.info.Version
			return o.Id == string(to) && o.Status == model.Up && upgraded
		}) {
			return nil, nil
		}
		return n.peers.Request(ctx, to, kindPrograms, nil)
	})
	all = n.ownPrograms()
	for _, body := range answers {
		if info := new(messages.NetworkInfo); proto.Unmarshal(body, info) == nil {
			all = append(all, info.OutdatedPrograms...)
		}
	}
	slices.SortStableFunc(all, func(a, b *messages.LocalProgram) int { return cmp.Compare(a.Node, b.Node) })
	return all, len(silent) == 0
}

// wouldLockOut reports whether the next feature level could lock out a running program.
func (n *Node) wouldLockOut() bool {
	programs, complete := n.outdatedPrograms(n.stopping)
	return len(programs) > 0 || !complete
}

// Info adds the outdated programs, which postpone the next feature level.
func (i networkInfo) Info(ctx context.Context) (*messages.NetworkInfo, error) {
	info, err := i.Reporter.Info(ctx)
	if err != nil {
		return nil, err
	}
	info.OutdatedPrograms, _ = i.node.outdatedPrograms(ctx) // the information lists the servers that do not respond
	for _, p := range info.OutdatedPrograms {
		if info.LevelDue > 0 {
			info.LevelDue = max(info.LevelDue, p.Last+guard.OutdatedFor.Microseconds())
		}
	}
	return info, nil
}
