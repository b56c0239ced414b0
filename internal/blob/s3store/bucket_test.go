package s3store

import (
	"bytes"
	"crypto/md5"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

// fakeS3 serves the bucket b. It supports one upload at a time, and lists one key per page.
type fakeS3 struct {
	sync.Mutex
	objects, parts map[string][]byte
	deniedPart     string
}

func (s *fakeS3) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	data, _ := io.ReadAll(r.Body)
	s.Lock()
	defer s.Unlock()
	key, q := strings.TrimPrefix(r.URL.Path, "/b/"), r.URL.Query()
	if source, _ := url.QueryUnescape(r.Header.Get("X-Amz-Copy-Source")); source != "" {
		data = s.objects[strings.TrimPrefix(source, "b/")]
		first, last := 0, len(data)-1
		fmt.Sscanf(r.Header.Get("X-Amz-Copy-Source-Range"), "bytes=%d-%d", &first, &last)
		data = data[first : last+1]
	}
	w.Header().Set("ETag", `"tag"`)
	result := "<ETag>tag</ETag><UploadId>1</UploadId>"
	switch {
	case q.Has("list-type"):
		for _, key := range slices.Sorted(maps.Keys(s.objects)) {
			if strings.HasPrefix(key, q.Get("prefix")) && key > q.Get("continuation-token") {
				result = fmt.Sprintf("<Contents><Key>%s</Key></Contents><IsTruncated>true</IsTruncated><NextContinuationToken>%[1]s</NextContinuationToken>", key)
				break
			}
		}
	case q.Has("uploads"):
		s.parts = map[string][]byte{}
	case q.Has("partNumber") && (s.parts == nil || q.Get("partNumber") == s.deniedPart):
		http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
		return
	case q.Has("partNumber"):
		s.parts[q.Get("partNumber")] = data
	case q.Has("uploadId"): // completes or aborts
		var list struct{ Part []struct{ PartNumber string } }
		xml.Unmarshal(data, &list)
		for _, p := range list.Part {
			s.objects[key] = append(s.objects[key], s.parts[p.PartNumber]...)
		}
		s.parts = nil
	case r.Method == http.MethodPut:
		s.objects[key] = data
	case r.Method == http.MethodDelete:
		delete(s.objects, key)
	case s.objects[key] == nil:
		http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
		return
	default:
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(s.objects[key]))
		return
	}
	fmt.Fprintf(w, "<Result>%s</Result>", result)
}

func serve(t *testing.T, handler http.Handler) *bucket {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	opened, err := Open(t.Context(), "s3://key@"+server.Listener.Addr().String()+"/b/my+pre%20fix?tls=false", new("secret"))
	if err != nil {
		t.Fatal(err)
	}
	b := opened.(*bucket)
	b.putPart, b.copyPart = 3, 4
	return b
}

func TestObjectsOfAllSizes(t *testing.T) {
	b, ctx := serve(t, &fakeS3{objects: map[string][]byte{}}), t.Context()
	var want, listed []string
	for _, size := range []int64{0, 1, 3, 4, 12, 26} {
		data := "abcdefghijklmnopqrstuvwxyz"[:size]
		key := "copies/_" + data
		want = append(want, key)
		if err := errors.Join(b.Put(ctx, "first", strings.NewReader(data), size), b.Copy(ctx, "first", key, size), b.Delete(ctx, "first")); err != nil {
			t.Fatal(err)
		}
		for _, offset := range []int64{0, size / 2, size} {
			body, err := b.Get(ctx, key, offset, size)
			if err != nil {
				t.Fatal(err)
			}
			if got, err := io.ReadAll(body); string(got) != data[offset:] || err != nil {
				t.Errorf("%q from %d on is %q: %v", data, offset, got, err)
			}
			body.Close()
		}
		for key, size := range map[string]int64{"first": size, key: size + 1} {
			if _, err := b.Get(ctx, key, 0, size); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("%s with %d bytes: %v", key, size, err)
			}
		}
	}
	if err := b.List(ctx, "copies/", func(key string) { listed = append(listed, key) }); err != nil || !slices.Equal(listed, want) {
		t.Errorf("listed %q: %v", listed, err)
	}
}

func TestFailedUploadIsAborted(t *testing.T) {
	s := &fakeS3{objects: map[string][]byte{}, deniedPart: "2"}
	err := serve(t, s).Put(t.Context(), "key", strings.NewReader("0123456789"), 10)
	s.Lock()
	defer s.Unlock()
	if !strings.Contains(fmt.Sprint(err), "AccessDenied") || s.parts != nil || len(s.objects) > 0 {
		t.Errorf("%v; the store has %q and the parts %q", err, s.objects, s.parts)
	}
}

func TestUploadThatIsDamagedInTransitIsRejected(t *testing.T) {
	for _, data := range []string{"a1c", "abcdef1"} { // one request, and three parts
		s := &fakeS3{objects: map[string][]byte{}}
		b := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			if r.Method == http.MethodPut {
				body = bytes.ReplaceAll(body, []byte("1"), []byte("9"))
			}
			sum := md5.Sum(body)
			if sent := r.Header.Get("Content-MD5"); sent != "" && sent != base64.StdEncoding.EncodeToString(sum[:]) {
				http.Error(w, "<Error><Code>BadDigest</Code></Error>", http.StatusBadRequest)
				return
			}
			r.Body = io.NopCloser(bytes.NewReader(body))
			s.ServeHTTP(w, r)
		}))
		if err := b.Put(t.Context(), "sound", strings.NewReader(strings.Repeat("x", len(data))), int64(len(data))); err != nil {
			t.Fatal(err)
		}
		err := b.Put(t.Context(), "damaged", strings.NewReader(data), int64(len(data)))
		s.Lock()
		if !strings.Contains(fmt.Sprint(err), "BadDigest") || s.objects["damaged"] != nil {
			t.Errorf("%q: got the error %v, and the store has %q", data, err, s.objects)
		}
		s.Unlock()
	}
}

func TestWebPageIsNeitherSuccessNorLoss(t *testing.T) {
	for _, status := range []int{http.StatusOK, http.StatusNotFound} {
		b := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "<html>Sign in</html>", status) }))
		_, err := b.Get(t.Context(), "key", 0, 1)
		for i, err := range []error{err, b.Put(t.Context(), "key", strings.NewReader("x"), 1), b.Copy(t.Context(), "key", "to", 1), b.Copy(t.Context(), "key", "to", 9)} {
			if err == nil || errors.Is(err, fs.ErrNotExist) {
				t.Errorf("request %d with status %d: %v", i, status, err)
			}
		}
	}
}

func TestLargestBlobFitsTheLimitsOfS3(t *testing.T) {
	if each := partSize(messages.MaxBlob, 1); each*maxParts < messages.MaxBlob || each > 5<<30 {
		t.Errorf("a part has %d bytes", each)
	}
}
