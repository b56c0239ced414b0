package node

import (
	"context"
	"net"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/elasticcode/flow/actors/agent"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/tables"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// boundary is where the world begins: what a simulated world has a twin of.
// boundary_real.go or boundary_sim.go fills it in, by what the node is built
// for; nothing else of the node differs between the two worlds.
type boundary struct {
	network     peer.Network
	listen      func(address string) (net.Listener, error) // for the API
	conns       int                                        // that the API may have open; 0: as many as it allows
	gossip      memberlist.NodeAwareTransport              // nil: memberlist's own, on UDP and TCP
	kv          raftstore.KV
	logs        raftstore.Logs
	format      func(level uint32) error // gives kv the format of the network's feature level; nil: it has one only
	now         func() time.Time
	disk        func() (free, total uint64)
	exit        func(error)     // ends the process; nil if the node shares it
	sql         tables.Engine   // nil: statements are not run
	expressions api.Expressions // nil: workflows cannot have expressions

	openBucket  func(ctx context.Context, address string, secret *string) (blob.Bucket, error)  // nil in the simulator
	openArchive func(ctx context.Context, address string, secret *string) (blob.Archive, error) // nil in the simulator
	brokers     broker.Clients                                                                  // nil in the simulator
	// watch lets the world see what is applied to a group; nil: it does not look.
	watch func(*raftstore.Group, raftstore.Observer) raftstore.Observer
	// tell lets the world see what a group's log says; nil: it does not look.
	tell func(messages.GroupID, raftstore.Machine) raftstore.Machine
}

// codeRuntime is where functions come from, and what runs them.
type codeRuntime struct {
	source  codeSource
	workers workers
	close   func() error
	// secretFor returns the name of the secret with which a list reads a repository, or "".
	secretFor func(list []*messages.Repository, repository string) string
	// pack is source.Source.Pack, or nil if the node reads no repositories.
	pack func(ctx context.Context, repository, commit string, fetch bool) ([]byte, error)
}

// codeSource reads repositories, for the API and for the workers.
type codeSource interface {
	backend.Source
	agent.Environments
}

// maxReserve is kept free on a disk for calls that have been accepted: for their
// results, and for moving state about.
const maxReserve = 256 << 20

// reserve is what a node keeps free on its disk: on a small one a tenth of it.
func (b boundary) reserve() uint64 {
	_, total := b.disk()
	return reserveOf(total)
}

func reserveOf(total uint64) uint64 { return min(maxReserve, total/10) }

// free is how many bytes are free on the node's disk.
func (b boundary) free() uint64 {
	free, _ := b.disk()
	return free
}
