package s3store

import (
	"errors"
	"io"
	"io/fs"
	"net/http"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/elasticcode/flow/internal/blob/s3store/s3test"
)

func TestDownloadResumesOnlyTheSameObject(t *testing.T) {
	server, ctx := s3test.Start(), t.Context()
	defer server.Close()
	store, err := OpenArchive(ctx, server.Address("flow"), new(s3test.SecretKey))
	if err != nil {
		t.Fatal(err)
	}
	store.(*bucket).resumeDelay = 0
	content := strings.Repeat("0123456789a", 10_000)
	read := func(cuts int, between func()) (string, error) {
		server.SetObject("flow/a/key", []byte(content))
		server.CutDownloads(cuts)
		body, err := store.Read(ctx, "a/key")
		if err != nil {
			t.Fatal(err)
		}
		defer body.Close()
		between()
		data, err := io.ReadAll(body)
		return string(data), err
	}
	if got, err := read(maxResumes+2, func() {}); got != content || err != nil {
		t.Errorf("got %d bytes: %v", len(got), err)
	}
	if _, err := read(1000, func() {}); err == nil || errors.Is(err, io.EOF) || errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a download without progress returned %v", err)
	}
	for _, other := range [][]byte{nil, []byte("short"), []byte(strings.ToUpper(content))} {
		if _, err := read(1, func() { server.SetObject("flow/a/key", other) }); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("with %d other bytes: %v", len(other), err)
		}
	}
	server.CutDownloads(1)
	if folders, err := store.Folders(ctx); len(folders) != 1 || err != nil {
		t.Errorf("a listing that was cut off returned %v: %v", folders, err)
	}
}

func TestWebPageIsNeitherAnEmptyListingNorADeletion(t *testing.T) {
	for _, page := range []string{"<html>Sign in</html>", "<!DOCTYPE html><h1>Sign in</h1>", "Sign in", `{"ok": true}`, "<Error/>"} {
		b := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("ETag", `"of the page"`)
			io.WriteString(w, page)
		}))
		b.client = s3.New(b.client.Options(), func(o *s3.Options) { o.Retryer = aws.NopRetryer{} })
		ctx := t.Context()
		for i, err := range []error{b.List(ctx, "", func(string) {}), b.Delete(ctx, "key"), b.Create(ctx, "key", strings.NewReader("x"))} {
			if !errors.Is(err, errNotS3) {
				t.Errorf("request %d with %s: %v", i, page, err)
			}
		}
	}
}
