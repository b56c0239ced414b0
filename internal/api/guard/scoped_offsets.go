package guard

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
)

// Offsets are easy to guess. A token without history therefore accepts only those that were signed for its
// actor and subject. The signature does not depend on the token, so that a renewed one can resume.

const (
	signatureSeparator = "~"
	signatureBytes     = 12
)

// SignOffset returns the form in which the holder receives an offset of the actor's notifications.
func (h *Holder) SignOffset(offset string) string {
	if !h.NoHistory {
		return offset
	}
	mac := hmac.New(sha256.New, h.key)
	_, _ = fmt.Fprintf(mac, "offset %q %q %q %q %q", h.Processor, h.Class, h.Actor, h.Subject, offset) // a hash accepts every write
	return offset + signatureSeparator + base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:signatureBytes])
}

// VerifyOffset returns an offset without its signature, and reports whether the holder may read from it.
func (h *Holder) VerifyOffset(signed string) (offset string, ok bool) {
	offset, _, _ = strings.Cut(signed, signatureSeparator)
	return offset, signed == "" || !h.NoHistory || hmac.Equal([]byte(signed), []byte(h.SignOffset(offset)))
}
