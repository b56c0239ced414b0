package trust

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"net/http"
	"time"
)

// proofLife is how long a proof of the secret is good for.
const proofLife = time.Minute

// Proof shows a node that whoever asks for a user's token can read the secret, without sending it.
func (s *Secret) Proof(now time.Time, user string) []byte {
	made := binary.BigEndian.AppendUint64(nil, uint64(now.Unix()))
	mac := hmac.New(sha256.New, s.derive("token", 32))
	mac.Write(made)
	mac.Write([]byte(user))
	return mac.Sum(made)
}

// Proves says whether a proof for a user's name was made with the network's secret, a short time ago.
func (i Invites) Proves(now time.Time, user string, proof []byte) bool {
	if len(proof) < 8 {
		return false
	}
	made := time.Unix(int64(binary.BigEndian.Uint64(proof)), 0)
	return now.Sub(made).Abs() <= proofLife && hmac.Equal(proof, i.identity.Authority().secret.Proof(made, user))
}

// Client speaks HTTPS to nodes that have this authority, and to nobody else.
func (a *Authority) Client() *http.Client {
	return Invite{authority: fingerprint(a.certificate)}.client()
}

// Hash is what people know the authority by when they log in: the beginning of its key's SHA-256.
func (a *Authority) Hash() string { return hex.EncodeToString(fingerprint(a.certificate)) }
