package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/internal/discovery"
	"github.com/elasticcode/flow/internal/node/diskwatch"
	"github.com/elasticcode/flow/messages"
)

// place is what a node holds of its machine: a data directory, a seat among the
// nodes there, and three ports.
type place struct {
	directory *identity.Directory
	path      string
	api       string // where functions that run here find their network
	space     *diskwatch.Space
	seat      *discovery.Seat
	secured   bool // the node is a worker node with a token, so its network has a secret
	used      bool // the node has come so far that it serves
}

// enter takes a place. Without a data directory of its own the node takes the
// lowest free one below the user's data directory.
func enter(ctx context.Context, c Config) (p *place, err error) {
	runtime := c.Runtime
	if runtime == "" {
		runtime, err = discovery.Dir()
	} else {
		err = os.MkdirAll(runtime, 0o700)
	}
	if err == nil && c.isWorker() { // clients and servers must not take a worker node for a server
		runtime = filepath.Join(runtime, "workers")
		err = os.MkdirAll(runtime, 0o700)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot set up the directory for discovering local nodes: %w; choose a directory with --runtime", err)
	}
	p = &place{}
	describe := func(slot, port int) (discovery.Entry, error) {
		if err := p.take(c, slot); err != nil {
			return discovery.Entry{}, err
		}
		who := p.directory.Identity()
		p.api = join(c.Advertise, port)
		if c.isWorker() {
			return discovery.Entry{Node: string(who.Node), Name: who.Name, API: p.api, PID: os.Getpid()}, nil
		}
		if err := errors.Join(c.createSecret(p.path, who.Network, runtime), c.createRestoredSecret(p.path, who, runtime)); err != nil {
			return discovery.Entry{}, err
		}
		return discovery.Entry{Node: string(who.Node), Name: who.Name, Network: who.Network,
			API: p.api, Gossip: join(c.Advertise, port+2), PID: os.Getpid(), Secret: c.sharedSecret(p.path)}, nil
	}
	p.seat, err = discovery.Enter(ctx, runtime, discovery.Options{Given: c.Data != "", Bind: c.Bind, Port: c.Port, Describe: describe})
	if err != nil {
		p.leave()
		return nil, err
	}
	return p, nil
}

// take takes the data directory of a slot, and gives up one that it took before.
func (p *place) take(c Config, slot int) (err error) {
	p.leave()
	p.path = c.Data
	if p.path == "" {
		home, err := dataHome()
		if err != nil {
			return err
		}
		prefix := "node-"
		if c.isWorker() {
			prefix = "worker-"
		}
		p.path = filepath.Join(home, prefix+strconv.Itoa(slot+1))
	}
	if p.path, err = filepath.Abs(p.path); err != nil {
		return err
	}
	if err := c.checkDirectoryRole(p.path); err != nil {
		return err
	}
	p.openSpace() // opening the directory writes to it
	p.directory, err = identity.Open(p.path, c.Name, newName(slot))
	if err != nil {
		p.directory = nil
		if c.Data == "" && errors.Is(err, messages.Conflict) {
			return discovery.ErrTaken
		}
		return err
	}
	return nil
}

// openSpace measures the disk of the data directory, or of its nearest parent if it is new.
func (p *place) openSpace() {
	dir := p.path
	for _, err := os.Stat(dir); err != nil && dir != filepath.Dir(dir); _, err = os.Stat(dir) {
		dir = filepath.Dir(dir)
	}
	free, total := disk(dir)
	p.space = diskwatch.OpenSpace(p.path, reserveOf(total), free)
}

// newName is what a new node is called that was given no name.
func newName(slot int) string {
	host, err := os.Hostname()
	if err != nil {
		host = "node"
	}
	if slot <= 0 {
		return host
	}
	return host + "-" + strconv.Itoa(slot+1)
}

// end leaves the place. A data directory that was made for a start that failed
// goes with it.
func (p *place) end() (err error) {
	if !p.used {
		err = p.directory.Discard()
	}
	p.leave()
	return err
}

func (p *place) leave() {
	if p.seat != nil {
		_ = p.seat.Close() // it ends with the process at the latest
		p.seat = nil
	}
	if p.directory != nil {
		_ = p.directory.Close()
		p.directory = nil
	}
}

func join(host string, port int) string {
	if host == "" {
		host = "127.0.0.1"
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}
