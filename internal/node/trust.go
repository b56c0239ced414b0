package node

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/discovery"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// secretPath returns the path of the network secret. A user's nodes that start without --data
// belong to one network and share one file.
func (c Config) secretPath(data string) string {
	if c.Data == "" {
		return filepath.Join(filepath.Dir(data), trust.SecretFile)
	}
	return filepath.Join(data, trust.SecretFile)
}

// sharedSecret returns the secret's path for this user's other nodes, or "" if the network has no
// secret.
func (c Config) sharedSecret(data string) string {
	path := c.secretPath(data)
	if _, err := os.Stat(path); err != nil && c.Access != model.Closed && c.Secret == "" && c.invite() == "" {
		return ""
	}
	return path
}

// mayHaveSecret reports whether the node may come to hold the secret of a closed network.
func (c Config) mayHaveSecret() bool {
	if c.Access == model.Closed || c.Secret != "" || c.invite() != "" {
		return true
	}
	data, network := c.Data, ""
	if data == "" {
		home, err := dataHome()
		if err != nil {
			return false
		}
		data = home
	} else if who, err := identity.Read(data); err == nil {
		if network = who.Network; who.Closing {
			return true
		}
	}
	_, err := os.Stat(filepath.Join(data, trust.SecretFile))
	return err == nil || c.bootstrapsClosed(network)
}

// bootstrapsClosed reports whether a network that this node bootstraps is closed by default. network is
// the ID of the node's current network, if any.
func (c Config) bootstrapsClosed(network string) bool {
	return c.bootstraps(network) && (c.Expect == 0 || loopback(c.Bind))
}

// bootstraps reports whether the node may bootstrap a network whose access mode was not specified.
func (c Config) bootstraps(network string) bool {
	level, err := c.featureLevel()
	return err == nil && level >= messages.LevelAccess && network == "" && c.Access == "" && !c.Insecure && (len(c.Join) == 0 || c.Expect > 0 && c.invite() == "")
}

// trustsLocal reports whether the node's user needs no token on this machine.
func (c Config) trustsLocal() bool { return c.LocalTrust && len(c.Hosts) == 0 }

// createSecret creates the secret of the closed network that this node is about to bootstrap, so that
// other nodes find the secret as soon as they find the node. No other node can register on this
// machine in the meantime.
func (c Config) createSecret(data, network, runtime string) error {
	if !c.bootstraps(network) {
		return nil
	}
	live, err := discovery.Live(runtime)
	if err != nil || c.Data == "" && c.Expect == 0 && slices.ContainsFunc(live, func(e discovery.Entry) bool { return e.Slot != discovery.NoSlot }) {
		return err // the node joins the existing ones
	}
	if !c.bootstrapsClosed(network) || c.Secret != "" {
		return nil
	}
	secret := trust.NewSecret()
	for _, e := range live {
		switch listed := c.joinsNeighbour(e.Gossip); {
		case c.Expect == 0:
		case listed && e.Secret == "":
			return nil // that network is open
		case e.Secret != "" && (listed || e.Network == ""): // the nodes bootstrap together, and the other one started first
			if secret, err = trust.ReadFile(e.Secret); err != nil {
				return err
			}
		}
	}
	_, err = secret.WriteNew(c.secretPath(data))
	return err
}

// createRestoredSecret creates a secret for a restored closed network, at the same point as createSecret. If
// local nodes are already waiting to join, it uses theirs. An invitation in the flags belongs to
// the original network and is ignored.
func (c Config) createRestoredSecret(data string, who identity.Identity, runtime string) error {
	if !who.Closing || who.Network == "" || c.Access == model.Open || c.Secret != "" {
		return nil
	}
	live, err := discovery.Live(runtime)
	if err != nil {
		return err
	}
	secret := trust.NewSecret()
	for _, e := range live {
		if e.Secret != "" && e.Network == "" && c.joinsNeighbour(e.Gossip) {
			if secret, err = trust.ReadFile(e.Secret); err != nil {
				return err
			}
		}
	}
	_, err = secret.WriteNew(c.secretPath(data))
	return err
}

// invite returns the invitation in --join, or "".
func (c Config) invite() string {
	if i := slices.IndexFunc(c.Join, trust.IsInvite); i >= 0 {
		return c.Join[i]
	}
	return ""
}

// joins returns the gossip addresses to join, including those in an invitation.
func (c Config) joins() (out []string) {
	for _, address := range c.Join {
		if invite, err := trust.ReadInvite(address); trust.IsInvite(address) && err == nil {
			out = append(out, invite.Gossip()...)
		} else {
			out = append(out, address)
		}
	}
	return out
}

// openTrust loads the network secret, if there is one, and derives the node's identity from it.
func (n *Node) openTrust() error {
	if err := n.openCertificate(); err != nil {
		return err
	}
	secret, err := n.findSecret()
	if err != nil {
		return err
	}
	if secret == nil && !n.config.Insecure && !loopback(n.config.Bind) {
		return n.config.exposed()
	}
	if err := n.openKeys(secret); err != nil {
		return err
	}
	if secret == nil {
		n.rotator = n.newRotator() // rejects every step
		return nil
	}
	authority, err := secret.Authority(n.boundary.now)
	if err != nil {
		return err
	}
	names := []string{n.config.Bind, n.config.Advertise}
	if host, err := os.Hostname(); err == nil {
		names = append(names, host)
	}
	n.identity = authority.Identity(n.self.Node, append(names, n.config.Hosts...)...)
	n.rotator = n.newRotator()
	return n.rotator.Resume()
}

// findSecret returns the network secret, or nil if there is none. It comes from the flags, the data
// directory, an invitation or another local node. A node that bootstraps a closed network creates
// it.
func (n *Node) findSecret() (*trust.Secret, error) {
	path := n.config.secretPath(n.place.path)
	given := func(secret *trust.Secret, err error) (*trust.Secret, error) {
		if err != nil {
			return nil, err
		}
		kept, err := secret.WriteNew(path)
		if err == nil && string(kept.Bytes()) != string(secret.Bytes()) {
			err = messages.Errorf(messages.Conflict, "start node", n.name(), "this node was given a network secret (the key that all nodes share), but already has a different one in %s", path).
				WithHint("to switch to the new secret, stop all nodes, remove that file on each, and start them with the new secret")
		}
		return kept, err
	}
	kept, err := trust.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if text := n.config.invite(); text != "" && (kept != nil || n.config.Secret == "") {
		invite, err := trust.ReadInvite(text)
		if err != nil {
			return nil, err
		}
		if kept == nil {
			return given(invite.Join(n.stopping))
		}
		if !invite.For(kept) {
			return n.refreshSecret(invite, kept, path)
		}
	}
	if n.config.Secret != "" {
		secret, err := trust.ReadFile(n.config.Secret)
		if err == nil && kept != nil && n.hadSecret(secret) {
			return kept, nil // the flags predate a rotation
		}
		return given(secret, err)
	}
	if kept != nil {
		return kept, nil
	}
	neighbour, others, err := n.awaitNeighbour()
	if err != nil {
		return nil, err
	}
	if neighbour != "" {
		return given(trust.ReadFile(neighbour))
	}
	if n.config.Access != model.Open && n.place.directory.Identity().Closing { // the network was restored
		return given(trust.NewSecret(), nil)
	}
	if n.config.Access != model.Closed {
		return nil, nil
	}
	if n.network() != "" || others || len(n.config.Join) > 0 && n.config.Expect == 0 {
		return nil, messages.Errorf(messages.Invalid, "start node", n.name(), "--access closed requires a network secret (a key that all nodes share), and this network has none yet").
			WithHint("stop all nodes, and start each with the same --network-secret file; see docs/operations/security.md")
	}
	if n.config.Expect > 0 {
		return nil, messages.Errorf(messages.Invalid, "start node", n.name(), "missing --network-secret: the nodes need a shared secret to authenticate each other").
			WithHint("start each node with the same --network-secret file")
	}
	return given(trust.NewSecret(), nil)
}

// hadSecret reports whether s is one of the network's former secrets.
func (n *Node) hadSecret(s *trust.Secret) bool {
	keys, err := trust.OpenKeys(n.dataFile(trust.KeysFile), nil)
	return err == nil && keys.Had(s)
}

// peerNetwork returns the transport for peers, which is encrypted if the network has a secret.
func (n *Node) peerNetwork() peer.Network {
	if n.identity == nil {
		return n.boundary.network
	}
	return n.identity.Network(n.boundary.network)
}

// gossipKey returns --key, or else the key derived from the secret.
func (n *Node) gossipKey() ([]byte, error) {
	key, err := n.config.gossipKey()
	if key == nil && n.identity != nil {
		key = n.identity.Authority().GossipKey()
	}
	return key, err
}

// front adds TLS to the API listener if the node has a certificate or the network has a secret.
func (n *Node) front(l net.Listener) net.Listener {
	if n.certificate != nil {
		return trust.Front(l, n.certificate.Serve(n.identity), n.config.Insecure)
	}
	if n.identity == nil {
		return l
	}
	return trust.Front(l, n.identity.Serve(), n.config.Insecure)
}

// url returns the URL of the API.
func (n *Node) url() string {
	if n.identity != nil && !n.config.Insecure && !loopback(n.config.Bind) {
		return "https://" + n.info.GetApiAddress()
	}
	return "http://" + n.info.GetApiAddress()
}

// access returns the API's authentication settings.
func (n *Node) access() api.Access {
	a := api.Access{Closed: func() bool { return n.wantedAccess() == model.Closed }, Seal: n.Seal, Secret: n.Secret, Nodes: broadcaster{n}, LoginAt: n.loginAt}
	a.Behind, a.Joined = n.behind, func() bool { return n.network() != "" }
	if n.config.trustsLocal() {
		a.Founder = systemUser()
	}
	if n.identity != nil {
		a.Invites, a.Rotate = n.identity.Invites(n.publicAddresses), n.rotate
		a.ScopedKey = func() []byte { return n.identity.Authority().Secret().ScopedKey() }
		a.WorkerNode = func(node messages.NodeID, joinToken string) *guard.WorkerNode {
			return n.workerService.describe(peer.Worker{Node: node, Token: joinToken})
		}
	}
	return a
}

// publicAddresses returns the API addresses for an invitation, starting with this node's.
func (n *Node) publicAddresses() []string {
	out := []string{n.info.GetApiAddress()}
	for _, m := range n.gossip.Members() {
		if address := m.Info.GetApiAddress(); m.Alive && !slices.Contains(out, address) && len(out) < maxInviters {
			out = append(out, address)
		}
	}
	return out
}

// maxInviters limits the addresses in an invitation, to keep it short enough to copy.
const maxInviters = 3
