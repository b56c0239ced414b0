//go:build e2e

package chaos

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos/disk"
)

const blobFunctions = `
import os
from elasticcode import Directory, File, this_call

def reverse(data):
    return data[::-1]

def noise(size):
    return os.urandom(size)

def shout(raw: File, more: Directory):
    text = open(raw).read() + open(os.path.join(more, "a", "b.txt")).read()
    with open("loud.txt", "w") as f:
        f.write(text.upper())
    this_call().artifact("size.txt", b"%d" % len(text))
    return {"text": File("loud.txt"), "more": more}
`

// deployBlobs deploys blobFunctions. If FLOW_TEST_S3 is set, blobs are stored at that URL, with the
// secret key in FLOW_TEST_S3_SECRET.
func (l *lab) deployBlobs() {
	l.cli("spawn", "-g", l.code("data.py", blobFunctions), "-m", "data", "-w", "3")
	if store := os.Getenv("FLOW_TEST_S3"); store != "" {
		cli(l.t, l.w, l.w.Nodes[0].Address(), os.Getenv("FLOW_TEST_S3_SECRET"), "add", "secret", "-n", "s3")
		l.cli("network", "blobs", "--store", store, "--secret", "s3")
	}
}

func heldBlobs(n *Node) int {
	files, _ := filepath.Glob(filepath.Join(n.Data, "blobs", "held", "*"))
	return len(files)
}

func TestFilesPassThroughTheCLI(t *testing.T) {
	l := newLab(t, 1)
	l.deployBlobs()
	in, out := t.TempDir(), t.TempDir()
	os.MkdirAll(in+"/more/a", 0o700)
	os.WriteFile(in+"/more/a/b.txt", []byte("world"), 0o600)
	os.WriteFile(in+"/grüß dich.txt", []byte("hello "), 0o600)
	var call struct{ ID string }
	json.Unmarshal([]byte(l.cli("-o", "json", "run", "data.shout", "--file", "raw="+in+"/grüß dich.txt", "--file", "more="+in+"/more", "--save", out)), &call)
	l.cli("task", "artifacts", call.ID, "--save", out)
	for path, want := range map[string]string{"loud.txt": "HELLO WORLD", "more/a/b.txt": "world", "size.txt": "11"} {
		if got, err := os.ReadFile(filepath.Join(out, path)); string(got) != want {
			t.Errorf("%s has %q, %v", path, got, err)
		}
	}
	handle := cli(t, l.w, l.w.Nodes[0].Address(), "stressed", "blob", "put", "-")
	if got := l.cli("blob", "get", l.cli("run", "data.reverse", handle)); got != "desserts" {
		t.Errorf("got %q", got)
	}
	l.cli("blob", "rm", handle)
	l.rejected("blob", "get", handle, "blob")
}

// blobLedger has the input of each acknowledged call of data.reverse.
type blobLedger struct {
	mu     sync.Mutex
	inputs map[string][]byte
}

func (b *blobLedger) size() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.inputs)
}

// fill submits calls until ctx ends.
func (b *blobLedger) fill(ctx context.Context, c *client.Client) {
	for ; ctx.Err() == nil; rest(ctx, Sized(400*time.Millisecond, 50*time.Millisecond)) {
		data := make([]byte, 40_000+b.size()%3*600_000)
		rand.Read(data)
		upload, err := c.Upload(ctx, bytes.NewReader(data))
		if err != nil {
			continue
		}
		text, _ := json.Marshal(upload)
		if call, err := c.Submit(ctx, &messages.RunRequest{Socket: "data.reverse", Positional: []string{string(text)}}); err == nil {
			b.mu.Lock()
			b.inputs[call.Id] = data
			b.mu.Unlock()
		}
		c.DeleteUpload(ctx, upload)
	}
}

func (b *blobLedger) check(l *lab) {
	l.t.Helper()
	for id, input := range b.inputs {
		l.ended(id, "finished")
		call, err := l.c.GetCall(l.t.Context(), id, true)
		if err != nil {
			l.t.Fatal(err)
		}
		result := l.download(call.GetResult())
		if slices.Reverse(result); !bytes.Equal(result, input) || !bytes.Equal(l.download(string(call.Arguments.Values()[0])), input) {
			l.t.Errorf("call %s has the wrong bytes", id)
		}
	}
	l.t.Logf("read the blobs of %d calls", len(b.inputs))
}

func (l *lab) download(handle string) []byte {
	l.t.Helper()
	var b client.Blob
	json.Unmarshal([]byte(handle), &b)
	r, err := l.c.Open(l.t.Context(), b)
	l.must(err)
	defer r.Close()
	data, err := io.ReadAll(r)
	l.must(err)
	return data
}

func TestBlobsSurviveKillsPowerLossReplacementAndRestore(t *testing.T) {
	drill(t)
	l := newLab(t, 3)
	l.deployBlobs()
	ledger := &blobLedger{inputs: map[string][]byte{}}
	ctx, stop := context.WithCancel(t.Context())
	var filling sync.WaitGroup
	defer filling.Wait()
	defer stop()
	filling.Go(func() { ledger.fill(ctx, l.c) })
	progress := func() {
		before := ledger.size()
		l.until("more calls to be acknowledged", soon, func() bool { return ledger.size() >= before+8 })
	}
	for _, n := range l.w.Nodes {
		n.Kill()
		progress()
		n.Disk = disk.NewImage(n.Data)
		l.must(errors.Join(n.Disk.Adopt(), n.Start(), l.w.WaitReady(ctx, 1)))
		progress()
	}
	KillAll(l.w.Nodes)
	for _, n := range l.w.Nodes {
		l.must(errors.Join(n.DropUnsynced(), n.Start()))
	}
	progress()
	stop()
	filling.Wait()
	ledger.check(l)

	secret := filepath.Join(t.TempDir(), "secret")
	l.must(os.Link(filepath.Join(l.w.Nodes[0].Data, "network-secret"), secret))
	limited, cancel := context.WithTimeout(t.Context(), 3*soon)
	defer cancel()
	for _, n := range slices.Clone(l.w.Nodes) { // in the end, no original disk is left
		n.Kill()
		l.w.Nodes = l.w.Nodes[1:]
		l.until(n.Name+" to be deleted", soon, func() bool {
			out, err := l.w.CLI(t.Context(), l.w.Nodes[0].Address(), nil, "delete", "node", n.Name)
			return err == nil && out.Code == 0
		})
		added, err := l.w.Add(n.Name+"-new", "--network-secret", secret)
		l.must(err)
		l.must(errors.Join(n.Wipe(), added.Start(), l.w.WaitReady(limited, 1)))
		l.c, err = client.New(client.Options{Addresses: l.w.Addresses(), Patience: soon})
		l.must(err)
		t.Cleanup(l.c.Close)
		l.until(added.Name+" to get its copies", soon, func() bool { return os.Getenv("FLOW_TEST_S3") != "" || heldBlobs(added) >= 2*ledger.size() })
	}
	ledger.check(l)

	backup := filepath.Join(t.TempDir(), "backup")
	l.cli("backup", backup)
	l.w.Close()
	ledger.check(fromShared(l.shared().Restore(backup)))
}

func TestSpaceOfBlobsReturnsAfterRetention(t *testing.T) {
	drill(t)
	l := newLab(t, 3)
	l.deployBlobs()
	stored := func(want int) func() bool {
		return func() bool {
			if dir := os.Getenv("FLOW_TEST_S3_DIR"); dir != "" { // a pattern that matches the server's objects
				objects, _ := filepath.Glob(dir)
				return len(objects) == want
			}
			return !slices.ContainsFunc(l.w.Nodes, func(n *Node) bool { return heldBlobs(n) != want })
		}
	}
	for range 5 {
		l.run("data.noise", "1000000", "finished")
	}
	l.until("all copies", soon, stored(5))
	l.cli("update", "socket", "data.noise", "--keep-age", "1s")
	l.until("the copies to be deleted", 3*soon, stored(0))
}

func TestUploadToAFullDiskLeavesTheLogWorking(t *testing.T) {
	w, _ := onSmallDisk(t, "wal")
	l := labOn(t, w, "")
	if _, err := l.c.Upload(t.Context(), io.LimitReader(rand.Reader, smallDisk)); !errors.Is(err, messages.Exhausted) {
		t.Fatalf("got %v, want Exhausted", err)
	}
	l.gives(doSomething, `"x"`, `"TEXT:x"`)
	_, err := l.c.Upload(t.Context(), strings.NewReader("small"))
	l.must(err)
}
