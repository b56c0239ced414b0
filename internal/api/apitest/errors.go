package apitest

import (
	"errors"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
)

// IsKind says whether an error from the wire is of a kind.
func IsKind(err error, kind messages.KindError) bool { return errors.Is(Restored(err), kind) }

// Restored gives the error that a client reads from the wire.
func Restored(err error) error {
	var e *connect.Error
	if !errors.As(err, &e) {
		return err
	}
	for _, detail := range e.Details() {
		if value, err := detail.Value(); err == nil {
			if info, ok := value.(*messages.ErrorInfo); ok {
				return info.Err()
			}
		}
	}
	return err
}
