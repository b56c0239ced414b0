package blobs

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

var largeData = strings.Repeat("data", hashBuffer)

// flip changes the byte in the middle of a server's only file, but not its size or modification time.
func (w *world) flip(name string) {
	file := w.nodes[name].files()[0]
	info, err := os.Stat(file)
	w.must(err)
	data, err := os.ReadFile(file)
	w.must(err)
	data[len(data)/2] ^= 1
	w.must(errors.Join(os.Chmod(file, 0o600), os.WriteFile(file, data, 0), os.Chtimes(file, info.ModTime(), info.ModTime())))
}

func (w *world) readRange(name string, r messages.Reference, offset int64) (string, error) {
	f, err := w.nodes[name].DownloadRange(w.t.Context(), 1, r)
	w.must(err)
	defer f.Close()
	f.Seek(offset, io.SeekStart)
	data, err := io.ReadAll(f)
	return string(data), err
}

func TestDownloadOfADamagedCopyFailsOnce(t *testing.T) {
	inWorld(t, "a b c", func(w *world) {
		r := w.write("a", largeData)
		w.flip("a")
		if got, err := w.read("a", 1, r, 0); len(got) != len(largeData)-1 || !errors.Is(err, blob.ErrMismatch) {
			w.t.Errorf("first download: got %d of %d bytes, %v", len(got), len(largeData), err)
		}
		synctest.Wait()
		if got, err := w.read("a", 1, r, 0); got != largeData || err != nil {
			w.t.Errorf("second download: got %d bytes, %v", len(got), err)
		}
	})
}

func TestDownloadThroughAnotherServerSkipsDamagedCopies(t *testing.T) {
	inWorld(t, "a b c", func(w *world) {
		r := w.write("a", largeData)
		w.start("d", w.t.TempDir())
		w.flip("a")
		w.flip("b")
		if got, err := w.read("d", 1, r, 0); got != largeData || err != nil {
			w.t.Errorf("got %d bytes, %v", len(got), err)
		}
	})
}

func TestRangeOfADamagedCopyComesFromAnotherServer(t *testing.T) {
	for _, reader := range []string{"a", "d"} {
		inWorld(t, "a b c", func(w *world) {
			r := w.write("a", largeData)
			w.start("d", w.t.TempDir())
			w.flip("a")
			if got, err := w.readRange(reader, r, 5); got != largeData[5:] || err != nil {
				w.t.Errorf("%s got %d bytes, %v", reader, len(got), err)
			}
			w.maintain()
			w.wantCopies(largeData, "a b c")
		})
	}
}

func TestRangeOfTheOnlyCopyEndsBeforeTheDamage(t *testing.T) {
	for _, reader := range []string{"a", "b"} {
		inWorld(t, "a", func(w *world) {
			r := w.write("a", largeData)
			w.start("b", w.t.TempDir())
			w.flip("a")
			if got, err := w.readRange(reader, r, 5); !strings.HasPrefix(largeData[5:], got) || !errors.Is(err, messages.Gone) {
				w.t.Errorf("%s got %d bytes, %v", reader, len(got), err)
			}
		})
	}
}

func TestFetchReplacesADamagedCopy(t *testing.T) {
	inWorld(t, "a b c", func(w *world) {
		r := w.write("a", "data")
		w.flip("a")
		time.Sleep(time.Millisecond)
		w.must(w.nodes["a"].Fetch(w.t.Context(), 1, []messages.Reference{r}))
		f, err := w.nodes["a"].Store.Open(r)
		w.must(err)
		defer f.Close()
		if got, err := io.ReadAll(f); string(got) != "data" || err != nil {
			w.t.Errorf("the file has %q: %v", got, err)
		}
	})
}
