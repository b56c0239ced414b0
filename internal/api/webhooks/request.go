package webhooks

import (
	"bytes"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/connectors/signature"
)

// request is the argument of a webhook's function. The Python and Node.js packages convert it.
type request struct {
	Method  string            `json:"method"`
	Path    string            `json:"path"`
	Query   string            `json:"query"`   // as sent, without the question mark
	Headers map[string]string `json:"headers"` // by lowercase name

	// A body is stored as text if possible, so that people can read it in a dead letter.
	Body       string `json:"body,omitempty"`
	BodyBase64 []byte `json:"body_base64,omitempty"`
}

// hiddenHeaders are not passed on. They contain credentials, or an identity that may be forged.
// The last one would turn the headers into the handle of a blob.
var hiddenHeaders = []string{"Authorization", "Proxy-Authorization", "Cookie", rpc.UserHeader, "$flow.blob"}

// encodeRequest returns the argument for a verified request. scheme is nil if the webhook has no signatures.
func encodeRequest(r *http.Request, body []byte, scheme *signature.Scheme) []byte {
	value := request{Method: r.Method, Path: r.URL.Path, Query: r.URL.RawQuery, Headers: map[string]string{"host": r.Host}}
	for name, values := range r.Header {
		if !slices.Contains(hiddenHeaders, name) && !strings.EqualFold(name, scheme.ReplayableHeader()) {
			value.Headers[strings.ToLower(name)] = strings.Join(values, ", ")
		}
	}
	if isText(body) {
		value.Body = string(body)
	} else {
		value.BodyBase64 = body
	}
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // strings and bytes can always be encoded
	return bytes.TrimSpace(text.Bytes())
}

// isText reports whether a JSON string holds a body exactly, in at most twice its size.
func isText(body []byte) bool {
	return utf8.Valid(body) && !bytes.ContainsFunc(body, func(r rune) bool { return r < ' ' && r != '\n' && r != '\r' && r != '\t' })
}
