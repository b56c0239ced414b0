//go:build e2e

package features

import (
	"archive/zip"
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

const taxedOrders = `
import tax
from elasticcode import durable, event

@durable
async def order(n):
    await event("paid")
    return ["old", tax.VERSION]
`

func TestPinnedCallsFinishWithoutTheGitHost(t *testing.T) {
	index := t.TempDir()
	for name, value := range map[string]string{"PIP_NO_INDEX": "1", "PIP_FIND_LINKS": index, "UV_OFFLINE": "1", "UV_NO_CACHE": "1", "UV_FIND_LINKS": index} {
		t.Setenv(name, value)
	}
	f := newFleet(t, 1)
	first := f.join(1)[0]
	repository := f.NewRepository("shop.py", taxedOrders)
	deploy := func(version string) {
		f.publishTax(index, version)
		f.Commit(repository, "requirements.txt", "tax>="+version)
		f.CLI("spawn", "-g", repository, "-m", "shop")
	}
	// The old commit needs a blob with two chunks, and the new one is stored inline.
	noise := make([]byte, 1<<20)
	rand.NewChaCha8([32]byte{}).Read(noise)
	f.Commit(repository, "data", string(noise))
	deploy("1")
	id := f.Submit("shop.order", "1")
	f.awaits(id, "paid")
	f.Commit(repository, "data", "")
	f.Commit(repository, "shop.py", strings.Replace(taxedOrders, "old", "new", 1))
	deploy("2")
	f.Until("both commits to be stored", soon, func() bool {
		log, _ := os.ReadFile(f.Network.Nodes[0].LogFile())
		return bytes.Count(log, []byte("stored a deployed commit")) == 2
	})

	f.Must(os.RemoveAll(strings.TrimPrefix(repository, "file://")))
	f.Must(first.Stop())
	backup := filepath.Join(t.TempDir(), "backup")
	f.CLI("backup", backup)
	f.join(1)
	for where, l := range map[string]*lab{"a new worker node": f.lab, "a restored network": {f.Restore(backup)}} {
		l.CLI("workflow", "answer", id, "paid")
		l.allEnd([]string{id})
		l.WantText("the result on "+where, l.Call(id).GetResult(), `["old",1]`)
	}
}

// publishTax writes a wheel of the package tax into a folder.
func (l *lab) publishTax(index, version string) {
	info := "tax-" + version + ".dist-info/"
	var wheel bytes.Buffer
	files := zip.NewWriter(&wheel)
	l.Must(files.AddFS(fstest.MapFS{
		"tax.py":          {Data: []byte("VERSION = " + version)},
		info + "METADATA": {Data: []byte("Metadata-Version: 2.1\nName: tax\nVersion: " + version + "\n")},
		info + "WHEEL":    {Data: []byte("Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n")},
		info + "RECORD":   {},
	}))
	l.Must(files.Close())
	l.Must(os.WriteFile(filepath.Join(index, "tax-"+version+"-py3-none-any.whl"), wheel.Bytes(), 0o644))
}
