//go:build e2e

package main

import (
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

const newProgram = `package main

import (
	"context"
	"fmt"
	"log"

	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flownode"
)

const Add = flow.Method[int, int]("shop.Counter.add")

type Counter struct{ Total int }

var handler = flow.HandleMethod(Add, func(c *Counter, _ *flow.Tx, n int) (int, error) {
	c.Total += n
	return c.Total, nil
})

func main() {
	ctx, stop := context.WithCancel(context.Background())
	n, err := flownode.Start(ctx, flownode.Config{Processor: "shop", Data: "./flow"}, handler)
	if err != nil {
		log.Fatal(err)
	}
	if _, err := Add.Run(ctx, n.Client, "a", 40); err != nil {
		log.Fatal(err)
	}
	result, err := Add.Run(ctx, n.Client, "a", 2)
	stop()
	fmt.Println("result:", result, err, n.Wait())
}
`

const newTest = `package main

import (
	"testing"

	"github.com/elasticcode/flow/sdk/go/flowtest"
)

func TestAdd(t *testing.T) {
	if n, err := Add.Run(t.Context(), flowtest.Start(t, handler).Client, "a", 4); n != 4 {
		t.Fatal(n, err)
	}
}
`

// This test uses the last commit, and compiles all of Flow again.
func TestNewModuleNeedsNoOtherProgram(t *testing.T) {
	dir := t.TempDir()
	run := func(in string, variables []string, command ...string) string {
		t.Helper()
		c := exec.Command(command[0], command[1:]...)
		c.Dir, c.Env = in, append(os.Environ(), variables...)
		out, err := c.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %v\n%s", command, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	files, err := goProxy("../..", time.Unix(1e9, 0))
	check(t, err)
	served := fstest.MapFS{}
	for name, data := range files {
		served[name] = &fstest.MapFile{Data: data}
	}
	check(t, os.CopyFS(dir+"/dist", served))
	run("../..", nil, "git", "clone", "-q", "--bare", "--shared", ".", dir+"/git")
	run("../..", nil, "git", "clone", "-q", "--bare", "--shared", "--no-tags", ".", dir+"/untagged")
	for _, folder := range moduleFolders {
		run(dir+"/git", nil, "git", "tag", "-f", path.Join(folder, strings.TrimSpace(string(files[rootModule+"/@v/list"]))), run("../..", nil, "git", "rev-parse", "HEAD"))
	}

	// A separate module cache keeps the unreleased version out of the user's.
	dependencies := "file://" + filepath.Join(run(".", nil, "go", "env", "GOMODCACHE"), "cache/download") + "," + run(".", nil, "go", "env", "GOPROXY")
	common := []string{"GOMODCACHE=" + dir + "/modules", "GOFLAGS=" + run(".", nil, "go", "env", "GOFLAGS") + " -modcacherw", "GOSUMDB=off",
		"FLOW_BIN=" + dir + "/missing", "XDG_RUNTIME_DIR=" + dir}
	var sums []string
	for i, from := range [][]string{
		{"GOPROXY=file://" + dir + "/dist," + dependencies},
		{"GOPROXY=" + dependencies, "GOPRIVATE=" + rootModule, "GIT_ALLOW_PROTOCOL=file",
			"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://" + dir + "/git.insteadOf", "GIT_CONFIG_VALUE_0=https://" + rootModule},
		{"GOPROXY=" + dependencies, "GIT_ALLOW_PROTOCOL=file", "GIT_CONFIG_GLOBAL=" + dir + "/gitconfig",
			"URL=file://" + dir + "/untagged", "COMMIT=" + run("../..", nil, "git", "rev-parse", "HEAD")},
	} {
		check(t, os.RemoveAll(dir+"/modules/github.com/elasticcode"))
		check(t, os.RemoveAll(dir+"/modules/cache/download/github.com/elasticcode"))
		check(t, os.RemoveAll(dir+"/modules/cache/vcs"))
		project, variables := t.TempDir(), append(from, common...)
		check(t, os.CopyFS(project, fstest.MapFS{"main.go": {Data: []byte(newProgram)}, "main_test.go": {Data: []byte(newTest)}}))
		run(project, variables, "go", "mod", "init", "example.com/shop")
		get := "go get " + rootModule + "/sdk/go/flownode"
		if i == 2 {
			get = run("../..", nil, "sed", "-n", "/^ *flow=/,/ go get /p", "docs/guides/go-library.md")
		}
		run(project, variables, "sh", "-ec", get)
		if out := run(project, variables, "go", "run", "."); !strings.HasSuffix(out, "result: 42 <nil> <nil>") {
			t.Errorf("the program printed:\n%s", out)
		}
		run(project, variables, "go", "test", "-vet=off", ".")
		sums = append(sums, run(project, nil, "grep", rootModule, "go.sum"))
	}
	if sums[0] != sums[1] {
		t.Errorf("the folder has the checksums\n%s\nbut git has\n%s", sums[0], sums[1])
	}
}
