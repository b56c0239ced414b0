package target

import (
	"bytes"
	"slices"

	"github.com/elasticcode/flow/internal/api/spread"
	"github.com/elasticcode/flow/messages"
)

// HasContent reports whether a request's arguments have the fingerprint of an existing call. It does not
// check the signature, which may have changed since that call.
func (t *Socket) HasContent(m *messages.RunRequest, content []byte) bool {
	args, err := argumentsOf(m)
	if err != nil || t.OmitUnset(slices.Concat(m.Unset, spread.UnsetOfRow(m)), args) != nil {
		return false
	}
	plain := Fingerprint(t.ID, args)
	t.SpreadOptions(args)
	return bytes.Equal(content, plain) || bytes.Equal(content, Fingerprint(t.ID, args))
}
