//go:build e2e

package features

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// npmPackages is where make installs the packages of sdk/typescript/package.json.
const npmPackages = "../../sdk/typescript/node_modules"

// newNPMShell returns a shell whose npm, and that of its nodes, installs from a registry on loopback.
func newNPMShell(t *testing.T) *pageShell {
	t.Helper()
	if _, err := exec.LookPath("npm"); err != nil {
		t.Skip("SKIPPED: there is no npm")
	}
	if _, err := os.Stat(npmPackages); err != nil {
		t.Skip("SKIPPED: run npm ci in sdk/typescript")
	}
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := servePackage(w, r); err != nil {
			http.Error(w, err.Error(), http.StatusNotFound)
		}
	}))
	t.Cleanup(registry.Close)
	shell := newPageShell(t)
	shell.check(fmt.Sprintf(`unset ${!npm_config_*} ${!NPM_CONFIG_*}; export npm_config_registry=%[1]s TMPDIR=~/run
		printf 'registry=%[1]s\naudit=false\nupdate-notifier=false\n' > ~/.npmrc`, registry.URL), "")
	return shell
}

// servePackage serves the installed version of a package: its metadata, or its archive.
func servePackage(w http.ResponseWriter, r *http.Request) error {
	name, wantsArchive := strings.CutSuffix(r.URL.Path[1:], "/-/package.tgz")
	dir := filepath.Join(npmPackages, filepath.Clean("/"+name))
	text, err := os.ReadFile(filepath.Join(dir, "package.json"))
	if err != nil {
		return err
	}
	if !wantsArchive {
		var manifest map[string]any
		if err := json.Unmarshal(text, &manifest); err != nil {
			return err
		}
		// Only this platform's binaries are installed, and npm ci needs every listed package.
		optional, _ := manifest["optionalDependencies"].(map[string]any)
		maps.DeleteFunc(optional, func(name string, _ any) bool {
			_, err := os.Stat(filepath.Join(npmPackages, name))
			return err != nil
		})
		version := fmt.Sprint(manifest["version"])
		manifest["dist"] = map[string]string{"tarball": "http://" + r.Host + "/" + name + "/-/package.tgz"}
		return json.NewEncoder(w).Encode(map[string]any{"name": name, "dist-tags": map[string]string{"latest": version}, "versions": map[string]any{version: manifest}})
	}
	compressed, err := gzip.NewWriterLevel(w, gzip.NoCompression)
	if err != nil {
		return err
	}
	archive := tar.NewWriter(compressed)
	err = filepath.Walk(dir, func(path string, info os.FileInfo, err error) error {
		if err != nil || !info.Mode().IsRegular() {
			return err
		}
		content, err := os.ReadFile(path)
		if err == nil {
			err = archive.WriteHeader(&tar.Header{Name: "package" + filepath.ToSlash(path[len(dir):]), Mode: int64(info.Mode().Perm()), Size: int64(len(content))})
		}
		if err == nil {
			_, err = archive.Write(content)
		}
		return err
	})
	return errors.Join(err, archive.Close(), compressed.Close())
}

func TestTypeScriptGuideWorksAsShown(t *testing.T) {
	t.Parallel()
	newNPMShell(t).followPage("docs/guides/typescript.md")
}

func TestTypeScriptClientGuideWorksAsShown(t *testing.T) {
	t.Parallel()
	newNPMShell(t).followPage("docs/guides/typescript-client.md")
}

// testdata/typescript/client.ts uses every part of the client, with functions, actors and durable
// functions in TypeScript.
func TestTypeScriptClientAndFunctions(t *testing.T) {
	t.Parallel()
	shell := newNPMShell(t)
	shell.follow("flow-node &", "")
	for _, step := range [][2]string{
		{`cp -r ~/flow/sim/features/testdata/typescript/. . && git init -q && git add . && git commit -qm Start`, ""},
		{`flowcli spawn -g . -m shop -w 4 && flowcli spawn -g . -m modern -w 1 && flowcli spawn -g . -m plain -w 1`, ""},
		{`echo {} > package.json && npm install --silent "$(flowcli sdk typescript)" typescript tsx @types/node && PATH=$PWD/node_modules/.bin:$PATH`, ""},
		{`flowcli sdk types shop > generated.d.ts && tsc && tsx client.ts`, "passed"},
		{`for format in esm:mjs cjs:cjs; do esbuild bundled.ts --bundle --minify --platform=node --log-level=warning --format=${format%:*} --outfile=out/bundled.${format#*:}; done`, ""},
		{`node out/bundled.mjs && node out/bundled.cjs`, "15 NotFound\n15 NotFound"},
		{`flowcli spawn -g . -m media -w 2`, ""},
		{`tsx blobs.ts`, "passed"},
		{`flowcli spawn -g . --app 'tasks/*.ts,tasks/*.mjs' -w 1`, "processor tasks: running\nbilling.invoice\nlines\nstatus.ping"},
		{`flowcli task run -s billing.invoice -d '[7, {"copies": 2}]'`,
			`[14,"started","outer billing.invoice","inner billing.invoice","inner failed","outer failed","outer billing.invoice","inner billing.invoice"]`},
		{`flowcli run lines && flowcli run status.ping && ! flowcli run billing.helper`, "inner lines\npong"},
		{`! flowcli spawn -g . --app 'tasks/*.ts' -n broken --prefix broken --env BROKEN=1`, "...cannot open the database"},
		// An override is TypeScript too, and sees its file's imports, in CommonJS and in an ES module.
		{`echo 'export function describe(n: number): string { return Size.Large + n }' > override.ts`, ""},
		{`flowcli task code shop.describe -f override.ts && flowcli task code modern.describe -f override.ts`, ""},
		{`for name in shop modern; do until result=$(flowcli run $name.describe 1) && [ "$result" = L1 ]; do sleep 0.1; done; done`, ""},
	} {
		shell.check(step[0], step[1])
	}
}
