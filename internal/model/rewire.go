package model

import (
	"slices"

	"github.com/elasticcode/flow/messages"
)

// wires gives how sockets are plugged together.
func (c *change) wires() *wires {
	if c.wiring == nil {
		c.wiring = newWires(c)
	}
	return c.wiring
}

// rewired tells partitions of sockets whose plugs have changed: gone is how these were
// before, and there is how they are.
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

// rewiredAll tells partitions of all sockets that have plugs, and of those that had some.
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

// regrouped tells the partitions of gates what is joined by run there, after a
// socket with plugs, or its queue or function, has changed.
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
