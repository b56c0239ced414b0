package model

import (
	"bytes"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// A command or a read asks for the feature level several times for each object that it handles, and
// finding the network's object takes a scan. Changes and cachingViews therefore read it only once.

// networkCache holds the network's settings.
type networkCache struct{ settings *messages.Network }

func (n *networkCache) cache() *networkCache { return n }

type hasCache interface{ cache() *networkCache }

// networkSettings returns the network's settings, which the caller must not modify. The result is nil
// before the network is founded.
func networkSettings(view kv.View) *messages.Network {
	holder, ok := view.(hasCache)
	if !ok {
		return network(view).GetNetwork()
	}
	n := holder.cache()
	if n.settings == nil {
		n.settings = network(view).GetNetwork()
	}
	return n.settings
}

type cachingView struct {
	kv.View
	networkCache
}

// caching returns a view with a cache. The state must not change while the view is in use.
func caching(view kv.View) kv.View {
	if _, ok := view.(hasCache); ok {
		return view
	}
	return &cachingView{View: view}
}

// Set writes a key, and clears the cache if the key is the network's.
func (c *change) Set(key, value []byte) {
	if rest, ok := bytes.CutPrefix(key, []byte(objects)); ok && bytes.HasPrefix(rest, []byte(messages.Kind_KIND_NETWORK.Word())) {
		c.settings = nil
	}
	c.Tx.Set(key, value)
}
