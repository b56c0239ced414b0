package actor

import (
	"bytes"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
)

// IDs returns the next actors of a class that have state or reminders, in store order. See keyed.Scan for
// after. It stops at limit states or budget bytes, and likewise for reminders, and then sets more.
func IDs(view kv.View, scope uint32, after *string, limit, budget int) (ids []string, more bool) {
	return scanIDs(view, scope, after, limit, budget, states, reminders)
}

// IDsToMove is like IDs, but includes the actors that have only visits.
func IDsToMove(view kv.View, scope uint32, after *string, limit, budget int) (ids []string, more bool) {
	return scanIDs(view, scope, after, limit, budget, states, reminders, visits)
}

func scanIDs(view kv.View, scope uint32, after *string, limit, budget int, prefixes ...string) (ids []string, more bool) {
	var keys [][]byte
	var last []byte // of a scan that stopped early
	for _, prefix := range prefixes {
		count, size := 0, 0
		for id, value := range keyed.Scan(view, prefix, scope, after) {
			key := id.StoreKey("")
			if last != nil && bytes.Compare(key, last) > 0 {
				break
			}
			keys = append(keys, key)
			if count, size = count+1, size+len(value); count == limit || size >= budget {
				last = key
				break
			}
		}
	}
	slices.SortFunc(keys, bytes.Compare)
	for _, key := range slices.CompactFunc(keys, bytes.Equal) {
		if last == nil || bytes.Compare(key, last) <= 0 {
			id, _ := keyed.ReadID(key)
			ids = append(ids, id.Name)
		}
	}
	return ids, last != nil
}
