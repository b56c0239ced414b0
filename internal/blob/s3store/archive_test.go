package s3store

import (
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/elasticcode/flow/internal/blob/s3store/s3test"
)

func TestArchiveCreatesEachObjectOnce(t *testing.T) {
	server, ctx := s3test.Start(), t.Context()
	defer server.Close()
	t.Setenv("AWS_SECRET_ACCESS_KEY", s3test.SecretKey)
	store, err := OpenWithEnvironment(ctx, server.Address("flow"))
	if err != nil {
		t.Fatal(err)
	}
	store.(*bucket).putPart = 3
	for _, data := range []string{"a", "abc", "abcdef", "abcdefg"} {
		key, failure := data+"/object", errors.New("cannot read")
		if err := store.Create(ctx, key, io.MultiReader(strings.NewReader(data), iotest.ErrReader(failure))); !errors.Is(err, failure) {
			t.Errorf("%s with an error: %v", data, err)
		}
		if _, err := store.Read(ctx, key); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s exists after an error: %v", data, err)
		}
		if err := store.Create(ctx, key, strings.NewReader(data)); err != nil {
			t.Fatal(err)
		}
		if err := store.Create(ctx, key, strings.NewReader(data+"!")); !errors.Is(err, fs.ErrExist) || string(server.Object("flow/"+key)) != data {
			t.Errorf("%s was created again, and is %q: %v", data, server.Object("flow/"+key), err)
		}
	}
	var scanned []string
	err = store.Scan(ctx, "ab", "abc/object", func(key string) bool { scanned = append(scanned, key); return false })
	if !slices.Equal(scanned, []string{"abcdef/object"}) {
		t.Errorf("scanned %v: %v", scanned, err)
	}
	if folders, err := store.Folders(ctx); !slices.Equal(folders, []string{"a", "abc", "abcdef", "abcdefg"}) {
		t.Errorf("the folders are %v: %v", folders, err)
	}
}
