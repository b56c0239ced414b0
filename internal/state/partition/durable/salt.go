package durable

import (
	"cmp"
	"crypto/sha256"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// A round's salt makes its UUIDs unpredictable. It follows from a secret of the socket, so a call that
// starts again after a restore gets the same UUIDs. The secret never leaves the partition, because
// people share recordings, which contain salts.
const saltSize = 16

// deriveSalt returns the salt of a new round, or "" if the socket has no secret yet.
func deriveSalt(k *socket.Socket, h *journal.Head) string {
	if k.Secret == "" {
		return ""
	}
	sum := sha256.Sum256(append([]byte(k.Secret), h.Seed[:]...))
	return string(sum[:saltSize])
}

// keepDrawnSalt stores the random bytes that a runner reports if its turn had no salt. The first half
// is the salt that it has used, and the second can become the socket's secret.
func keepDrawnSalt(ctx *apply.Context, k *socket.Socket, h *journal.Head, drawn []byte) {
	if h.Salt == "" && len(drawn) == 2*saltSize && ctx.Partition.Level >= messages.Level080 {
		h.Salt = string(drawn[:saltSize])
		k.Secret = cmp.Or(k.Secret, string(drawn[saltSize:]))
	}
}
