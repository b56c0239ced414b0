// Package signature verifies and creates the HMAC-SHA256 signatures of webhooks.
package signature

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Tolerance is how far a signed timestamp can be from the current time, in either direction.
const Tolerance = 5 * time.Minute

// ErrTimestamp is the error for a valid signature whose timestamp is outside Tolerance.
var ErrTimestamp = fmt.Errorf("the request's timestamp differs from the node's clock by more than %.0f minutes", Tolerance.Minutes())

// Scheme describes how a provider signs its requests.
type Scheme struct {
	header string // contains one or more signatures, separated by spaces or commas
	label  string // precedes each signature
	encode func([]byte) string

	timestamp func(http.Header) string          // Unix seconds; nil if the scheme has none
	prefix    func(id, timestamp string) string // signed before the body; nil if only the body is signed
	base64Key bool                              // the secret is "whsec_" and the key in base64

	idHeader string // contains the delivery ID
	idField  string // the member of a JSON body that contains the delivery ID

	alias *Scheme // the same scheme with other header names, for requests that lack header
}

const (
	standardID        = "Webhook-Id"
	standardTimestamp = "Webhook-Timestamp"
)

// standard returns the Standard Webhooks scheme for headers whose names start with a prefix.
func standard(prefix string, alias *Scheme) *Scheme {
	return &Scheme{
		header: prefix + "-Signature", label: "v1,", encode: base64.StdEncoding.EncodeToString, base64Key: true, idHeader: prefix + "-Id", alias: alias,
		timestamp: func(h http.Header) string { return h.Get(prefix + "-Timestamp") },
		prefix:    func(id, timestamp string) string { return id + "." + timestamp + "." },
	}
}

var schemes = map[string]*Scheme{
	// https://github.com/standard-webhooks/standard-webhooks
	messages.VerifyStandard: standard("Webhook", standard("Svix", nil)),
	// https://docs.github.com/webhooks/using-webhooks/validating-webhook-deliveries
	messages.VerifyGitHub: {header: "X-Hub-Signature-256", label: "sha256=", encode: hex.EncodeToString, idHeader: "X-GitHub-Delivery"},
	// https://github.com/stripe/stripe-python/blob/master/stripe/_webhook.py
	messages.VerifyStripe: {
		header: "Stripe-Signature", label: "v1=", encode: hex.EncodeToString, idField: "id",
		timestamp: func(h http.Header) string { return append(labelled(h.Get("Stripe-Signature"), "t="), "")[0] },
		prefix:    func(_, timestamp string) string { return timestamp + "." },
	},
	// https://api.slack.com/authentication/verifying-requests-from-slack
	messages.VerifySlack: {
		header: "X-Slack-Signature", label: "v0=", encode: hex.EncodeToString, idField: "event_id",
		timestamp: func(h http.Header) string { return h.Get("X-Slack-Request-Timestamp") },
		prefix:    func(_, timestamp string) string { return "v0:" + timestamp + ":" },
	},
	// https://shopify.dev/docs/apps/build/webhooks/verify-deliveries
	messages.VerifyShopify: {header: "X-Shopify-Hmac-SHA256", encode: base64.StdEncoding.EncodeToString, idHeader: "X-Shopify-Webhook-Id"},
}

// Named returns the scheme for a value of Webhook.Verify, or nil.
func Named(name string) *Scheme { return schemes[name] }

// ReplayableHeader returns the header of a signature that covers no time, or "". Anyone who reads such a
// signature can repeat its request with another delivery ID.
func (s *Scheme) ReplayableHeader() string {
	if s == nil || s.timestamp != nil {
		return ""
	}
	return s.header
}

// labelled returns the items of a header that start with a label, without the label.
func labelled(header, label string) (values []string) {
	separator := ","
	if strings.Contains(label, ",") {
		separator = " "
	}
	for item := range strings.SplitSeq(header, separator) {
		if value, ok := strings.CutPrefix(strings.TrimSpace(item), label); ok && value != "" {
			values = append(values, value)
		}
	}
	return values
}

// Key returns the HMAC key in a secret's value.
func (s *Scheme) Key(secret string) ([]byte, error) {
	key := []byte(strings.TrimSpace(secret))
	if s.base64Key {
		var err error
		if key, err = base64.RawStdEncoding.DecodeString(strings.TrimRight(strings.TrimPrefix(string(key), "whsec_"), "=")); err != nil {
			return nil, errors.New(`the signing secret is not in the Standard Webhooks format, which is "whsec_" followed by base64`)
		}
	}
	if len(key) == 0 {
		return nil, errors.New("the signing secret is empty")
	}
	return key, nil
}

func (s *Scheme) sign(key []byte, id, timestamp string, body []byte) string {
	mac := hmac.New(sha256.New, key)
	if s.prefix != nil {
		mac.Write([]byte(s.prefix(id, timestamp)))
	}
	mac.Write(body)
	return s.encode(mac.Sum(nil))
}

// Verify checks that a request was signed with one of the keys. It returns the delivery ID, which is
// the same when the provider repeats the request. If the request has no such ID, Verify returns a
// hash of the timestamp and the body.
func (s *Scheme) Verify(h http.Header, body []byte, keys [][]byte, now time.Time) (id string, err error) {
	if s.alias != nil && h.Get(s.header) == "" && h.Get(s.alias.header) != "" {
		s = s.alias
	}
	signatures := labelled(h.Get(s.header), s.label)
	if len(signatures) == 0 {
		return "", fmt.Errorf("the request has no signature in the header %s", s.header)
	}
	var timestamp string
	if id = h.Get(s.idHeader); s.timestamp != nil {
		timestamp = s.timestamp(h)
	}
	valid := false
	for _, key := range keys {
		expected := []byte(s.sign(key, id, timestamp, body))
		for _, signature := range signatures {
			valid = hmac.Equal(expected, []byte(signature)) || valid
		}
	}
	if !valid {
		return "", fmt.Errorf("the signature in the header %s does not match the request", s.header)
	}
	if s.timestamp != nil {
		seconds, err := strconv.ParseInt(timestamp, 10, 64)
		if err != nil || seconds < now.Add(-Tolerance).Unix() || seconds > now.Add(Tolerance).Unix() {
			return "", ErrTimestamp
		}
	}
	var fields map[string]json.RawMessage
	if s.idField != "" && json.Unmarshal(body, &fields) == nil {
		_ = json.Unmarshal(fields[s.idField], &id) // a missing member leaves the ID empty
	}
	if id == "" {
		id = fmt.Sprintf("%s.%x", timestamp, sha256.Sum256(body))
	}
	return id, nil
}

// Sign adds the headers of the Standard Webhooks scheme. If secret is nil, it adds only the ID and the
// timestamp.
func Sign(h http.Header, id string, now time.Time, body []byte, secret *string) error {
	s, timestamp := schemes[messages.VerifyStandard], strconv.FormatInt(now.Unix(), 10)
	h.Set(standardID, id)
	h.Set(standardTimestamp, timestamp)
	if secret == nil {
		return nil
	}
	key, err := s.Key(*secret)
	if err == nil {
		h.Set(s.header, s.label+s.sign(key, id, timestamp, body))
	}
	return err
}
