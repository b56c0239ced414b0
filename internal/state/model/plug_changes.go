package model

import (
	"slices"

	"github.com/elasticcode/flow/messages"
)

// wires returns the graph of sockets and plugs.
func (c *change) wires() *wires {
	if c.wiring == nil {
		c.wiring = newWires(c)
	}
	return c.wiring
}

// rewired reconfigures the sockets whose plugs changed. gone has the old plugs and there the new
// ones.
func (c *change) rewired(gone, there []*messages.Object) {
	c.wiring = nil
	if c.together != nil {
		c.together.wire = true
		c.together.gone, c.together.there = append(c.together.gone, gone...), append(c.together.there, there...)
		return
	}
	if FeatureLevel(c) < messages.LevelTouched {
		c.rewiredAll(gone)
		return
	}
	for _, id := range c.wires().touched(append(slices.Clone(gone), there...)) {
		if o := load(c, messages.Kind_KIND_SOCKET, id); o != nil {
			c.configureSocket(o)
		}
	}
}

// rewiredAll reconfigures all sockets that have or had plugs.
func (c *change) rewiredAll(gone []*messages.Object) {
	c.wiring = nil
	told := map[string]bool{}
	for _, p := range append(slices.Clone(gone), all(c, messages.Kind_KIND_PLUG)...) {
		for _, id := range []string{p.GetPlug().Source, p.GetPlug().Target} {
			if o := load(c, messages.Kind_KIND_SOCKET, id); o != nil && !told[id] {
				c.configureSocket(o)
			}
			told[id] = true
		}
	}
}

// regrouped resends which gate inputs are joined by run, after a change to a socket with plugs or
// to its queue or function.
func (c *change) regrouped(sockets ...*messages.Object) {
	if FeatureLevel(c) < messages.LevelRuns {
		return
	}
	var plugs []*messages.Object
	for _, o := range sockets {
		plugs = append(plugs, c.plugsOf(o)...)
	}
	if len(plugs) > 0 {
		c.rewired(nil, plugs)
	}
}
