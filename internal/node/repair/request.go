package repair

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/discovery"
	"github.com/elasticcode/flow/internal/node/config"
)

const (
	replyPoll    = 100 * time.Millisecond
	replyTimeout = 2 * time.Minute
	// absentAfter is how long the command waits before it checks whether a server is running.
	absentAfter = 3 * time.Second
)

// Request is an operator's request for a repair. It is a file in the data directory, so it needs no
// credentials and reaches a server in any state.
type Request struct {
	ID   string
	Join string // an invitation, a gossip address, or ""

	// OnWait is called by Await with each new reason why the request waits. It can be nil.
	OnWait func(obstacle string) `json:"-"`
}

// Reply is the server's decision about a request.
type Reply struct {
	ID       string
	Refusal  string // "" if the repair has begun
	OldFiles string // the folder of the old files, or "" if they were deleted
	Foreign  bool   // the old files are kept permanently

	// Until the server has decided, it sets only these fields.
	Waiting  string // the request's ID
	Obstacle string
}

// ErrNoServer means that a request waits for the server's next start.
var ErrNoServer = errors.New("no server is running")

// Submit stores a request in a server's data directory, and returns it with the path of its file.
func Submit(dir, join string) (r Request, path string, err error) {
	switch {
	case exists(dir, trust.WorkerKeyFile):
		return r, "", fmt.Errorf("%s belongs to a worker node, which stores no data; delete the directory instead", dir)
	case !exists(dir, "identity") && !exists(dir, "groups"):
		return r, "", fmt.Errorf("%s is not the data directory of a server; check the path", dir)
	case trust.IsInvite(join):
		_, err = trust.ReadInvite(join)
	case join != "":
		_, err = config.PeerAddressOf(join)
	}
	if err != nil {
		return r, "", err
	}
	r = Request{ID: rand.Text(), Join: join}
	return r, filepath.Join(dir, requestFile), writeRecord(dir, requestFile, r)
}

// Requested reports whether a request is waiting.
func Requested(dir string) bool { return exists(dir, requestFile) }

// Await returns the server's reply, or ErrNoServer. After replyTimeout, that reply can still be Waiting.
func (r Request) Await(ctx context.Context, dir string) (Reply, error) {
	ctx, cancel := context.WithTimeout(ctx, replyTimeout)
	defer cancel()
	obstacle := ""
	for check := time.Now().Add(absentAfter); wake.After(ctx, replyPoll); {
		var reply Reply
		if _, err := readRecord(dir, replyFile, &reply); err == nil && reply.ID == r.ID {
			return reply, remove(dir, replyFile)
		}
		if reply.Waiting == r.ID && reply.Obstacle != obstacle {
			if obstacle = reply.Obstacle; r.OnWait != nil {
				r.OnWait(obstacle)
			}
		}
		if time.Now().Before(check) {
			continue
		}
		check = time.Now().Add(replyTimeout)
		if !exists(dir, "lock") { // creating it could give it the wrong owner
			return Reply{}, ErrNoServer
		}
		if lock, free, _ := discovery.Lock(filepath.Join(dir, "lock")); free {
			lock.Close()
			return Reply{}, ErrNoServer
		}
	}
	if obstacle != "" {
		return Reply{Waiting: r.ID, Obstacle: obstacle}, nil
	}
	return Reply{}, fmt.Errorf("the server has not responded; check its log. The request remains until you delete %s", filepath.Join(dir, requestFile))
}
