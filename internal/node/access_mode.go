package node

import (
	"context"
	"fmt"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// accessRetryDelay is the delay before a failed change of the access mode is retried.
const accessRetryDelay = time.Second

// wantedAccess returns the requested access mode, or "" to leave it unchanged.
func (n *Node) wantedAccess() string {
	if n.config.Access == "" && n.place.directory.Identity().Closing {
		return model.Closed
	}
	return n.config.Access
}

// closeNew records on disk that the network being bootstrapped is closed, unless the flags say
// otherwise. The model can store that only once it supports users, and the node may exit before
// then.
func (n *Node) closeNew() error {
	c := n.config
	if n.identity == nil || n.level < messages.LevelAccess || c.Access != model.Closed && (c.Access != "" || c.Insecure) {
		if c.Access == "" && !c.Insecure && c.Expect > 0 {
			n.say("authentication is disabled, so anyone who can reach this node can use it; see docs/operations/security.md")
		}
		return nil
	}
	if !c.trustsLocal() {
		n.say("all users need a token; get the first admin token with: flow-node token --data %s", n.place.path)
	}
	if !loopback(c.Bind) {
		n.say("to add a node on another machine, get an invitation with: flowcli node invite")
	}
	return n.place.directory.SetClosing(true)
}

// trusts reports whether only admins can change code that runs as the node's user.
func (n *Node) trusts() bool { return n.apart.Load() || n.place.directory.Identity().Closing }

// aboutToClose reports whether this node is about to enable authentication in its new network.
// It cannot do that while a node of an earlier release keeps the feature level too low.
func (n *Node) aboutToClose() bool {
	if !n.place.directory.Identity().Closing {
		return false
	}
	about, _ := see(n, func(v kv.View) bool { // false if the model cannot be read
		level := model.FeatureLevel(v)
		if awaitsFirstLevel(v) {
			level, _ = model.NextFeatureLevel(v)
		}
		return level >= messages.LevelAccess && !model.ReadAccess(v).Closed
	})
	return about && n.wantedAccess() == model.Closed
}

// setAccess applies the access mode that was requested at startup or bootstrap.
func (n *Node) setAccess(ctx context.Context) {
	n.proposeWantedAccess(ctx)
	if ctx.Err() != nil {
		return
	}
	n.heedNetwork() // load the new mode first, so that the network never appears open
	if err := n.place.directory.SetClosing(false); err != nil {
		n.log.Warn("cannot record that authentication is enabled", "error", err)
	}
	n.kick() // other nodes can now get replicas of the model
}

// proposeWantedAccess stores the requested access mode in the model. An explicit setting takes precedence
// over the default of a new network.
func (n *Node) proposeWantedAccess(ctx context.Context) {
	wanted, founds := n.wantedAccess(), n.place.directory.Identity().Closing
	for wanted != "" && ctx.Err() == nil {
		changed := n.changes.changed()
		var id string
		var level uint32
		var now *messages.Network
		_, err := see(n, func(v kv.View) any {
			id, _, _ = model.Network(v)
			o, _ := model.Get(v, messages.Kind_KIND_NETWORK, id)
			now, level = o.GetNetwork(), model.FeatureLevel(v)
			return nil
		})
		is := now.GetAccess()
		if err == nil && id != "" && (is == wanted || is == "" && wanted == model.Open || is != "" && founds && n.config.Access == "") {
			return
		}
		if err == nil && id != "" && level >= messages.LevelAccess {
			if err := n.proposeAccess(ctx, id, wanted, founds && level >= messages.LevelApart); err == nil {
				n.say("set the access mode to %s", wanted)
				return
			} else if ctx.Err() == nil {
				n.log.Warn("cannot set the network's access mode", "access", wanted, "error", err)
			}
			changed = nil
		}
		select {
		case <-changed:
		case <-time.After(accessRetryDelay):
		case <-ctx.Done():
		}
	}
}

// proposeAccess sets the access mode. If apart is true, it also isolates code from non-admins.
func (n *Node) proposeAccess(ctx context.Context, network, access string, apart bool) error {
	if access == model.Closed && !n.place.directory.Identity().Closing {
		if err := n.api.Guard().PrepareClosing(ctx); err != nil {
			return err
		}
	}
	fields := []string{"network.access"}
	if apart {
		fields = append(fields, "network.apart")
	}
	limited, cancel := context.WithTimeout(ctx, expiryLook)
	defer cancel()
	reply, _, err := n.router.Propose(limited, messages.Meta, &messages.Update{Kind: messages.Kind_KIND_NETWORK, Name: network, Fields: fields,
		Object: &messages.Object{Spec: &messages.Object_Network{Network: &messages.Network{Access: access, Apart: apart}}}})
	if err != nil {
		return fmt.Errorf("cannot set the network's access mode to %s: %w", access, err)
	}
	return reply.GetError().Err()
}
