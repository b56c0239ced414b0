package keyed

import (
	"slices"

	"github.com/elasticcode/flow/messages"
)

// RemotePermits are the calls that a key has left in one former owner.
type RemotePermits struct {
	Left  uint32 // the version of the route under which it left them
	Calls uint64 // at least 1
}

// Running returns the number of calls that hold a permit, in all shards.
func (k *Key) Running() uint64 {
	n := k.Permits
	for _, r := range k.Remote {
		n += r.Calls
	}
	return n
}

// ReleaseRemote returns the permit of a call in another shard, and reports whether the key has counted it.
func (k *Key) ReleaseRemote(left uint32) bool {
	i := slices.IndexFunc(k.Remote, func(r RemotePermits) bool { return r.Left == left })
	if i < 0 {
		return false
	}
	if k.Remote[i].Calls--; k.Remote[i].Calls == 0 {
		k.Remote = slices.Delete(k.Remote, i, i+1)
	}
	return true
}

// IsHere reports whether this shard has the key's state.
func (k *Key) IsHere() bool { return !k.Idle() && k.Left == 0 }

// CanLeave reports whether the key's new calls need nothing from this shard but the number of its running calls.
func (k *Key) CanLeave(rules *messages.KeyRules) bool {
	switch {
	case k.Left != 0:
		return true
	case k.Waiting > 0 || k.CachedUntil != 0:
		return false
	}
	return k.Permits == 0 || k.Limit(rules) != 1 && !Merges(rules)
}
