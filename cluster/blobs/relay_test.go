package blobs

import (
	"context"
	"errors"
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

// readerFunc calls a function when it is read, and has no data.
type readerFunc func()

func (f readerFunc) Read([]byte) (int, error) { f(); return 0, io.EOF }

// upload stores a blob of unknown size through the server a, as the API does.
func (w *world) upload(from io.Reader, beforeCommit func()) (messages.Reference, error) {
	defer synctest.Wait()
	r, release, err := w.nodes["a"].Put(w.t.Context(), 1, from, 0)
	if err != nil {
		return r, err
	}
	defer release()
	beforeCommit()
	w.must(w.nodes["a"].Bring(w.t.Context(), 1, []messages.Reference{r}))
	w.name(1, r)
	return r, nil
}

func TestUploadContinuesOnAnotherServerWhenTheDiskFills(t *testing.T) {
	inWorld(t, "a b c", func(w *world) {
		first, rest := strings.Repeat("x", maxRelayChunk+1), strings.Repeat("y", 2*maxRelayChunk)
		fill, pause := readerFunc(func() { w.nodes["a"].room.Store(-1) }), readerFunc(func() { time.Sleep(time.Minute) })
		_, err := w.upload(io.MultiReader(strings.NewReader(first), fill, strings.NewReader(rest), pause), func() {})
		w.must(err)
		w.wantCopies(first+rest, "b c")
		if left, _ := filepath.Glob(filepath.Join(w.nodes["a"].dir, "*", "*")); len(left) > 0 {
			t.Errorf("the full server still has %v", left)
		}
	})
}

func TestRelayedBlobReachesS3AndOutlastsASlowUpload(t *testing.T) {
	withS3(t, "a b c", func(w *world) {
		w.nodes["a"].room.Store(-1)
		w.nodes["b"].room.Store(-1)
		_, err := w.upload(strings.NewReader("data"), func() {
			for range 30 {
				time.Sleep(time.Minute)
				w.do(1, &messages.Tick{})
			}
		})
		w.must(err)
		w.wantObjects("net/1 data")
	})
}

func TestUploadFailsIfNoServerHasSpace(t *testing.T) {
	inWorld(t, "a b c", func(w *world) {
		for _, room := range []int64{2, -1} { // the relay fills up, or refuses immediately
			w.nodes["a"].room.Store(-1)
			w.nodes["b"].room.Store(room)
			w.nodes["c"].room.Store(room)
			if _, err := w.upload(strings.NewReader("data"), func() {}); !errors.Is(err, messages.Exhausted) {
				t.Errorf("with %d free bytes: got %v, want Exhausted", room, err)
			}
		}
	})
}

func TestWorkerNodeStoresBlobsThroughAFullServer(t *testing.T) {
	inWorld(t, "a b c", func(w *world) {
		w.nodes["a"].room.Store(-1)
		store, err := blob.Open(blob.Config{Dir: t.TempDir()})
		w.must(err)
		r, release, err := store.Put(strings.NewReader("data"))
		w.must(err)
		defer release()
		client := &Client{Store: store, Dial: func(ctx context.Context) (net.Conn, error) {
			here, there := net.Pipe()
			go w.nodes["a"].ServeWorker(ctx, "worker", &fakeClaims{}, there)
			return here, nil
		}}
		w.must(client.Bring(w.t.Context(), nil, 1, []messages.Reference{r}))
		synctest.Wait()
		w.wantCopies("data", "b c")
	})
}
