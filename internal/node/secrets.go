package node

import (
	"context"
	"errors"
	"maps"
	"path/filepath"
	"strings"
	"time"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// kindKeys sends this node's encryption keys to a peer, which responds with its own.
const kindKeys = cluster.FirstFreeKind + 8

// keyExchangeTimeout is the timeout of one key exchange.
const keyExchangeTimeout = 2 * time.Second

// maxPendingExchanges limits the queue of newly connected peers.
const maxPendingExchanges = 64

// openKeys loads the encryption keys for secrets. Nodes exchange keys when they connect, so a node
// that was down when a key was created gets it before it is needed.
func (n *Node) openKeys(secret *trust.Secret) (err error) {
	n.keys, err = trust.OpenKeys(filepath.Join(n.place.path, trust.KeysFile), secret)
	return err
}

func (n *Node) startKeyExchange() {
	n.peers.Handle(kindKeys, func(_ context.Context, _ messages.NodeID, theirs []byte) ([]byte, error) {
		err := n.keys.Take(string(theirs))
		return []byte(n.keys.Text()), err
	})
	connected := make(chan messages.NodeID, maxPendingExchanges)
	n.peers.OnConnect(func(other messages.NodeID) {
		if other.IsWorker() {
			return // the transport would refuse to send the keys, too
		}
		select {
		case connected <- other:
		default: // a missing key is requested on demand
		}
	})
	n.tasks.Go(func() {
		for {
			select {
			case other := <-connected:
				if n.keys.Text() != "" {
					_ = n.exchangeKeys(n.stopping, other) // a missing key is requested on demand
				}
			case <-n.stopping.Done():
				return
			}
		}
	})
}

func (n *Node) exchangeKeys(ctx context.Context, other messages.NodeID) error {
	limited, cancel := context.WithTimeout(ctx, keyExchangeTimeout)
	defer cancel()
	theirs, err := n.peers.Request(limited, other, kindKeys, []byte(n.keys.Text()))
	if err == nil {
		err = n.keys.Take(string(theirs))
	}
	if err != nil {
		n.log.Debug("cannot exchange encryption keys with a peer", "peer", other, "error", err)
	}
	return err
}

// exchangeAllKeys exchanges keys with all live nodes.
func (n *Node) exchangeAllKeys(ctx context.Context) {
	for other := range maps.Keys(n.alive()) {
		if other != n.self.Node {
			_ = n.exchangeKeys(ctx, other) // retried when that node reconnects
		}
	}
}

// Seal encrypts a value for storage in a log, bound to one purpose. A network without a secret
// creates a key on first use.
func (n *Node) Seal(ctx context.Context, purpose string, value []byte) ([]byte, error) {
	if !n.keys.Ready() {
		n.exchangeAllKeys(ctx)
	}
	if !n.keys.Ready() {
		if err := n.keys.Make(); err != nil {
			return nil, messages.Errorf(messages.Unavailable, "seal", purpose, "%v", err)
		}
		n.exchangeAllKeys(ctx)
	}
	sealed, err := n.keys.Seal(purpose, value)
	if err != nil {
		return nil, messages.Errorf(messages.Unavailable, "seal", purpose, "%v", err)
	}
	return sealed, nil
}

// Unseal decrypts a value that was encrypted for the given purpose.
func (n *Node) Unseal(ctx context.Context, purpose string, sealed []byte) ([]byte, error) {
	value, err := n.keys.Open(purpose, sealed)
	if errors.Is(err, trust.ErrNoKey) {
		n.exchangeAllKeys(ctx)
		value, err = n.keys.Open(purpose, sealed)
	}
	if err != nil {
		return nil, messages.Errorf(messages.Unavailable, "open", purpose, "%v", err).
			WithHint("set the value again, or copy the file %s from a node that has the key to %s", trust.KeysFile, n.place.path)
	}
	return value, nil
}

// Secret returns the value of a named secret from this node's replica of the model.
func (n *Node) Secret(ctx context.Context, name string) (string, error) {
	o, err := see(n, func(view kv.View) *messages.Object {
		o, _ := model.Get(view, messages.Kind_KIND_SECRET, name)
		return o
	})
	if err != nil {
		return "", err
	}
	if o == nil {
		return "", messages.Errorf(messages.NotFound, "open", "secret "+name, "no such secret").WithHint("flowcli add secret %s", name)
	}
	value, err := n.Unseal(ctx, model.SecretPurpose(o.Name), o.GetSecret().GetSealed())
	return string(value), err
}

// variables returns a processor's secrets by environment variable name.
func (n *Node) variables(ctx context.Context, secrets []string) (map[string]string, error) {
	return variablesOf(ctx, secrets, n.Secret)
}

func variablesOf(ctx context.Context, secrets []string, secret func(context.Context, string) (string, error)) (map[string]string, error) {
	all := map[string]string{}
	for _, text := range secrets {
		variable, _, _ := strings.Cut(text, "=")
		value, err := secret(ctx, model.SecretIn(text))
		if err != nil {
			return nil, err
		}
		all[variable] = value
	}
	return all, nil
}
