package config

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"
)

// addressPause is how often a node checks that it still has the address that it chose.
const addressPause = 2 * time.Second

// addressChoice can repeat the choice of a node's advertised address.
type addressChoice struct {
	own    func() ([]net.Addr, error) // the machine's addresses
	choose func() string              // returns a loopback address if there is no other
}

// ChoseAddress reports whether the node chose its advertised address from those of the machine.
func (c Config) ChoseAddress() bool { return c.choice != nil }

// AwaitNewAddress waits until the machine has lost the address that the node chose, and has another to
// choose. It returns that address, or "" once ctx ends. The node must then restart with its original flags.
func (c Config) AwaitNewAddress(ctx context.Context) string {
	if !c.ChoseAddress() {
		<-ctx.Done()
		return ""
	}
	tick := time.NewTicker(addressPause)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ""
		}
		if !IsLoopback(c.Advertise) && c.choice.mayHave(c.Advertise) {
			continue
		}
		if next := c.choice.choose(); next != c.Advertise && !IsLoopback(next) {
			return next
		}
	}
}

// mayHave reports whether the machine has an address, or cannot list its addresses.
func (a *addressChoice) mayHave(address string) bool {
	addresses, err := a.own()
	return err != nil || slices.ContainsFunc(addresses, func(own net.Addr) bool {
		p, err := netip.ParsePrefix(own.String())
		return err == nil && p.Addr().String() == address
	})
}

// chooseAddresses sets the bind address and the advertised address, unless they are given.
func (c *Config) chooseAddresses(own func() ([]net.Addr, error), from func(address string) string) {
	given := *c
	if c.Bind == "" {
		c.Bind = c.defaultBind(from)
	}
	if c.Advertise != "" {
		return
	}
	c.Advertise = advertisedAddress(c.Bind, own)
	switch {
	case c.Advertise != c.Bind:
		c.choice = &addressChoice{own, func() string { return advertisedAddress(given.Bind, own) }}
	case given.Bind == "" && !IsLoopback(c.Bind):
		c.choice = &addressChoice{own, func() string { return given.defaultBind(from) }}
	}
}
