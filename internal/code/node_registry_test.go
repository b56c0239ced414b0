package code

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
)

// registry is an npm registry on loopback. It is also the isolation of a source's builds, which
// gives each build a home of its own and this registry.
type registry struct {
	asked
	url string

	mu       sync.Mutex
	packages map[string]map[string][]byte // archives by name and version
	requests map[string]int               // by path
	// fault can respond instead of the registry. n counts the requests for the path from 1.
	fault func(w http.ResponseWriter, r *http.Request, n int) bool
}

func newRegistry(t *testing.T) (*registry, *Source) {
	t.Helper()
	for _, program := range []string{"node", "npm"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip("SKIPPED: there is no " + program)
		}
	}
	r := &registry{packages: map[string]map[string][]byte{}, requests: map[string]int{}}
	server := httptest.NewServer(r)
	t.Cleanup(server.Close)
	r.url = server.URL
	s := newSource(t)
	s.host.Separate = r
	s.host.Inherit = func(name string) bool { return name == "PATH" }
	return r, s
}

func (r *registry) Wrap(user int, argv, own, show []string) ([]string, error) {
	wrapped, err := r.asked.Wrap(user, argv, own, show)
	return slices.Insert(wrapped, 1, "ISOLATED=yes"), err
}

func (r *registry) Environment(env []string, home string) []string {
	return append(env, "HOME="+home, "NODE_ENV=production", "npm_config_registry="+r.url, "npm_config_globalconfig="+os.DevNull, "npm_config_prefix="+home,
		"npm_config_fetch_retries=1", "npm_config_fetch_retry_mintimeout=1", "npm_config_fetch_retry_maxtimeout=1")
}

// publish adds a package. fields are more members of its package.json.
func (r *registry) publish(t *testing.T, name, version, fields, code string) {
	t.Helper()
	var packed bytes.Buffer
	compressed := gzip.NewWriter(&packed)
	files := tar.NewWriter(compressed)
	for file, text := range map[string]string{"package.json": fmt.Sprintf(`{%s"name":%q,"version":%q}`, fields, name, version), "index.js": code} {
		if err := files.WriteHeader(&tar.Header{Name: "package/" + file, Mode: 0o755, Size: int64(len(text))}); err != nil {
			t.Fatal(err)
		}
		if _, err := files.Write([]byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	if err := files.Close(); err != nil {
		t.Fatal(err)
	}
	if err := compressed.Close(); err != nil {
		t.Fatal(err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.packages[name] == nil {
		r.packages[name] = map[string][]byte{}
	}
	r.packages[name][version] = packed.Bytes()
	r.packages[name][version+" fields"] = []byte(fields)
}

func (r *registry) archive(name, version string) string {
	return r.url + "/" + name + "/-/" + version + ".tgz"
}

func (r *registry) setFault(fault func(http.ResponseWriter, *http.Request, int) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.fault = fault
	clear(r.requests)
}

func (r *registry) count(path string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.requests[path]
}

func (r *registry) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.requests[request.URL.Path]++
	if r.fault != nil && r.fault(w, request, r.requests[request.URL.Path]) {
		return
	}
	name, file, isArchive := strings.Cut(strings.TrimPrefix(request.URL.Path[1:], "moved/"), "/-/")
	published := r.packages[name]
	switch {
	case published == nil:
		http.NotFound(w, request)
	case isArchive:
		_, _ = w.Write(published[strings.TrimSuffix(file, ".tgz")]) // npm reports a short response
	default:
		versions := map[string]json.RawMessage{}
		for key, fields := range published {
			if version, ok := strings.CutSuffix(key, " fields"); ok {
				versions[version] = fmt.Appendf(nil, `{%s"name":%q,"version":%q,"dist":{"tarball":%q}}`, fields, name, version, r.archive(name, version))
			}
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"name": name, "versions": versions}) // npm reports a short response
	}
}
