package shutdown

import (
	"context"
	"log/slog"
)

// addressChange is an ErrRestart for a node that must use another address.
type addressChange struct{ next string }

func (e addressChange) Error() string      { return "the node's address has changed to " + e.next }
func (addressChange) Is(target error) bool { return target == ErrRestart }

// AwaitAddressChange returns an ErrRestart once await returns a new address, or nil if it returns none.
func AwaitAddressChange(ctx context.Context, await func(context.Context) string, log *slog.Logger) error {
	next := await(ctx)
	if next == "" {
		return nil
	}
	log.Warn("this node's address has changed, so it restarts", "event", "address_changed", "address", next)
	return addressChange{next}
}
