package blobs

import (
	"errors"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/elasticcode/flow/internal/blob"
)

func TestDownloadOfADamagedCopyFailsOnce(t *testing.T) {
	data := strings.Repeat("data", hashBuffer)
	damaged := "x" + data[1:]
	for name, reader := range map[string]string{"on the holder": "a", "through another server": "d"} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, "a b c", func(w *world) {
				r := w.write("a", data)
				w.start("d", w.t.TempDir())
				file := w.nodes["a"].files()[0]
				info, err := os.Stat(file)
				w.must(err)
				w.must(errors.Join(os.Chmod(file, 0o600), os.WriteFile(file, []byte(damaged), 0), os.Chtimes(file, info.ModTime(), info.ModTime())))
				if got, err := w.read(reader, 1, r, 0); len(got) != len(data)-1 || !errors.Is(err, blob.ErrMismatch) {
					w.t.Errorf("first download: got %d of %d bytes, %v", len(got), len(data), err)
				}
				synctest.Wait()
				if got, err := w.read(reader, 1, r, 0); got != data || err != nil {
					w.t.Errorf("second download: got %d bytes, %v", len(got), err)
				}
			})
		})
	}
}
