package apply

import (
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// Moves is what package calls needs for the actors and keys that move between shards. The implementation creates and
// ends calls itself, so the machine passes it in. It is used only for processors with shards.
type Moves interface {
	// Hold holds a due call whose actor or key has not arrived yet, and reports whether it has. It writes the record
	// of a call that it holds.
	Hold(ctx *Context, k *socket.Socket, rec *call.Record) bool
	// MethodStopped queues an actor that must leave, after one of its calls has ended or left its mailbox.
	MethodStopped(ctx *Context, k *socket.Socket, rec *call.Record)
	// KeyChanged queues a key that must leave, because it may now be able to.
	KeyChanged(ctx *Context, keys move.Name, key string)
	// PermitReturned follows the end of a call whose key has left. The caller settles the key.
	PermitReturned(ctx *Context, key *keyed.Key)
	// HeldCallBlocks registers the wait of a held call again, because it now blocks its parent.
	HeldCallBlocks(ctx *Context, rec *call.Record)
	// FailHeld ends a call of any partition with the error deadlock, if it is still waiting for its actor to arrive.
	FailHeld(ctx *Context, class move.Name, id messages.CallID)
}
