package repair

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/raftstore"
)

const (
	// verificationLifetime is how long a result stays valid after the last request for it.
	verificationLifetime = 30 * time.Second
	// verificationWait lets a server with little data respond with the result to the first request.
	verificationWait = 500 * time.Millisecond
)

// errVerifying means that a verification has not completed yet.
var errVerifying = errors.New("the other servers are verifying their files")

// Verifier reads all of this server's files before another server's repair relies on them.
type Verifier struct {
	scrubber *Scrubber
	due      chan struct{}

	mu      sync.Mutex
	next    *verification // has not begun; nil if none is requested
	repairs map[string]verificationRequest
}

// verification is one pass over the files.
type verification struct {
	done chan struct{}
	err  error // why the files could not be read; damage is reported to the Monitor instead
}

type verificationRequest struct {
	*verification
	at time.Time
}

// NewVerifier returns a verifier of a scrubber's files.
func NewVerifier(s *Scrubber) *Verifier {
	return &Verifier{scrubber: s, due: make(chan struct{}, 1), repairs: map[string]verificationRequest{}}
}

// Run performs the requested verifications until ctx ends.
func (v *Verifier) Run(ctx context.Context) {
	for {
		select {
		case <-v.due:
		case <-ctx.Done():
			return
		}
		v.mu.Lock()
		pass := v.next
		v.next = nil
		v.mu.Unlock()
		v.scrubber.Log.Info("verifying this server's files for the repair of another server")
		if path, err := v.scrubber.findDamage(ctx, ""); errors.Is(err, raftstore.ErrCorrupt) {
			v.scrubber.Monitor.Suspect(path, err)
		} else if pass.err = err; err != nil && ctx.Err() == nil {
			v.scrubber.Log.Warn("cannot verify this server's files", "event", "scrub_failed", "error", err)
		}
		close(pass.done)
	}
}

// verify returns the result of a verification that began after the first request of a repair, or errVerifying.
func (v *Verifier) verify(ctx context.Context, repair string) error {
	pass := v.request(repair)
	ctx, cancel := context.WithTimeout(ctx, verificationWait)
	defer cancel()
	select {
	case <-pass.done:
		return pass.err
	case <-ctx.Done():
		return errVerifying
	}
}

func (v *Verifier) request(repair string) *verification {
	v.mu.Lock()
	defer v.mu.Unlock()
	maps.DeleteFunc(v.repairs, func(_ string, r verificationRequest) bool { return time.Since(r.at) > verificationLifetime })
	pass := v.repairs[repair].verification
	switch {
	case pass == nil:
		if v.next == nil {
			v.next = &verification{done: make(chan struct{})}
			wake.Up(v.due)
		}
		pass = v.next
	case wake.Closed(pass.done) && pass.err != nil:
		return pass // a failure expires, so that the files are read again
	}
	v.repairs[repair] = verificationRequest{pass, time.Now()}
	return pass
}
