// Package s3test is an S3 server in memory, for tests and benchmarks. It does not check signatures.
package s3test

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// The credentials that the server expects.
const (
	AccessKey = "test-access-key"
	SecretKey = "test-secret-key"
)

const (
	bucketPath = "/bucket"
	pageSize   = 100
)

// Server serves one bucket on a loopback port.
type Server struct {
	http *httptest.Server

	mu       sync.Mutex
	objects  map[string][]byte
	uploads  map[string]map[int][]byte
	started  int // counts uploads
	changes  int
	override Override
	cuts     int
	pageSize int
	overlap  bool
}

// Override sees each request first. If it returns a status other than 0, the request fails with it.
type Override func(r *http.Request) (status int)

// Down is an Override that fails every request.
func Down(*http.Request) int { return http.StatusServiceUnavailable }

// Start starts a server. The caller must close it.
func Start() *Server {
	s := &Server{pageSize: pageSize, objects: map[string][]byte{}, uploads: map[string]map[int][]byte{}}
	s.http = httptest.NewServer(http.HandlerFunc(s.serve))
	return s
}

// Close stops the server.
func (s *Server) Close() { s.http.Close() }

// Address returns the S3 address of a prefix in the bucket.
func (s *Server) Address(prefix string) string {
	return fmt.Sprintf("s3://%s@%s%s/%s?tls=false", AccessKey, s.http.Listener.Addr(), bucketPath, prefix)
}

// Environment returns the variables with which s3://bucket/PREFIX reaches only this server.
func (s *Server) Environment() []string {
	return []string{"AWS_ENDPOINT_URL=" + s.http.URL, "AWS_ACCESS_KEY_ID=" + AccessKey, "AWS_SECRET_ACCESS_KEY=" + SecretKey, "AWS_REGION=us-east-1",
		"AWS_EC2_METADATA_DISABLED=true", "AWS_CONFIG_FILE=/dev/null", "AWS_SHARED_CREDENTIALS_FILE=/dev/null"}
}

// SetOverride replaces the override. It can be nil.
func (s *Server) SetOverride(o Override) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.override = o
}

// CutDownloads drops the connection halfway through each of the next successful GET responses.
func (s *Server) CutDownloads(count int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cuts = count
}

// OverlapListings makes each page of a listing include the key after which it should start, as some
// stores do. It also sets the number of keys in a page.
func (s *Server) OverlapListings(pageSize int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.overlap, s.pageSize = true, pageSize
}

// Snapshot returns a function that takes the bucket back to its current contents.
func (s *Server) Snapshot() (rollBack func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	saved := maps.Clone(s.objects)
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.objects = maps.Clone(saved)
	}
}

func (s *Server) takeCut() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cuts--
	return s.cuts >= 0
}

// Remove deletes the objects whose keys contain a text.
func (s *Server) Remove(containing string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.objects, func(key string, _ []byte) bool { return strings.Contains(key, containing) })
}

// Keys returns the sorted keys that contain a text.
func (s *Server) Keys(containing string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.objects)), func(key string) bool { return !strings.Contains(key, containing) })
}

// Object returns a copy of an object, or nil.
func (s *Server) Object(key string) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return bytes.Clone(s.objects[key])
}

// SetObject replaces an object, or deletes it if data is nil.
func (s *Server) SetObject(key string, data []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.objects[key] = data; data == nil {
		delete(s.objects, key)
	}
}

// Changes returns how many objects clients have stored or deleted.
func (s *Server) Changes() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changes
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	data, err := io.ReadAll(r.Body)
	s.mu.Lock()
	override := s.override
	s.mu.Unlock()
	status, body := 0, []byte(nil)
	if override != nil {
		status = override(r)
	}
	switch {
	case err != nil:
		status, body = failure(http.StatusBadRequest, "IncompleteBody")
	case status != 0:
		status, body = failure(status, "InjectedFailure")
	case !strings.Contains(r.Header.Get("Authorization"), "Credential="+AccessKey+"/"):
		status, body = failure(http.StatusForbidden, "InvalidAccessKeyId")
	case !strings.HasPrefix(r.URL.Path+"/", bucketPath+"/"):
		status, body = failure(http.StatusNotFound, "NoSuchBucket")
	default:
		status, body = s.handle(r, strings.TrimPrefix(r.URL.Path, bucketPath+"/"), data)
	}
	w.Header().Set("ETag", fmt.Sprintf(`"%x"`, crc32.ChecksumIEEE(body)))
	var start int
	if _, err := fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-", &start); err == nil && status == http.StatusOK {
		if start < len(body) {
			w.Header().Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", start, len(body)-1, len(body)))
			status, body = http.StatusPartialContent, body[start:]
		} else {
			status, body = failure(http.StatusRequestedRangeNotSatisfiable, "InvalidRange")
		}
	}
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	if r.Method == http.MethodGet && status/100 == 2 && s.takeCut() {
		body = body[:len(body)/2]
	}
	_, _ = w.Write(body) // the client may have left
}

func (s *Server) handle(r *http.Request, key string, data []byte) (status int, body []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	query := r.URL.Query()
	upload := query.Get("uploadId")
	switch {
	case query.Has("list-type"):
		return s.list(query)
	case query.Has("uploads"):
		s.started++
		s.uploads[strconv.Itoa(s.started)] = map[int][]byte{}
		return result("<UploadId>%d</UploadId>", s.started)
	case upload != "" && s.uploads[upload] == nil:
		return failure(http.StatusNotFound, "NoSuchUpload")
	case upload != "" && r.Method == http.MethodPut:
		number, _ := strconv.Atoi(query.Get("partNumber"))
		s.uploads[upload][number] = data
	case upload != "" && r.Method == http.MethodPost:
		data = nil
		for number := range len(s.uploads[upload]) {
			data = append(data, s.uploads[upload][number+1]...)
		}
		delete(s.uploads, upload)
		return s.put(r, key, data)
	case upload != "":
		delete(s.uploads, upload)
	case r.Method == http.MethodPut:
		return s.put(r, key, data)
	case r.Method == http.MethodDelete:
		s.changes++
		delete(s.objects, key)
	case s.objects[key] == nil:
		return failure(http.StatusNotFound, "NoSuchKey")
	default:
		body = s.objects[key]
	}
	return http.StatusOK, body
}

func (s *Server) put(r *http.Request, key string, data []byte) (int, []byte) {
	if r.Header.Get("If-None-Match") == "*" && s.objects[key] != nil {
		return failure(http.StatusPreconditionFailed, "PreconditionFailed")
	}
	s.changes++
	s.objects[key] = data
	return result("<ETag>tag</ETag>")
}

func (s *Server) list(query url.Values) (int, []byte) {
	prefix, after := query.Get("prefix"), max(query.Get("start-after"), query.Get("continuation-token"))
	var keys []string
	for key := range s.objects {
		if rest, ok := strings.CutPrefix(key, prefix); ok {
			if folder, _, nested := strings.Cut(rest, "/"); nested && query.Has("delimiter") {
				key = prefix + folder + "/"
			}
			if key > after || s.overlap && key == after {
				keys = append(keys, key)
			}
		}
	}
	slices.Sort(keys)
	var page strings.Builder
	for i, key := range slices.Compact(keys) {
		if strings.HasSuffix(key, "/") {
			fmt.Fprintf(&page, "<CommonPrefixes><Prefix>%s</Prefix></CommonPrefixes>", escape(key))
		} else {
			fmt.Fprintf(&page, "<Contents><Key>%s</Key></Contents>", escape(key))
		}
		if i+1 == s.pageSize {
			fmt.Fprintf(&page, "<IsTruncated>true</IsTruncated><NextContinuationToken>%s</NextContinuationToken>", escape(key))
			break
		}
	}
	return result("%s", page.String())
}

func escape(text string) string {
	var escaped strings.Builder
	_ = xml.EscapeText(&escaped, []byte(text)) // a Builder cannot fail
	return escaped.String()
}

func result(format string, args ...any) (int, []byte) {
	return http.StatusOK, fmt.Appendf(nil, "<Result>"+format+"</Result>", args...)
}

func failure(status int, code string) (int, []byte) {
	return status, fmt.Appendf(nil, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, http.StatusText(status))
}
