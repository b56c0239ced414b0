package guard

import (
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"strings"

	"golang.org/x/crypto/chacha20poly1305"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/elasticcode/flow/messages"
)

const (
	scopedPrefix = tokenPrefix + "scoped_"
	// maxScopedToken keeps a token within the 8 KiB that common proxies allow for a header or URL.
	maxScopedToken = 6 << 10
)

// Scope is what the holder of a scoped token may reach: one call, one actor, or one query of metrics.
type Scope struct {
	Call    string `json:"call,omitempty"`
	Metrics []byte `json:"q,omitempty"` // see MetricsQuery

	Processor string            `json:"p,omitempty"` // ID
	Class     string            `json:"c,omitempty"` // its name in the processor
	Actor     string            `json:"a,omitempty"`
	Methods   map[string]string `json:"m,omitempty"` // socket IDs by method name
	Watch     bool              `json:"w,omitempty"`
	NoHistory bool              `json:"nh,omitempty"` // a watch resumes only from an offset that its subject has received
	Visit     bool              `json:"v,omitempty"`
	Presence  bool              `json:"pr,omitempty"`

	Subject string `json:"sub,omitempty"`
	Creator string `json:"by"` // the name of the account that created the token
}

// MetricsQuery returns the scope's query of metrics.
func (s *Scope) MetricsQuery() *messages.QueryMetricsRequest {
	q := new(messages.QueryMetricsRequest)
	_ = protojson.Unmarshal(s.Metrics, q) // a node has encoded it
	return q
}

// claims are the content of a scoped token. They are encrypted, because end users must not learn the
// names of accounts and tokens.
type claims struct {
	Scope
	Ends int64 `json:"exp"` // Unix microseconds

	// The creator used a token, was a function, or was a node's OS user. A function can also be that user.
	Token    string `json:"t,omitempty"`
	TokenID  string `json:"tid,omitempty"` // an admin can register a revoked token's name again
	Function string `json:"f,omitempty"`   // the ID of its processor
	Local    bool   `json:"l,omitempty"`

	// These are set for a function on a worker node.
	Node      messages.NodeID `json:"n,omitempty"`
	JoinToken string          `json:"j,omitempty"`
	External  bool            `json:"x,omitempty"`
}

// encode returns the token. XChaCha20's nonces are long enough to be random for any number of tokens.
func (c *claims) encode(key []byte) (string, error) {
	cipher, err := chacha20poly1305.NewX(key)
	if err != nil {
		return "", err
	}
	text, err := json.Marshal(c)
	if err != nil {
		return "", err
	}
	nonce := make([]byte, cipher.NonceSize())
	rand.Read(nonce)
	token := scopedPrefix + base64.RawURLEncoding.EncodeToString(cipher.Seal(nonce, nonce, text, nil))
	if len(token) > maxScopedToken {
		return "", invalidScope("the token is too long: %d bytes (limit %d)", len(token), maxScopedToken).WithHint("list fewer methods or sockets")
	}
	return token, nil
}

// decodeClaims returns the claims of a token that was created with a key, or nil for any other text.
func decodeClaims(key []byte, token string) *claims {
	encoded, ok := strings.CutPrefix(token, scopedPrefix)
	cipher, err := chacha20poly1305.NewX(key)
	// Limits are counted per token, so it must have only one spelling. Base64 decoders skip line breaks.
	if !ok || err != nil || len(token) > maxScopedToken || strings.ContainsAny(token, "\r\n") {
		return nil
	}
	data, err := base64.RawURLEncoding.Strict().DecodeString(encoded)
	if err != nil || len(data) < cipher.NonceSize() {
		return nil
	}
	text, err := cipher.Open(nil, data[:cipher.NonceSize()], data[cipher.NonceSize():], nil)
	c := new(claims)
	if err != nil || json.Unmarshal(text, c) != nil {
		return nil
	}
	return c
}
