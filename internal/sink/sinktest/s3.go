// Package sinktest is servers for tests of sinks.
package sinktest

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
)

// S3 keeps the objects of one bucket in memory. It takes signed requests to put objects, as
// "Authenticating Requests: Using Query Parameters" of Amazon's S3 API reference describes them.
type S3 struct {
	Bucket, Key, Secret, Region string

	mu      sync.Mutex
	objects map[string][]byte
	down    bool
}

// Down lets it refuse everything, or not any more.
func (s *S3) Down(down bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.down = down
}

// Objects gives what it has, by key.
func (s *S3) Objects() map[string][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.objects)
}

func (s *S3) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	key, ok := strings.CutPrefix(r.URL.Path, "/"+s.Bucket+"/")
	s.mu.Lock()
	defer s.mu.Unlock()
	refuse := func(status int, code string) {
		w.WriteHeader(status)
		fmt.Fprintf(w, `<?xml version="1.0"?><Error><Code>%s</Code><Message>as the test wants it</Message></Error>`, code)
	}
	switch {
	case err != nil:
		refuse(http.StatusBadRequest, "IncompleteBody")
	case s.down:
		refuse(http.StatusServiceUnavailable, "SlowDown")
	case r.Method != http.MethodPut:
		refuse(http.StatusMethodNotAllowed, "MethodNotAllowed")
	case !ok:
		refuse(http.StatusNotFound, "NoSuchBucket")
	case r.URL.Query().Get("X-Amz-Signature") != s.signature(r):
		refuse(http.StatusForbidden, "SignatureDoesNotMatch")
	default:
		if s.objects == nil {
			s.objects = map[string][]byte{}
		}
		s.objects[key] = body
	}
}

// signature is what a request's has to be.
func (s *S3) signature(r *http.Request) string {
	q := r.URL.Query()
	q.Del("X-Amz-Signature")
	var query []string
	for _, name := range slices.Sorted(maps.Keys(q)) {
		query = append(query, escape(name)+"="+escape(q.Get(name)))
	}
	parts := strings.Split(r.URL.Path, "/")
	for i := range parts {
		parts[i] = escape(parts[i])
	}
	canonical := strings.Join([]string{r.Method, strings.Join(parts, "/"), strings.Join(query, "&"), "host:" + r.Host, "", "host", "UNSIGNED-PAYLOAD"}, "\n")
	date := q.Get("X-Amz-Date")
	scope := strings.Join([]string{date[:min(8, len(date))], s.Region, "s3", "aws4_request"}, "/")
	if q.Get("X-Amz-Credential") != s.Key+"/"+scope {
		return "of another"
	}
	sum := sha256.Sum256([]byte(canonical))
	key := []byte("AWS4" + s.Secret)
	for part := range strings.SplitSeq(scope, "/") {
		key = sign(key, part)
	}
	return hex.EncodeToString(sign(key, strings.Join([]string{"AWS4-HMAC-SHA256", date, scope, hex.EncodeToString(sum[:])}, "\n")))
}

func sign(key []byte, text string) []byte {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(text))
	return h.Sum(nil)
}

func escape(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }
