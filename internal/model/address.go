package model

import (
	"encoding/base64"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// sealedUser stands in a repository's address in the place of the credentials' user; behind the colon
// comes what was sealed. So an address is one text wherever it is kept, and is compared as one.
const sealedUser = "sealed"

// Credentials splits a repository's address. There are none to be sealed in an address that has none, or
// has those that a node has sealed.
func Credentials(address string) (rest, credentials string) {
	if _, _, ok := SealedCredentials(address); ok {
		return address, ""
	}
	return withoutCredentials(address)
}

// WithSealed puts what was sealed into an address without credentials.
func WithSealed(address string, sealed []byte) string {
	return WithCredentials(address, sealedUser+":"+base64.RawURLEncoding.EncodeToString(sealed))
}

// WithCredentials puts credentials into an address without any.
func WithCredentials(address, credentials string) string {
	scheme, rest, _ := strings.Cut(address, "://")
	return scheme + "://" + credentials + "@" + rest
}

// SealedCredentials gives what was sealed in an address. ok: something was.
func SealedCredentials(address string) (rest string, sealed []byte, ok bool) {
	rest, credentials := withoutCredentials(address)
	text, ok := strings.CutPrefix(credentials, sealedUser+":")
	if !ok {
		return address, nil, false
	}
	sealed, err := base64.RawURLEncoding.DecodeString(text)
	return rest, sealed, err == nil && len(sealed) > 32 // it is no password of somebody with that name
}

// AddressPurpose is what the credentials in an address are sealed for: they go to this host, and no other.
func AddressPurpose(address string) string {
	scheme, rest, _ := strings.Cut(address, "://")
	host, _, _ := strings.Cut(rest, "/")
	return "repositories of " + strings.ToLower(scheme+"://"+host)
}

// SealsAddresses says whether all nodes can read addresses whose credentials are sealed.
func SealsAddresses(level uint32) bool { return level >= messages.LevelSecrets }
