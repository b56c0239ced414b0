package trust

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"net/http"
	"time"
)

// proofLife is how long a proof of the secret is valid.
const proofLife = time.Minute

// Proof returns evidence that the requester of a user's token knows the secret. It does not reveal
// the secret.
func (s *Secret) Proof(now time.Time, user string) []byte {
	made := binary.BigEndian.AppendUint64(nil, uint64(now.Unix()))
	mac := hmac.New(sha256.New, s.derive("token", 32))
	mac.Write(made)
	mac.Write([]byte(user))
	return mac.Sum(made)
}

// Proves reports whether a proof for a user was recently created with the network secret.
func (i Invites) Proves(now time.Time, user string, proof []byte) bool {
	if len(proof) < 8 {
		return false
	}
	made := time.Unix(int64(binary.BigEndian.Uint64(proof)), 0)
	return now.Sub(made).Abs() <= proofLife && hmac.Equal(proof, i.identity.Authority().secret.Proof(made, user))
}

// ReplacementProof returns evidence that a holder of the secret has replaced a network. The nonce comes
// from the server that checks it.
func (s *Secret) ReplacementProof(network, nonce string) string {
	mac := hmac.New(sha256.New, s.derive("replaced network "+network, 32))
	mac.Write([]byte(nonce))
	return hex.EncodeToString(mac.Sum(nil))
}

// Client returns an HTTPS client that connects only to nodes with this authority.
func (a *Authority) Client() *http.Client {
	return Invite{authority: fingerprint(a.certificate)}.client()
}

// Hash returns the fingerprint that users pass when they log in: a prefix of the SHA-256 of the
// authority's public key.
func (a *Authority) Hash() string { return hex.EncodeToString(fingerprint(a.certificate)) }
