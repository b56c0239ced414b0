package storage

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
)

const forwardRounds = 21

// measureFile passes a large file through three steps, which store, forward and read it.
func measureFile(ctx context.Context, o harness.Options, w *harness.Network, r *report.Report) error {
	path, pid := filepath.Join(w.Dir, "large.bin"), w.Nodes[0].PID()
	want, err := writeRandom(path, o.Blobs.File)
	if err != nil {
		return err
	}
	if _, err := steps(ctx, w, "1", "steps.same"); err != nil { // builds the environment
		return err
	}
	add := func(what string, value float64, unit string) {
		r.AddResource(len(w.Nodes), fmt.Sprintf("%d MB file: %s", o.Blobs.File/1e6, what), value, unit)
	}
	began := time.Now()
	if err := exec.CommandContext(ctx, "sh", "-c", `cp --reflink=never "$0" "$0.copy" && sync "$0.copy"`, path).Run(); err != nil {
		return err
	}
	copied := time.Since(began).Seconds()
	os.Remove(path + ".copy")

	memory, written, began := procField(pid, "status", "VmRSS"), procField(pid, "io", "wchar"), time.Now()
	handle, err := steps(ctx, w, strconv.Quote(path), "steps.load")
	if err != nil {
		return err
	}
	add("storing it / cp and sync", 100*time.Since(began).Seconds()/copied, "%")
	add("bytes that n1 wrote / its size", 100*(procField(pid, "io", "wchar")-written)/float64(o.Blobs.File), "%")

	var forwarded, empty []float64
	written = procField(pid, "io", "wchar")
	for range forwardRounds {
		began = time.Now()
		handle, err = steps(ctx, w, handle, "steps.forward")
		between := time.Now()
		if _, failed := steps(ctx, w, "1", "steps.same"); failed != nil || err != nil {
			return errors.Join(err, failed)
		}
		forwarded, empty = append(forwarded, between.Sub(began).Seconds()), append(empty, time.Since(between).Seconds())
	}
	add("forwarding it / an empty call", 100*harness.MedianOf(forwarded)/harness.MedianOf(empty), "%")
	add("n1 wrote for both calls", (procField(pid, "io", "wchar")-written)/forwardRounds/1024, "KiB")

	if got, err := steps(ctx, w, handle, "steps.forward", "steps.forward", "steps.checksum"); err != nil || got != fmt.Sprint(want) {
		return fmt.Errorf("the file's checksum is %s, want %d (%v)", got, want, err)
	}
	add("peak memory of n1 rose by", (procField(pid, "status", "VmHWM")-memory)/1024, "MiB")
	return nil
}

func writeRandom(path string, size int64) (checksum uint32, err error) {
	f, err := os.Create(path)
	if err != nil {
		return 0, err
	}
	sum := crc32.NewIEEE()
	_, err = io.CopyN(io.MultiWriter(f, sum), rand.NewChaCha8([32]byte{}), size)
	return sum.Sum32(), errors.Join(err, f.Sync(), f.Close())
}

// procField returns a number from a process's file in /proc, or 0.
func procField(pid int, file, name string) (value float64) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	_, rest, _ := strings.Cut(string(text), name+":")
	_, _ = fmt.Sscan(rest, &value)
	return value
}
