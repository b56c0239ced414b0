package shard

import (
	"strings"

	"github.com/elasticcode/flow/messages"
)

// The mailbox keys of a socket spread and move like the actors of a class. They use the same records and messages,
// under a name that no class can have.

const keysPrefix = "#"

// KeysOf returns the name of the class that stands for a socket's keys.
func KeysOf(socketID string) string { return keysPrefix + socketID }

// SocketOfKeys reverses KeysOf. It reports false for a class of actors.
func SocketOfKeys(class string) (socketID string, ok bool) {
	return strings.CutPrefix(class, keysPrefix)
}

// KeyRule returns the part of a socket's rules that selects a call's owner. It is empty if all calls have one key,
// or none.
func KeyRule(rules *messages.KeyRules) *messages.KeyRules {
	switch {
	case rules.GetCache() > 0:
		return &messages.KeyRules{Cache: 1}
	case rules.GetPer() != "":
		return &messages.KeyRules{Per: rules.Per, Position: rules.Position, DefaultKey: rules.DefaultKey, Batch: min(rules.Batch, 1),
			OfMessage: rules.OfMessage, Parameter: rules.Parameter}
	}
	return &messages.KeyRules{}
}

// ByKey reports whether the mailbox key of a call selects its owner under a route.
func ByKey(r *messages.Route) bool { return r.GetKey().GetPer() != "" || r.GetKey().GetCache() > 0 }

// BucketIn returns the bucket of an actor or a mailbox key under a route.
func BucketIn(r *messages.Route, name string) Bucket {
	if r.GetKey() != nil {
		name = placedPart(name)
	}
	return BucketOfActor(name)
}

// digestLength is the length of each digest in the key of a cached result.
const digestLength = 32

// placedPart returns the digest of the arguments for the key of a cached result, which has the form
// [TAGS/]ARGUMENTS@COMMIT. Senders know no more. It does not depend on the rule, so a new rule moves no key.
func placedPart(key string) string {
	switch at := strings.IndexByte(key, '@'); {
	case at == digestLength, at == 2*digestLength+1 && key[digestLength] == '/':
		return key[at-digestLength : at]
	}
	return key
}

// IsCacheKey reports whether a mailbox key has the form of that of a cached result.
func IsCacheKey(key string) bool { return placedPart(key) != key }

// BatchOwners returns the partitions that can have accepted a batch for a class, or for a socket that spreads by key.
func BatchOwners(r *messages.Route) []messages.GroupID {
	widest := uint32(1)
	for _, width := range r.Widths[:r.KeySince] {
		widest = max(widest, width)
	}
	return Groups(r.Partitions[:widest])
}
