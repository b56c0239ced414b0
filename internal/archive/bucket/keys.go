package bucket

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"filippo.io/age"

	"github.com/elasticcode/flow/messages"
)

// labelLength is how much of a public key is stored in plaintext. It is enough to recognize the key,
// but not to encrypt for it.
const labelLength = 16

// Recipients are the public keys for which objects are encrypted.
type Recipients struct {
	keys   []age.Recipient
	labels []string
	// ID differs between sets of keys.
	ID string
}

// ParseRecipients reads age public keys. Its errors do not repeat a key, which could be a private one.
func ParseRecipients(texts []string) (r Recipients, err error) {
	for i, text := range texts {
		keys, err := age.ParseRecipients(strings.NewReader(text)) //nolint:staticcheck // users choose between classic and post-quantum keys
		if err != nil || len(keys) != 1 {
			return r, fmt.Errorf("recipient %d is not an age public key, which starts with age1", i+1)
		}
		r.keys, r.labels = append(r.keys, keys[0]), append(r.labels, label(text))
	}
	if _, err := age.Encrypt(io.Discard, r.keys...); err != nil {
		return r, err
	}
	sum := sha256.Sum256([]byte(strings.Join(slices.Sorted(slices.Values(texts)), "\n")))
	r.ID = hex.EncodeToString(sum[:4])
	return r, nil
}

func label(key string) string { return key[:min(len(key), labelLength)] + "..." }

// Identities are the private keys with which objects are decrypted.
type Identities []age.Identity

// ReadIdentities reads a file that age-keygen wrote. It can contain several keys.
func ReadIdentities(path string) (Identities, error) {
	const op = "read identity file"
	f, err := os.Open(path)
	if err != nil {
		return nil, messages.Errorf(messages.Invalid, op, path, "%v", errors.Unwrap(err))
	}
	defer f.Close()
	keys, err := age.ParseIdentities(f)
	if err != nil {
		return nil, messages.Errorf(messages.Invalid, op, path, "the file must contain only age private keys, which start with AGE-SECRET-KEY-").
			WithHint("use the file that age-keygen wrote")
	}
	return keys, nil
}

// matches reports whether one of the keys has one of the labels.
func (keys Identities) matches(labels []string) bool {
	return slices.ContainsFunc(keys, func(key age.Identity) bool {
		switch key := key.(type) {
		case *age.X25519Identity:
			return slices.Contains(labels, label(key.Recipient().String()))
		case *age.HybridIdentity:
			return slices.Contains(labels, label(key.Recipient().String()))
		}
		return false
	})
}
