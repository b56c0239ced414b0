package storedcode_test

import (
	"fmt"
	"strings"
	"testing"

	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/storedcode"
	"github.com/elasticcode/flow/messages"
)

func commit(n int) string { return strings.Repeat(fmt.Sprint(n), 40) }

func deploy(w *World, processor string, n int, canary *messages.CanaryRoute) {
	w.Do(&messages.ConfigureProcessor{Processor: processor, Commit: commit(n), Status: "running", Code: &messages.Code{Commit: commit(n)}, Since: uint64(10 * n), Canary: canary})
}

func newWorld(t *testing.T, level uint32) *World {
	w := NewWorldAt(t, level)
	deploy(w, "P", 1, nil)
	return w
}

func storeOf(n int, build, text string) *messages.StoreCode {
	return &messages.StoreCode{Processor: "P", Commit: commit(n), Build: build, Packages: []byte(text), Pack: []byte(text)}
}

func TestFirstPackAndRecordStay(t *testing.T) {
	w := newWorld(t, messages.FeatureLevel)
	w.Do(storeOf(1, "amd64", "first"))
	w.Do(storeOf(1, "amd64", "second"))
	w.Do(storeOf(1, "arm64", "third"))
	for build, want := range map[string]string{"amd64": "first", "arm64": "third", "other": ""} {
		got := storedcode.Read(w.State, &messages.CodeQuery{Processor: "P", Commit: commit(1), Build: build, Pack: true})
		if string(got.Packages) != want || string(got.Pack) != "first" {
			t.Errorf("%s: got %v, want the first pack and the record %q", build, got, want)
		}
	}
}

func TestStoredCodeHasLimits(t *testing.T) {
	newWorld(t, messages.LevelStoredCode-1).Refuse(messages.Unavailable, "set up", storeOf(1, "", "x"))
	w := newWorld(t, messages.FeatureLevel)
	w.Refuse(messages.Unavailable, "set up", &messages.StoreCode{Processor: "deleted", Commit: commit(1)})
	w.Refuse(messages.Invalid, "too large", &messages.StoreCode{Processor: "P", Commit: commit(1), Packages: make([]byte, messages.MaxPackageRecord+1)})
	for i := range storedcode.MaxBuilds {
		w.Do(storeOf(1, fmt.Sprint(i), "x"))
	}
	w.Refuse(messages.Exhausted, "too many", storeOf(1, "one more", "x"))
}

func TestOnlyUnusedCommitsArePruned(t *testing.T) {
	// A durable call needs commit 1, a workflow 2, and the model 4. Commit 5 serves, and 6 is its canary.
	w := newWorld(t, messages.FeatureLevel)
	w.Socket("orders", func(s *messages.ConfigureSocket) { s.Kind = messages.FunctionKind_FUNCTION_DURABLE })
	w.Do(&messages.Grant{Session: "n/1", Slot: "s", Processor: "P", Commit: commit(1), Window: 1})
	w.One(w.Send("orders", "order"), "order")
	for n := 1; n <= 7; n++ {
		w.Do(storeOf(n, "build", "x"))
	}
	prune := func(want string) {
		t.Helper()
		w.Do(&messages.PruneCode{Processor: "P", Commits: []string{commit(1), commit(2), commit(3), commit(5), commit(6), commit(7)}})
		got := ""
		for n := 1; n <= 7; n++ {
			if storedcode.Read(w.State, &messages.CodeQuery{Processor: "P", Commit: commit(n)}).PackSize > 0 {
				got += fmt.Sprint(n)
			}
		}
		if keys := w.Kept("Q/"); got != want || keys != 3*len(want) {
			t.Errorf("the commits %s are stored in %d keys, want %s", got, keys, want)
		}
	}
	prune("1234567")
	w.Later(storedcode.Grace.Microseconds() + 1)
	for n := 2; n <= 4; n++ {
		deploy(w, "P", n, nil)
	}
	deploy(w, "P", 5, &messages.CanaryRoute{Code: &messages.Code{Commit: commit(6) + "+override"}})
	w.Do(&messages.RetainCode{Processor: "P", Pinned: []uint64{30}})
	prune("123456")
	w.Later(storedcode.Grace.Microseconds() + 1)
	prune("12456")
}

func TestPackHoldsItsBlobUntilTheProcessorIsDeleted(t *testing.T) {
	w := newWorld(t, messages.FeatureLevel)
	deploy(w, "R", 1, nil)
	store := &messages.StoreCode{Processor: "R", Commit: commit(1), Blob: messages.PackBlobs([]messages.Reference{BlobOf("pack").Reference()})}
	w.Refuse(messages.Conflict, "not stored", store)
	w.Blob("pack", "a")
	w.Do(store)
	w.Do(store)
	if names := w.BlobRecord("pack").Names; names != 1 {
		t.Errorf("the blob has %d references, want 1", names)
	}
	w.Do(&messages.RemoveProcessor{Processor: "R"})
	if names, keys := w.BlobRecord("pack").Names, w.Kept("Q/"); names != 0 || keys != 0 {
		t.Errorf("%d references and %d keys are left", names, keys)
	}
}

func TestAnUploadNeedsNoProcessorAndStaysForADay(t *testing.T) {
	upload := func(user string) *messages.StoreCode {
		return &messages.StoreCode{Processor: messages.Uploads, Commit: commit(1), Build: user, Packages: []byte("x"), Pack: []byte("pack")}
	}
	newWorld(t, messages.Level080-1).Refuse(messages.Unavailable, "set up", upload("ada"))
	w := newWorld(t, messages.FeatureLevel)
	for i := range storedcode.MaxBuilds + 1 {
		w.Do(upload(fmt.Sprint("user", i)))
	}
	staysFor := func(microseconds int64) bool {
		w.Later(microseconds)
		w.Do(&messages.PruneCode{Processor: messages.Uploads, Commits: []string{commit(1)}})
		return w.Kept("Q/") > 0
	}
	most := storedcode.Grace.Microseconds() * 3 / 4
	if !staysFor(most) {
		t.Error("a new upload was deleted")
	}
	if w.Do(upload("user0")); !staysFor(most) {
		t.Error("a renewed upload was deleted")
	}
	if staysFor(most) {
		t.Error("an old upload was kept")
	}
}
