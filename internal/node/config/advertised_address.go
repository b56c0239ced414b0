package config

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
)

// advertisedAddress returns the address that a node with the given bind address advertises. For an
// unspecified address it picks one of the machine's own. It prefers private addresses, because
// nodes usually run in containers or behind a firewall.
func advertisedAddress(bind string, own func() ([]net.Addr, error)) string {
	all, err := netip.ParseAddr(bind)
	if err != nil || !all.IsUnspecified() {
		return bind
	}
	addresses, _ := own() // without any, the node is reachable only locally
	var found []netip.Addr
	for _, a := range addresses {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr().IsGlobalUnicast() && (p.Addr().Is4() || all.Is6()) {
			found = append(found, p.Addr())
		}
	}
	if len(found) == 0 {
		return "127.0.0.1"
	}
	rank := func(a netip.Addr) (n int) {
		if !a.IsPrivate() {
			n++
		}
		if a.Is6() {
			n += 2
		}
		return n
	}
	slices.SortStableFunc(found, func(a, b netip.Addr) int { return cmp.Compare(rank(a), rank(b)) })
	return found[0].String()
}
