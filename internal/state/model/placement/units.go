package placement

import (
	"maps"
	"slices"

	"github.com/elasticcode/flow/messages"
)

// As with CPUs, the slots on a host can request more units of a resource than it offers. Their
// workers then take turns, and each turn starts a new process. So slots avoid such hosts.

// hostResource is one resource of the host with this index.
type hostResource struct {
	host int
	name string
}

// resourceNames returns the resources that want w requests, in order.
func (b *board) resourceNames(w int) []string {
	if len(b.wants[w].Resources) == 0 {
		return nil // the usual case, in the innermost loops of placement
	}
	return slices.Sorted(maps.Keys(b.wants[w].Resources))
}

// addUnits records the units that n more slots of want w request on host h.
func (b *board) addUnits(w, h, n int) {
	for _, name := range b.resourceNames(w) {
		if b.requested == nil {
			b.requested = map[hostResource]int{}
		}
		b.requested[hostResource{h, name}] += n * messages.Thousandths(b.wants[w].Resources[name])
	}
}

// unitLayer returns how oversubscribed the scarcest resource of want w is on host h, after adding the
// given number of its slots: 0 if there are enough units, 1 if up to twice as many are requested, and
// so on.
func (b *board) unitLayer(w, h, added int) (layer int) {
	for _, name := range b.resourceNames(w) {
		requested := b.requested[hostResource{h, name}] + added*messages.Thousandths(b.wants[w].Resources[name])
		layer = max(layer, (requested-1)/max(int(b.hosts[h].Resources[name])*messages.WholeUnit, 1))
	}
	return layer
}

// moveToFreeUnits moves one slot of want w from a host with too few units to a host with enough.
// Each move reduces the total of the units that are lacking, and no other move increases it.
func (b *board) moveToFreeUnits(w int) bool {
	if len(b.wants[w].Resources) == 0 {
		return false
	}
	for from, own := range b.slots[w] {
		if own == 0 || b.hosts[from].Node == b.wants[w].Prefer || b.unitLayer(w, from, 0) == 0 {
			continue
		}
		for to := range b.hosts {
			if b.slots[w][to] < b.most(w, to) && b.unitLayer(w, to, 1) == 0 {
				b.add(w, from, -1)
				b.add(w, to, 1)
				return true
			}
		}
		return false
	}
	return false
}
