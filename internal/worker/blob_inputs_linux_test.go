package worker

import (
	"context"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/internal/worker/watchdog"
	"github.com/elasticcode/flow/messages"
)

const inputReader = `import os
def read(path, other):
    return [open(path).read(), bool(os.statvfs(path).f_flag & os.ST_RDONLY), os.path.exists(other)]
`

// checkInputs sends two calls with the same input. mounted is whether the worker has its own mounts.
func checkInputs(t *testing.T, l *Launcher, env messages.Environment, mounted bool) {
	b := newStoredBlobs(t)
	r := b.put(t, "data")
	env.Processor = "other"
	other := startIn(t, l, env)
	expect[Ready](other)
	env.Processor = "reader"
	s := startIn(t, l, env)
	expect[Ready](s)
	var works []Work
	for _, key := range []string{"first", "second"} {
		w := work(key, "read", strconv.Quote(filepath.Join(s.InputsDir(), hex.EncodeToString(r.Hash[:]))), strconv.Quote(other.InputsDir()))
		w.Blobs, w.Inputs = b, []messages.Reference{r}
		works = append(works, w)
	}
	if err := s.Send(works...); err != nil {
		t.Fatal(err)
	}
	begun := false
	for range works {
		if !begun {
			expect[Begun](s)
		}
		d := expect[*Done](s)
		if want := fmt.Sprintf(`["data",%t,%t]`, mounted, !mounted); string(d.Result) != want {
			t.Errorf("got %s, %v, want %s", d.Result, d.Failure, want)
		}
		begun = d.Next
	}
	if left, err := os.ReadDir(s.InputsDir()); err != nil || len(left) > 0 {
		t.Errorf("after the calls, the directory has %v, %v", left, err)
	}
	if info, err := os.Stat(s.InputsDir()); err != nil || info.Mode()&0o027 != 0 || int(info.Sys().(*syscall.Stat_t).Uid) != os.Geteuid() {
		t.Errorf("the directory has the wrong mode or owner: %+v, %v", info, err)
	}
	if record, err := watchdog.RecordOf(s.dir).Read(); s.contained && !strings.Contains(strings.Join(record.Run, " "), "target="+s.InputsDir()+",readonly") {
		t.Errorf("the container has no read-only mount: %q, %v", record.Run, err)
	}
	s.Kill()
	expect[Exited](s)
	if _, err := os.Stat(s.InputsDir()); err == nil {
		t.Error("the directory outlived its worker")
	}
}

func TestMissingInputBlobEndsTheWorker(t *testing.T) {
	s, w := start(t, inputReader), work("call", "read")
	expect[Ready](s)
	w.Blobs, w.Inputs = newStoredBlobs(t), []messages.Reference{{Size: 1, Blob: true}}
	if err := s.Send(w); err == nil {
		t.Fatal("the call was sent without its input")
	}
	if e := expect[Exited](s); !strings.Contains(e.Reason, "input blob") {
		t.Errorf("the worker %s", e.Reason)
	}
}

// callWithDirectory calls a function with a directory that contains the file "a".
func callWithDirectory(t *testing.T, s *subject, function string) *Done {
	t.Helper()
	b := newStoredBlobs(t)
	r := b.put(t, "data")
	handle := messages.ExportBlobs(messages.Blob{Hash: r.Hash, Size: r.Size, Name: "a"}.Stored(), messages.NewCallID("call", 1, 0))
	w := work("call", function, fmt.Sprintf(`{"$flow.dir":{"a":%s}}`, handle))
	w.Blobs, w.Inputs = b, []messages.Reference{r}
	if err := s.Send(w); err != nil {
		t.Fatal(err)
	}
	expect[Begun](s)
	return expect[*Done](s)
}

func TestNodeJSReceivesADirectory(t *testing.T) {
	s := inNodeJS(t, `exports.add = (d) => { require("fs").writeFileSync(d.path + "/b", "new"); return [d.path, d] }`, takes("add", "d"))
	expect[Ready](s)
	d := callWithDirectory(t, s, "add")
	if !strings.Contains(string(d.Result), filepath.Base(s.dir)+"/") {
		t.Errorf("the path would outlive a killed worker: %s, %v", d.Result, d.Failure)
	}
	if !strings.Contains(string(d.Result), `"a":{"$flow.blob":"`+messages.BlobPath) || len(d.NewBlobs) != 1 {
		t.Errorf("got %s, want the handle of a and the data of b", d.Result)
	}
}

func TestInputsArePrivateCopies(t *testing.T) {
	const python = `import os
def edit(d):
    file = d.files["a"]
    with open(file, "a") as out:
        out.write("!")
    return [file.read_bytes().decode(), file.size, oct(os.lstat(d / "a").st_mode & 0o170200), file]
`
	const nodeJS = `exports.edit = async (d) => {
  const fs = require("fs"), file = d.files.get("a");
  fs.appendFileSync(file.path, "!");
  return [await file.text(), file.size, "0o" + (fs.lstatSync(d.path + "/a").mode & 0o170200).toString(8), file];
}`
	for _, s := range []*subject{start(t, python), inNodeJS(t, nodeJS, takes("edit", "d"))} {
		expect[Ready](s)
		// The mode is that of a regular, writable file.
		if d := callWithDirectory(t, s, "edit"); !strings.HasPrefix(string(d.Result), `["data!",5,"0o100200",`) || len(d.NewBlobs) != 1 {
			t.Errorf("got %s, %v and %d new blobs, want the changed file", d.Result, d.Failure, len(d.NewBlobs))
		}
	}
}

func TestWorkingDirectoryIsSentWithoutSecretsAndInputs(t *testing.T) {
	for _, s := range []*subject{
		start(t, "def here(d):\n    return d.path and type(d)('.')\n"),
		inNodeJS(t, `exports.here = (d) => d.path && elasticcode.directory(".")`, takes("here", "d")),
	} {
		expect[Ready](s)
		if _, err := s.writeSecrets(messages.Environment{Files: map[string]string{"KEY": "secret"}}); err != nil {
			t.Fatal(err)
		}
		if d := callWithDirectory(t, s, "here"); string(d.Result) != `{"$flow.dir":{}}` {
			t.Errorf("got %s, %v", d.Result, d.Failure)
		}
	}
}

// storedBlobs implements Blobs with one lifetime for all attempts.
type storedBlobs struct {
	store *blob.Store
	ctx   context.Context
}

func (b *storedBlobs) Store() *blob.Store                               { return b.store }
func (b *storedBlobs) Lifetime(messages.CallID, uint32) context.Context { return b.ctx }

func newStoredBlobs(t *testing.T) *storedBlobs {
	store, err := blob.Open(blob.Config{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	return &storedBlobs{store, t.Context()}
}

// put stages a blob for the rest of the test.
func (b *storedBlobs) put(t *testing.T, data string) messages.Reference {
	r, _, err := b.store.Put(strings.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	return r
}
