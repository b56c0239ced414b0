package builtin

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

// fakeBucket serves the bucket "b" from a map, and lists one object per page.
func fakeBucket(t *testing.T, objects map[string]string) (url string) {
	var mu sync.Mutex
	return serveHTTP(t, func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		key, query := strings.TrimPrefix(r.URL.Path, "/b/"), r.URL.Query()
		w.Header().Set("ETag", `"tag"`)
		switch content, exists := objects[key]; {
		case !strings.Contains(r.Header.Get("Authorization"), "Credential=KEY/"):
			http.Error(w, "<Error><Code>AccessDenied</Code><Message>wrong key</Message></Error>", http.StatusForbidden)
		case r.Method == http.MethodPut:
			body, _ := io.ReadAll(r.Body)
			objects[key] = string(body)
		case query.Has("list-type"):
			fmt.Fprint(w, "<ListBucketResult>")
			for _, key := range slices.Sorted(maps.Keys(objects)) {
				rest, below := strings.CutPrefix(key, query.Get("prefix"))
				if below && key > query.Get("continuation-token") && (!query.Has("delimiter") || !strings.Contains(rest, "/")) {
					fmt.Fprintf(w, "<IsTruncated>true</IsTruncated><NextContinuationToken>%s</NextContinuationToken>"+
						"<Contents><Key>%[1]s</Key><Size>%d</Size><LastModified>2026-01-02T03:04:05Z</LastModified></Contents>", key, len(objects[key]))
					break
				}
			}
			fmt.Fprint(w, "</ListBucketResult>")
		case exists:
			fmt.Fprint(w, content)
		default:
			http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
		}
	})
}

func bucketSettings(url, key string) settings {
	return settings{Source: "s3", Variables: map[string]string{"ENDPOINT": url, "BUCKET": "b", "PREFIX": "inside", "ACCESS_KEY_ID": key, "SECRET_ACCESS_KEY": "s"}}
}

func filesSettings(dir string) settings {
	return settings{Source: "files", Variables: map[string]string{"DIRECTORY": dir}}
}

func (c *connection) wantList(named, want string) {
	c.t.Helper()
	c.send(worker.Work{Function: "list"}, named)
	var files []file
	var paths []string
	outcome := c.outcome()
	err := json.Unmarshal([]byte(outcome), &files)
	for _, f := range files {
		paths = append(paths, f.Path)
	}
	if err != nil || strings.Join(paths, ",") != want {
		c.t.Errorf("list %s: got %s, want %s", named, outcome, want)
	}
}

func TestStoresListReadAndWrite(t *testing.T) {
	url := fakeBucket(t, map[string]string{"secret": "outside", "inside-not/secret": "outside"})
	for _, s := range []settings{filesSettings(t.TempDir()), bucketSettings(url, "KEY")} {
		t.Run(s.Source, func(t *testing.T) {
			c := connect(t, s)
			c.wantList(`{}`, "")
			c.want("write", `{"path": "a b.csv", "content": "é,1\n"}`, `{"path":"a b.csv","size":5}`)
			c.want("write", `{"path": "./in/deep/c.json", "content": {"n": 1.0}, "format": "json"}`, `"path":"in/deep/c.json"`)
			c.want("write", `{"path": "in/b.bin", "content": "/w==", "format": "base64"}`, `"size":1`)
			c.want("write", `{"path": "x", "content": {}}`, "use the format json")
			c.want("write", `{"path": "", "content": ""}`, "not the name of a file")
			c.want("read", `{"path": "a b.csv"}`, `"é,1\n"`)
			c.want("read", `{"path": "in/deep/c.json", "format": "json"}`, `{"n":1.0}`)
			c.want("read", `{"path": "in/b.bin", "format": "base64"}`, `"/w=="`)
			c.want("read", `{"path": "in/b.bin"}`, "not UTF-8 text")
			c.want("read", `{"path": "secret"}`, "NotFound: secret does not exist")
			c.wantList(`{}`, "a b.csv")
			c.wantList(`{"path": "in/"}`, "in/b.bin")
			c.wantList(`{"pattern": "**"}`, "a b.csv,in/b.bin,in/deep/c.json")
			c.wantList(`{"path": "in", "pattern": "*/*.json"}`, "in/deep/c.json")
			c.wantList(`{"pattern": "../*"}`, "")
			for _, path := range []string{"../secret", "in/../../secret", "/secret", `..\secret`, ".."} {
				c.want("read", fmt.Sprintf(`{"path": %q}`, path), "Forbidden")
				c.want("list", fmt.Sprintf(`{"path": %q}`, path), "Forbidden")
				c.want("write", fmt.Sprintf(`{"path": %q, "content": ""}`, path), "Forbidden")
			}
		})
	}
	connect(t, bucketSettings(url, "OTHER")).want("list", `{}`, "S3Error: AccessDenied: wrong key")
}

func TestBucketDoesNotTakeAWebPageForSuccess(t *testing.T) {
	for _, page := range []string{"<html>Sign in</html>", ""} {
		c := connect(t, bucketSettings(serveHTTP(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, page) }), "KEY"))
		for function, named := range map[string]string{"write": `{"path": "a", "content": "x"}`, "read": `{"path": "a"}`, "list": `{}`} {
			c.want(function, named, "did not respond like an S3 store")
		}
	}
}

func TestLinksDoNotLeadOutOfTheDirectory(t *testing.T) {
	outside, dir := t.TempDir(), t.TempDir()
	secret := filepath.Join(outside, "secret")
	if err := os.WriteFile(secret, []byte("outside"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, to := range map[string]string{"folder": outside, "file": secret, "relative": filepath.Join("..", filepath.Base(outside))} {
		if err := os.Symlink(to, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	c := connect(t, filesSettings(dir))
	c.wantList(`{"pattern": "**"}`, "")
	c.want("read", `{"path": "file"}`, "Forbidden")
	for _, link := range []string{"folder", "relative"} {
		c.want("list", `{"path": "`+link+`"}`, "Forbidden")
		c.want("read", `{"path": "`+link+`/secret"}`, "Forbidden")
		c.want("write", `{"path": "`+link+`/new/secret", "content": ""}`, "Forbidden")
	}
	c.want("write", `{"path": "file", "content": "new"}`, `"size":3`) // replaces the link
	entries, _ := os.ReadDir(outside)
	if text, err := os.ReadFile(secret); err != nil || string(text) != "outside" || len(entries) != 1 {
		t.Errorf("the other directory has changed: %v, %q, %v", entries, text, err)
	}
}

// poll lets a watch run until it next waits, and returns the paths that it yielded and its last
// checkpoint.
func (c *connection) poll() (paths string, checkpoint []byte) {
	for e := range c.events {
		switch e := e.(type) {
		case worker.Append:
			var f file
			if err := json.Unmarshal(e.Item, &f); err != nil {
				c.t.Fatal(err)
			}
			if paths += f.Path; e.Wait {
				checkpoint = e.Checkpoint
				c.pipe.Appended(e.Call, e.Attempt)
			}
		case worker.Wants:
			return paths, checkpoint
		case *worker.Done:
			c.t.Fatalf("the watch has ended: %v", e.Failure)
		}
	}
	return "the worker has exited", nil
}

func TestWatchYieldsEachStableFileOnce(t *testing.T) {
	dir := t.TempDir()
	var c *connection
	var checkpoint []byte
	// step writes files while the watch waits, and checks what the next poll yields.
	step := func(want string, files ...string) {
		t.Helper()
		for _, content := range files {
			if err := os.WriteFile(filepath.Join(dir, content[:1]), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if c == nil {
			c = connect(t, filesSettings(dir))
			c.send(worker.Work{Function: "watch", Kind: messages.FunctionKind_FUNCTION_GENERATOR, Checkpoint: checkpoint}, `{"interval": 0.1}`)
		} else {
			c.cpu <- struct{}{}
		}
		got, saved := c.poll()
		if got != want {
			t.Fatalf("got %q, want %q", got, want)
		}
		if saved != nil {
			checkpoint = saved
		}
	}
	step("", "a", "b")
	step("a", "b is growing")
	step("b")
	step("")
	c = nil // a new attempt
	step("", "c", "a has changed")
	step("ac")
}
