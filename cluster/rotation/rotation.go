// Package rotation replaces the secret of a running network without interrupting it.
package rotation

import (
	"context"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/messages"
)

// Kind applies one step of a secret rotation on a node.
const Kind = cluster.FirstFreeKind + 9

// stepTimeout is the timeout for one step on one node.
const stepTimeout = 5 * time.Second

// A rotation has four steps. All live nodes complete a step before the next starts, so every node
// always accepts the certificates of all others.
const (
	stepLearn  = "learn"  // the next secret is stored, and accepted alongside the current one
	stepAgree  = "agree"  // all nodes have the next secret; a node that restarts uses it
	stepUse    = "use"    // the next secret is in use, and the previous one is still accepted
	stepForget = "forget" // the previous secret is rejected
)

// request is the body of a Kind request.
type request struct {
	Step   string `json:"step"`
	Secret []byte `json:"secret"`
}

// Member is a node of the network.
type Member struct {
	ID    messages.NodeID
	Name  string
	Alive bool
}

// Keyring holds the keys that encrypt gossip.
type Keyring interface {
	Accept(key []byte) error
	Use(key []byte) error
	Refuse() error
}

// Config holds the dependencies of a Rotator.
type Config struct {
	Self        messages.NodeID
	Dir         string            // the data directory
	SecretFiles trust.SecretFiles // the files with the current secret
	Identity    *trust.Identity   // nil if the network has no secret
	Keys        *trust.Keys
	Now         func() time.Time
	Logger      *slog.Logger

	Members func() ([]Member, error)
	Request func(ctx context.Context, to messages.NodeID, kind peer.Kind, body []byte) ([]byte, error)
	Gossip  func() (Keyring, error) // returns nil if the gossip key is not derived from the secret
}

// Rotator coordinates the rotations that start on this node, and applies the steps of all.
type Rotator struct {
	config   Config
	rotating sync.Mutex         // held while this node coordinates a rotation
	stepping sync.Mutex         // held while it applies a step
	resumed  []*trust.Authority // additional authorities that Resume accepted
}

// New returns a Rotator. If the network has a secret, call Resume before connecting to peers.
func New(config Config) *Rotator { return &Rotator{config: config} }

// Rotate replaces the network's secret, or resumes an interrupted rotation. Nodes that are down do
// not get the new secret.
func (r *Rotator) Rotate(ctx context.Context) (*messages.RotateResponse, error) {
	const op, what = "rotate", "the network's secret"
	if !r.rotating.TryLock() {
		return nil, messages.Errorf(messages.Conflict, op, what, "a rotation is already in progress")
	}
	defer r.rotating.Unlock()
	nodes, err := r.config.Members()
	if err != nil {
		return nil, err
	}
	answer := &messages.RotateResponse{}
	nodes = slices.DeleteFunc(nodes, func(m Member) bool {
		if m.Alive {
			answer.Nodes = append(answer.Nodes, m.Name)
		} else {
			answer.Away = append(answer.Away, m.Name)
		}
		return !m.Alive
	})
	next, err := trust.ReadOptional(r.file(trust.NextSecretFile))
	if err == nil && next == nil {
		next, err = trust.ReadOptional(r.file(trust.HeardSecretFile))
	}
	if err != nil {
		return nil, err
	}
	if next == nil {
		next = trust.NewSecret()
	}
	for _, step := range []string{stepLearn, stepAgree, stepUse, stepForget} {
		body, err := json.Marshal(request{step, next.Bytes()})
		if err != nil {
			return nil, err
		}
		for _, o := range nodes {
			if err := r.send(ctx, o.ID, body); err != nil {
				return nil, messages.Errorf(messages.Unavailable, op, what, "node %s: %v", o.Name, err).
					WithHint("the nodes accept both secrets for now; run `flowcli network rotate` again once that node responds or is down")
			}
		}
	}
	return answer, nil
}

func (r *Rotator) send(ctx context.Context, to messages.NodeID, body []byte) error {
	if to == r.config.Self {
		_, err := r.Handle(ctx, to, body)
		return err
	}
	limited, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	_, err := r.config.Request(limited, to, Kind, body)
	return err
}

// Handle handles Kind. Repeating a step has no effect.
func (r *Rotator) Handle(_ context.Context, _ messages.NodeID, body []byte) ([]byte, error) {
	var q request
	if err := json.Unmarshal(body, &q); err != nil {
		return nil, err
	}
	next, err := trust.FromBytes(q.Secret)
	if err != nil || r.config.Identity == nil {
		return nil, messages.Errorf(messages.Invalid, "rotate", "the network's secret", "the new secret is invalid, or this node was started without a secret: %v", err)
	}
	r.stepping.Lock()
	defer r.stepping.Unlock()
	switch q.Step {
	case stepLearn:
		return nil, r.learnSecret(next)
	case stepAgree:
		return nil, r.agreeOnSecret(next)
	case stepUse:
		return nil, r.useSecret(next)
	case stepForget:
		return nil, r.forgetSecret()
	}
	return nil, messages.Errorf(messages.Invalid, "rotate", "the network's secret", "unknown rotation step %q", q.Step)
}

func (r *Rotator) learnSecret(next *trust.Secret) error {
	authority, err := next.Authority(r.config.Now)
	if err != nil || r.config.Identity.Authority().Is(next) {
		return err
	}
	if err := next.Replace(r.file(trust.HeardSecretFile)); err != nil {
		return err
	}
	if err := r.config.Keys.Know(next); err != nil {
		return err
	}
	r.config.Identity.Accept(authority)
	return r.withGossipKey(func(k Keyring) error { return k.Accept(authority.GossipKey()) })
}

func (r *Rotator) agreeOnSecret(next *trust.Secret) error {
	if r.config.Identity.Authority().Is(next) {
		return nil
	}
	if err := next.Replace(r.file(trust.NextSecretFile)); err != nil {
		return err
	}
	return trust.Forget(r.file(trust.HeardSecretFile))
}

func (r *Rotator) useSecret(next *trust.Secret) error {
	if r.config.Identity.Authority().Is(next) {
		return nil
	}
	authority, err := next.Authority(r.config.Now)
	if err != nil {
		return err
	}
	if err := r.switchTo(authority); err != nil {
		return err
	}
	if err := r.withGossipKey(func(k Keyring) error { return k.Use(authority.GossipKey()) }); err != nil {
		return err
	}
	return r.writeAuthority()
}

// switchTo switches to the next secret, and accepts the previous one until all nodes have switched.
func (r *Rotator) switchTo(next *trust.Authority) error {
	before := r.config.Identity.Authority()
	if err := before.Secret().Replace(r.file(trust.FormerSecretFile)); err != nil {
		return err
	}
	if err := r.config.Keys.Use(next.Secret()); err != nil {
		return err
	}
	if err := r.config.SecretFiles.Replace(next.Secret()); err != nil {
		return err
	}
	r.config.Identity.Accept(before)
	r.config.Identity.Use(next)
	return trust.Forget(r.file(trust.NextSecretFile))
}

func (r *Rotator) forgetSecret() error {
	r.config.Identity.Accept(nil)
	for _, file := range []string{trust.FormerSecretFile, trust.HeardSecretFile, trust.NextSecretFile} {
		if err := trust.Forget(r.file(file)); err != nil {
			return err
		}
	}
	return r.withGossipKey(Keyring.Refuse)
}

// Resume continues a rotation that this node's exit interrupted. It switches to the next
// secret only if all nodes have it, since some would reject it otherwise.
func (r *Rotator) Resume() error {
	next, err := trust.ReadOptional(r.file(trust.NextSecretFile))
	if err != nil {
		return err
	}
	if next != nil && !r.config.Identity.Authority().Is(next) {
		authority, err := next.Authority(r.config.Now)
		if err != nil {
			return err
		}
		r.config.Logger.Warn("a secret rotation was interrupted; continuing with the new secret")
		if err := r.switchTo(authority); err != nil {
			return err
		}
	}
	if err := trust.Forget(r.file(trust.NextSecretFile)); err != nil { // the node may have exited just before removing it
		return err
	}
	for _, file := range []string{trust.HeardSecretFile, trust.FormerSecretFile} {
		other, err := trust.ReadOptional(r.file(file))
		if err != nil {
			return err
		}
		if other == nil || r.config.Identity.Authority().Is(other) {
			continue
		}
		authority, err := other.Authority(r.config.Now)
		if err != nil {
			return err
		}
		r.config.Identity.Accept(authority)
		r.resumed = append(r.resumed, authority)
	}
	return r.writeAuthority()
}

func (r *Rotator) writeAuthority() error {
	return os.WriteFile(filepath.Join(r.config.Dir, trust.AuthorityFile), r.config.Identity.Authority().PEM(), 0o644)
}

// Resumed returns the authorities of an interrupted rotation that the node accepts besides its own.
func (r *Rotator) Resumed() []*trust.Authority { return r.resumed }

// ResumeGossip accepts the gossip keys of the Resumed authorities. Call it once gossip has started.
func (r *Rotator) ResumeGossip() error {
	for _, a := range r.resumed {
		if err := r.withGossipKey(func(k Keyring) error { return k.Accept(a.GossipKey()) }); err != nil {
			return err
		}
	}
	return nil
}

// withGossipKey calls do if the gossip key is derived from the secret.
func (r *Rotator) withGossipKey(do func(Keyring) error) error {
	keyring, err := r.config.Gossip()
	if keyring == nil || err != nil {
		return err
	}
	return do(keyring)
}

func (r *Rotator) file(name string) string { return filepath.Join(r.config.Dir, name) }
