// Package sinktest provides servers for testing sinks.
package sinktest

import (
	"crypto/hmac"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
)

// S3 keeps the objects of one bucket in memory. It accepts requests to put objects that have a valid
// AWS Signature Version 4 in the Authorization header.
type S3 struct {
	Bucket, Key, Secret, Region string
	Token                       string // the session token that requests must have, if any

	mu      sync.Mutex
	objects map[string][]byte
	down    bool
}

// Down sets whether the server rejects all requests.
func (s *S3) Down(down bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.down = down
}

// Objects returns the stored objects by key.
func (s *S3) Objects() map[string][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.objects)
}

func (s *S3) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	sum := md5.Sum(body)
	key, ok := strings.CutPrefix(r.URL.Path, "/"+s.Bucket+"/")
	s.mu.Lock()
	defer s.mu.Unlock()
	refuse := func(status int, code string) {
		w.WriteHeader(status)
		fmt.Fprintf(w, `<?xml version="1.0"?><Error><Code>%s</Code><Message>injected by the test</Message></Error>`, code)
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
	case !s.signed(r):
		refuse(http.StatusForbidden, "SignatureDoesNotMatch")
	case r.Header.Get("X-Amz-Security-Token") != s.Token:
		refuse(http.StatusBadRequest, "InvalidToken")
	case r.Header.Get("Content-MD5") != base64.StdEncoding.EncodeToString(sum[:]):
		refuse(http.StatusBadRequest, "BadDigest")
	default:
		if s.objects == nil {
			s.objects = map[string][]byte{}
		}
		s.objects[key] = body
	}
}

var authorization = regexp.MustCompile(`^AWS4-HMAC-SHA256 Credential=(.*), SignedHeaders=(.*), Signature=(.*)$`)

// signed reports whether a request is signed with the bucket's key.
func (s *S3) signed(r *http.Request) bool {
	given := authorization.FindStringSubmatch(r.Header.Get("Authorization"))
	date := r.Header.Get("X-Amz-Date")
	scope := strings.Join([]string{date[:min(8, len(date))], s.Region, "s3", "aws4_request"}, "/")
	if given == nil || given[1] != s.Key+"/"+scope {
		return false
	}
	parts := strings.Split(r.URL.Path, "/")
	for i := range parts {
		parts[i] = escape(parts[i])
	}
	header := r.Header.Clone()
	header.Set("Host", r.Host)
	lines := []string{r.Method, strings.Join(parts, "/"), r.URL.Query().Encode()}
	for name := range strings.SplitSeq(given[2], ";") {
		lines = append(lines, name+":"+header.Get(name))
	}
	sum := sha256.Sum256([]byte(strings.Join(append(lines, "", given[2], header.Get("X-Amz-Content-Sha256")), "\n")))
	key := []byte("AWS4" + s.Secret)
	for part := range strings.SplitSeq(scope, "/") {
		key = sign(key, part)
	}
	return given[3] == hex.EncodeToString(sign(key, strings.Join([]string{"AWS4-HMAC-SHA256", date, scope, hex.EncodeToString(sum[:])}, "\n")))
}

func sign(key []byte, text string) []byte {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(text))
	return h.Sum(nil)
}

func escape(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }
