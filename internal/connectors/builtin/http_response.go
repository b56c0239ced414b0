package builtin

import (
	"bytes"
	"encoding/json"
	"errors"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/text/encoding/htmlindex"
)

// maxRetryAfter limits the delay that a server can ask for.
const maxRetryAfter = time.Hour

type httpResponse struct {
	Status   int               `json:"status"`
	Headers  map[string]string `json:"headers"`
	Body     any               `json:"body"`
	Encoding string            `json:"encoding,omitempty"` // base64 if the body is not text
	Filename string            `json:"filename,omitempty"`
	Pages    int               `json:"pages,omitempty"`

	header http.Header
}

// statuses is one HTTP status, or a list of them.
type statuses []int

func (s *statuses) UnmarshalJSON(text []byte) error {
	if text[0] != '[' {
		text = slices.Concat([]byte("["), text, []byte("]"))
	}
	return json.Unmarshal(text, (*[]int)(s))
}

// isRateLimit reports whether a response asks the client to slow down. Some servers use 403 for that.
func isRateLimit(status int, header http.Header) bool {
	return status == http.StatusTooManyRequests || status == http.StatusForbidden && header.Get("Retry-After") != ""
}

func statusFailure(response *http.Response, body string) *failure {
	f := &failure{kind: "HTTPClientError", message: "the server responded with " + response.Status}
	if text := strings.TrimSpace(strings.ToValidUTF8(body[:min(len(body), 500)], "")); text != "" {
		f.message += ": " + text
	}
	if isRateLimit(response.StatusCode, response.Header) || response.StatusCode >= http.StatusInternalServerError {
		if f.retry, f.after = true, retryAfter(response.Header); response.StatusCode != http.StatusForbidden {
			f.kind = "HTTPServerError"
		}
	}
	return f
}

// describe returns the result for a response. The body of an accepted error is seldom in the requested
// format, so it is read as with the format auto.
func describe(response *http.Response, body []byte, format string) (httpResponse, error) {
	r := httpResponse{Status: response.StatusCode, Headers: map[string]string{}, header: response.Header}
	for name, values := range response.Header {
		r.Headers[strings.ToLower(name)] = strings.Join(values, ", ")
	}
	contentType := response.Header.Get("Content-Type")
	kind, parameters, _ := mime.ParseMediaType(contentType)
	if format == "auto" || r.Status >= http.StatusBadRequest {
		format, body = "auto", toUTF8(body, contentType)
	} else if r.Filename = filenameOf(response.Header); format != "base64" {
		body = toUTF8(body, mime.FormatMediaType("text/plain", parameters))
	}
	switch {
	case format == "base64" || format == "auto" && !utf8.Valid(body):
		r.Body, r.Encoding = body, "base64"
	case !utf8.Valid(body):
		return r, &failure{kind: "InvalidResponse", message: "the response is not text in a known encoding; read it with response_format base64"}
	case (format == "json" || format == "auto" && strings.HasSuffix(kind, "json")) && json.Valid(body):
		r.Body = json.RawMessage(body)
	case format != "json":
		r.Body = string(body)
	case len(body) > 0:
		return r, &failure{kind: "InvalidResponse", message: "the response is not valid JSON; read it with response_format text"}
	}
	return r, nil
}

// filenameOf returns the file name in a Content-Disposition header without its folders, or "".
func filenameOf(header http.Header) string {
	_, parameters, _ := mime.ParseMediaType(header.Get("Content-Disposition"))
	name := parameters["filename"]
	if name = name[strings.LastIndexAny(name, `/\`)+1:]; name == "." || name == ".." {
		return ""
	}
	return name
}

// retryAfter returns the delay in a Retry-After header, or 0. A date is compared with the server's own
// clock if the response has a Date header.
func retryAfter(header http.Header) time.Duration {
	value := header.Get("Retry-After")
	if seconds, err := strconv.ParseUint(value, 10, 32); err == nil || errors.Is(err, strconv.ErrRange) {
		return min(time.Duration(seconds)*time.Second, maxRetryAfter)
	}
	at, err := http.ParseTime(value)
	if err != nil {
		return 0
	}
	now, err := http.ParseTime(header.Get("Date"))
	if err != nil {
		now = time.Now()
	}
	return min(max(at.Sub(now), 0), maxRetryAfter)
}

// toUTF8 converts a text body to UTF-8 without a byte order mark. It returns the body unchanged if it
// is not text, or is not valid in its charset.
func toUTF8(body []byte, contentType string) []byte {
	kind, parameters, _ := mime.ParseMediaType(contentType)
	if !strings.HasPrefix(kind, "text/") && !slices.ContainsFunc([]string{"json", "xml", "javascript", "csv"}, func(s string) bool { return strings.HasSuffix(kind, s) }) {
		return body // some servers declare a charset even for images
	}
	text, charset := body, parameters["charset"]
	for mark, name := range map[string]string{"\xef\xbb\xbf": "utf-8", "\xff\xfe": "utf-16le", "\xfe\xff": "utf-16be"} {
		if rest, ok := bytes.CutPrefix(body, []byte(mark)); ok {
			text, charset = rest, name
		}
	}
	// Servers often label UTF-8 with their default charset. Other text is almost never valid UTF-8,
	// unless all its bytes are below 128.
	if !strings.HasPrefix(strings.ToLower(charset), "utf-16") && utf8.Valid(text) && utf8.RuneCount(text) < len(text) {
		return text
	}
	encoding, err := htmlindex.Get(charset)
	if err != nil {
		return body
	}
	if text, err = encoding.NewDecoder().Bytes(text); err != nil || bytes.ContainsRune(text, utf8.RuneError) {
		return body
	}
	return text
}
