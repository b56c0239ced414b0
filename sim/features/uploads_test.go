//go:build e2e

package features

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/internal/testsupport/testports"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
	"github.com/elasticcode/flow/sim/chaos"
)

// writeBlindNode writes a program that runs the node of a folder of programs, with an empty folder in place of hidden. It
// needs no privileges, and the node keeps the program's process ID.
func writeBlindNode(t *testing.T, path, bin, hidden string) {
	t.Helper()
	enter, leave := "unshare -Urm", fmt.Sprintf("unshare --map-user=%d --map-group=%d", os.Getuid(), os.Getgid())
	if os.Getuid() == 0 {
		enter, leave = "unshare -m", ""
	}
	if out, err := exec.Command("sh", "-c", enter+" true").CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: this user cannot create namespaces: %v: %s", err, out)
	}
	script := fmt.Sprintf(`#!/bin/sh
cd / && exec %s sh -c 'mount -t tmpfs none "$0" && exec %s "$@"' '%s' '%s/node' "$@"
`, enter, leave, hidden, bin)
	// A file that this process had opened for writing could be busy in a child of a parallel test.
	write := exec.Command("sh", "-c", `rm -f "$0" && cat >"$0" && chmod +x "$0"`, path)
	write.Stdin = strings.NewReader(script)
	chaos.Succeeds(t, write.Run())
}

// hideWork makes the shell's later nodes unable to see ~/work.
func (s *pageShell) hideWork() *pageShell {
	writeBlindNode(s.t, filepath.Join(s.home, "bin/flow-node"), chaos.Bin(s.t), filepath.Join(s.home, "work"))
	return s
}

// startNode starts a node, waits until it is ready, and returns its address.
func (s *pageShell) startNode(flags string) string {
	s.t.Helper()
	port, err := testports.Reserve(loopback)
	chaos.Succeeds(s.t, err)
	s.check(fmt.Sprintf("flow-node --port %d %s >>~/nodes.log 2>&1 &", port, flags), "")
	node := &chaos.Node{Host: loopback, Port: port}
	chaos.Eventually(s.t, "the node to be ready", func() bool { _, ready := node.Ready(); return ready })
	return node.Address()
}

// await repeats a command until its output has the shown lines.
func (s *pageShell) await(command, shown string) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*soon)
	defer cancel()
	var output string
	if err := chaos.Poll(ctx, command, func() bool { output, _ = s.run(command); return containsShown(output, shown) }); err != nil {
		s.t.Fatalf("%v\n%s", err, output)
	}
}

// checkUploadedProject deploys two commits of the project in the shell's directory to three nodes, and deletes it. source
// is its file with the task shop.add.
func (s *pageShell) checkUploadedProject(source string) {
	s.hideWork().follow("flow-node &", "")
	s.follow("flow-node &", "")
	s.follow("flow-node &", "")
	s.check("git init -q && git add . && git commit -qm Sum && flowcli spawn", "uploading commit ... files, ...\nshop.add")
	s.check("flowcli run shop.add a=2 b=3", "5")
	s.check(`sed -i 's/a + b/a * b/; s/\.A + \(\w*\)\.B/.A * \1.B/' `+source+" && git commit -qam Product && flowcli spawn", "uploading commit ... (1 changed file, ...")
	s.check("flowcli run shop.add a=2 b=3", "6")
	s.check("flowcli backup ~/backup && cd && rm -rf ~/work/shop", "")

	s.startNode("--name late")
	s.check("flowcli update processor shop --hostname late", "")
	s.await("flowcli ls workers -o json | grep -c late | sed 's/^[1-9].*/some/'", "some")
	s.check("flowcli run shop.add a=2 b=4 --timeout 3m", "8")
	s.check("flowcli rollback shop && flowcli run shop.add a=2 b=4", "6")

	s.check("kill $(jobs -p); wait; flow-node restore ~/backup --data ~/restored", "")
	s.check("export FLOW_API="+s.startNode("--data ~/restored"), "")
	s.check("flowcli network resume --yes && flowcli run shop.add a=2 b=5 --timeout 3m", "10")
	s.check("flowcli rollback shop && flowcli run shop.add a=2 b=5", "7")
	s.check("flowcli spawn -n shop && flowcli run shop.add a=2 b=6", "8")
}

func TestUploadedProjectInPython(t *testing.T) {
	t.Parallel()
	s := newPageShell(t)
	s.check("flowcli init shop && cd shop", "")
	s.checkUploadedProject("shop.py")
}

func TestUploadedProjectInTypeScript(t *testing.T) {
	t.Parallel()
	s := newNPMShell(t)
	s.check("flowcli init shop --language typescript && cd shop", "")
	s.checkUploadedProject("src/shop.ts")
}

func TestUploadedProjectInGo(t *testing.T) {
	t.Parallel()
	cache, err := exec.Command("go", "env", "GOCACHE").Output() // a new one would compile the standard library
	chaos.Succeeds(t, err)
	s := newPageShell(t)
	s.check("export GOPROXY=off CGO_ENABLED=0 GOFLAGS=-trimpath GOCACHE='"+strings.TrimSpace(string(cache))+"'", "")
	s.check("flowcli init shop --language go && cd shop", "")
	s.checkUploadedProject("cmd/shop/main.go")
}

func TestDevUploadsEachSave(t *testing.T) {
	t.Parallel()
	s := newPageShell(t).hideWork()
	s.follow("flow-node &", "")
	s.check("flowcli init shop && cd shop && git init -q && export XDG_CACHE_HOME=~/work/cache", "")
	s.check("mkdir -p ~/.config/git && echo .npmrc >~/.config/git/ignore && echo hunter2 | tee .env .npmrc", "")
	s.follow("flowcli dev &", "")
	s.check("cat ~/dev.log", "Not uploading these ignored files: .env, .npmrc\nuploading commit ...")
	s.check("flowcli run shop.add 2 3 && sed -i 's/a + b/a * b/' shop.py", "5")
	s.await("cat ~/dev.log", "uploading commit ... (1 changed file, ...\nreloaded: ...")
	s.check("flowcli run shop.add 2 3", "6")
	s.check(`find ~/.local/share -path '*/checkouts/*' \( -name shop.py -o -name .env -o -name .npmrc \) -printf '%f\n' | uniq -c`, "2 shop.py")
	s.check("kill $! && wait $! && flowcli proc restart shop && flowcli run shop.add 2 4", "8")
	s.check("git add . && git commit -qm Product && flowcli spawn && flowcli run shop.add 2 5", "uploading commit ...\n10")
}

// Each command that takes a repository uploads it, and the others use the stored commit.
func TestCommandsWorkWithUploads(t *testing.T) {
	conditions.Skip(t, conditions.CountsPerShard, conditions.Sharded) // its compose file means -w 1
	t.Parallel()
	s := newPageShell(t).hideWork()
	s.follow("flow-node &", "")
	s.check(`commit() { echo "def v(): return $1" >m.py && git add . && git commit -qm "$1"; }; git init -q -b main shop && cd shop && commit 1`, "")
	s.check("flowcli spawn -g . -m m && first=$(git rev-parse --short HEAD) && commit 2", "uploading commit ...")
	s.check("flowcli proc restart m && flowcli run m.v", "1")
	s.check("(cd && flowcli spawn -n m) && flowcli run m.v", "processor m keeps its uploaded commit...\n1")
	s.check("flowcli spawn -n m && flowcli run m.v", "uploading commit ... (1 changed file, ...\n2")
	s.check("flowcli spawn -n m --commit $first && flowcli run m.v", "commit ... is already uploaded\n1")
	s.check("git checkout -qb next && commit 3 && git checkout -q main && flowcli spawn -n m --branch next && flowcli run m.v", "3")
	s.check("flowcli spawn -n m --branch nxet", "Error...the repository has no branch nxet")
	s.check("(cd && flowcli update processor m --branch main)", "Error...the network cannot read the repository")
	s.check("flowcli update processor m --branch main", "commit ... is already uploaded")
	s.await("flowcli run m.v", "2")
	s.check("commit 30 && commit 31 && flowcli spawn -n m --commit $(git rev-parse HEAD~) && flowcli run m.v", "uploading commit ...\n30")
	s.check("flowcli update processor m --commit ''", "uploading commit ...")
	s.check("commit 4 && flowcli add processor -n added -g . -m m", "uploading commit ...")

	s.check(`echo 'processors: [{name: c, gitrepo: ., module: m, sockets: {v: }}]' >flow.yaml`, "")
	s.check("commit 5 && flowcli compose apply flow.yaml --yes && flowcli run c.v", "uploading commit ...\n5")
	s.check("commit 6 && flowcli compose plan flow.yaml --check && flowcli compose apply flow.yaml --yes --update", "uploading commit ... (1 changed file, ...")
	s.await("flowcli run c.v", "6")

	s.check(`git clone -q . ~/shared && (cd ~/shared && commit 7) && flowcli update processor m -g ~/shared 2>&1 | grep -c uploading; true`, "0")
	s.await("flowcli run m.v", "7")
}

// newBlindLab starts nodes from a folder of programs. They cannot see the returned folder.
func newBlindLab(t *testing.T, from string, flags ...string) (l *lab, hidden string) {
	bin, hidden := t.TempDir(), t.TempDir()
	writeBlindNode(t, filepath.Join(bin, "node"), from, hidden)
	chaos.Succeeds(t, os.Symlink(filepath.Join(chaos.Bin(t), "flowcli"), filepath.Join(bin, "flowcli")))
	w, repository := chaos.StartNetworkFrom(t, bin, 1, flags...)
	return &lab{chaos.NewLab(t, w, repository)}, hidden
}

// projectIn creates a repository with the module m in a folder, and returns its address.
func (l *lab) projectIn(dir string) string {
	source := l.T.TempDir()
	l.Must(os.WriteFile(filepath.Join(source, "m.py"), []byte("def v(): return 1\n"), 0o644))
	repository, err := chaos.MakeRepository(l.T.Context(), source, filepath.Join(dir, "shop"))
	l.Must(err)
	return repository
}

func (l *lab) gitIn(repository, input string, args ...string) string {
	git := exec.Command("git", args...)
	git.Dir, git.Stdin = strings.TrimPrefix(repository, "file://"), strings.NewReader(input)
	out, err := git.Output()
	l.Must(err)
	return string(out)
}

func TestUploadsFollowPermissionsAndRules(t *testing.T) {
	t.Parallel()
	l, hidden := newBlindLab(t, chaos.Bin(t), "--isolation", "none")
	repository, ctx := l.projectIn(hidden), t.Context()
	commit := strings.TrimSpace(l.gitIn(repository, "", "rev-parse", "HEAD"))
	spawn := "spawn -m m -g " + repository
	tokens := map[string]string{}
	for user, names := range map[string]string{"ada": "*", "bob": "bob*"} {
		l.CLI("add", "user", "-n", user, "--service")
		for _, right := range []string{"ADD_PROCESSOR", "ADD_QUEUE", "ADD_SOCKET", "RUN_TASK"} {
			l.CLI("add", "privilege", "-u", user, "-n", right, "--on", names)
		}
		tokens[user] = strings.TrimSpace(l.CLI("token", "add", "--user", user))
	}
	as := func(user, line, want string) {
		t.Helper()
		command := exec.CommandContext(ctx, filepath.Join(l.Network.Bin, "flowcli"), strings.Fields(line)...)
		command.Env = append(os.Environ(), "FLOW_API="+l.Network.Nodes[0].Address(), "FLOW_TOKEN="+tokens[user])
		if out, _ := command.CombinedOutput(); !strings.Contains(string(out), want) {
			t.Fatalf("%s: %s: want %q, got:\n%s", user, line, want, out)
		}
	}
	clientOf := func(user string) *client.Client {
		c, err := client.New(client.Options{Addresses: l.Network.Addresses(), Token: tokens[user]})
		l.Must(err)
		t.Cleanup(c.Close)
		return c
	}
	ada, bob := clientOf("ada"), clientOf("bob")
	request := &messages.PrepareUploadRequest{Processor: "m", Gitrepo: repository, Commit: commit}
	pack := l.gitIn(repository, commit+"\n", "pack-objects", "--revs", "--stdout", "--window=0")
	wantError := func(err error, kind messages.KindError, text string) {
		t.Helper()
		if !errors.Is(err, kind) || !strings.Contains(err.Error(), text) {
			t.Errorf("got the error %v, want %q", err, text)
		}
	}

	// None of these refusals changes anything.
	as("bob", spawn, "ADD_PROCESSOR")
	wantError(bob.UploadCommit(ctx, request, "", func(to io.Writer) error { _, err := io.WriteString(to, pack); return err }), messages.Denied, "ADD_PROCESSOR")
	l.CLI("add", "repository", "file://"+hidden+"/*", "--deny")
	as("ada", spawn, "are denied on this network")
	l.CLI("delete", "repository", "file://"+hidden+"/*")
	l.CLI("add", "repository", repository)
	as("ada", spawn, "do not allow uploads")
	l.CLI("delete", "repository", repository)
	half := func(end error) func(io.Writer) error {
		return func(to io.Writer) error { _, err := io.WriteString(to, pack[:len(pack)/2]); return cmp.Or(err, end) }
	}
	wantError(ada.UploadCommit(ctx, request, "", half(nil)), messages.Invalid, "incomplete")
	wantError(ada.UploadCommit(ctx, request, "", half(messages.Errorf(messages.Gone, "read", "", "interrupted"))), messages.Gone, "interrupted")
	plan, err := client.Ask(ctx, ada, messagesconnect.ObjectsClient.PrepareUpload, request)
	if processors := l.List(messages.Kind_KIND_PROCESSOR, ""); err != nil || plan.Stored || len(processors) > 0 {
		t.Fatalf("after the refusals, got %v, the processors %v and the error %v", plan, processors, err)
	}

	as("ada", spawn, "uploading commit")
	l.WantResult("m.v", "[]", "1")
	if p := l.Get(messages.Kind_KIND_PROCESSOR, "m").GetProcessor(); !p.Apart || p.Gitrepo != repository || p.ResolvedCommit != commit || p.Commit != "" {
		t.Errorf("the processor is %v", p)
	}
	l.CLI("add", "repository", "cluster:*", "--deny")
	as("ada", spawn, "do not allow uploads")
	l.CLI("delete", "repository", "cluster:*")
	_, err = bob.Inspect(ctx, &messages.Processor{Gitrepo: repository, Module: "m", Upload: commit})
	wantError(err, messages.NotFound, "has not been uploaded")

	// An upload grants no access to the same path on the node.
	shared := l.projectIn(t.TempDir())
	as("ada", "spawn -m m --prefix two -g "+shared, "uploading commit")
	_, err = ada.Inspect(ctx, &messages.Processor{Gitrepo: shared, Module: "m"})
	wantError(err, messages.Denied, "only admins")
	_, err = ada.Update(ctx, &messages.UpdateRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: "two.m", Fields: []string{"processor.branch"},
		Object: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Branch: "main"}}}})
	wantError(err, messages.Denied, "only admins")
}

func TestAPinnedCallFinishesWithItsUploadOnANewWorkerNode(t *testing.T) {
	t.Parallel()
	const orders = "from elasticcode import durable, event\n@durable\nasync def order(n):\n    await event('paid')\n    return 'first'\n"
	l, hidden := newBlindLab(t, chaos.Bin(t), "--role", "server")
	f, repository := fleetOf(l), l.projectIn(hidden)
	worker := f.join(1)[0]
	l.Commit(repository, "data", strings.Repeat(fmt.Sprint(rand.New(rand.NewPCG(1, 1)).Perm(200_000)), 2)) // its pack is a blob
	var id string
	for _, version := range []string{"first", "second", "third"} {
		l.Commit(repository, "m.py", strings.Replace(orders, "first", version, 1))
		if l.CLI("spawn", "-m", "m", "-g", repository); id == "" {
			id = l.Submit("m.order", "1")
			l.awaits(id, "paid")
		}
	}
	l.Must(errors.Join(os.RemoveAll(filepath.Join(hidden, "shop")), worker.Stop()))
	f.join(1)
	l.CLI("workflow", "answer", id, "paid")
	l.allEnd([]string{id})
	l.WantText("the result", l.Call(id).GetResult(), `"first"`)

	released := exec.Command(filepath.Join(chaos.LastRelease(t), "flowcli"), "spawn", "-n", "m")
	released.Env = append(os.Environ(), "FLOW_API="+l.Network.Nodes[0].Address(), "FLOW_TOKEN="+strings.TrimSpace(l.CLI("token", "add")))
	if out, err := released.CombinedOutput(); err != nil {
		t.Errorf("the last release's flowcli cannot restart the processor: %v\n%s", err, out)
	}
}

func TestTheLastReleaseRefusesAnUpload(t *testing.T) {
	t.Parallel()
	l, hidden := newBlindLab(t, chaos.LastRelease(t))
	if out := chaos.TryCLI(t, l.Network, l.Network.Nodes[0].Address(), "", "spawn", "-m", "m", "-g", l.projectIn(hidden)); !strings.Contains(out.Stderr, "uploads need feature level 16") {
		t.Errorf("got %+v", out)
	}
	l.CLI("spawn", "-m", "m", "-g", l.projectIn(t.TempDir()))
	l.WantResult("m.v", "[]", "1")
}
