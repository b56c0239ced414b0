package builtin

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"time"
)

const (
	minInterval = 0.1   // seconds
	maxInterval = 86400 // seconds

	// checkpointEvery is how many files can be yielded twice if a worker dies.
	checkpointEvery = 128
)

// version identifies a file with its size and modification time. A checkpoint lists the versions
// that were yielded, and maxFiles of them fit its size limit.
type version [12]byte

func versionOf(f file) version {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %d %s", f.Size, f.Modified.UnixNano(), f.Path))
	return version(sum[:])
}

// watcher tracks the files of a folder from one poll to the next.
type watcher struct {
	previous map[version]bool // what the last poll found
	yielded  map[version]bool
}

// watch yields each file that is the same in two polls in a row, until the call is cancelled.
func (s storage) watch(ctx context.Context, c *call) (any, error) {
	args, err := bindStorage(c)
	if err != nil {
		return nil, err
	}
	if args.Interval < minInterval || args.Interval > maxInterval {
		return nil, invalidf("the interval must be between %v and %v seconds", minInterval, maxInterval)
	}
	w := &watcher{yielded: map[version]bool{}}
	var saved []byte
	if json.Unmarshal(c.checkpoint, &saved) == nil && len(saved)%len(version{}) == 0 {
		for v := range slices.Chunk(saved, len(version{})) {
			w.yielded[version(v)] = true
		}
	}
	for {
		files, err := s.matching(ctx, args)
		switch {
		case err == nil:
			err = w.poll(files, c.generator)
		case w.previous != nil && failureOf(err).retry && ctx.Err() == nil: // a new call would yield every file again
			fmt.Fprintln(os.Stderr, "cannot list the files, and will try again:", err)
			err = nil
		}
		if err == nil {
			err = c.generator.sleep(time.Duration(args.Interval * float64(time.Second)))
		}
		if err != nil {
			return nil, err
		}
	}
}

// poll yields the files that have become stable, and forgets those that are gone.
func (w *watcher) poll(files []file, g generator) error {
	present, stable := map[version]bool{}, []file(nil)
	for _, f := range files {
		v := versionOf(f)
		if present[v] = true; w.previous[v] && !w.yielded[v] {
			stable = append(stable, f)
		}
	}
	w.previous = present
	for v := range w.yielded {
		if !present[v] {
			delete(w.yielded, v)
		}
	}
	for i, f := range stable {
		w.yielded[versionOf(f)] = true
		item, err := encode(f)
		var checkpoint []byte
		if err == nil && (i == len(stable)-1 || (i+1)%checkpointEvery == 0) {
			checkpoint, err = w.checkpoint()
		}
		if err == nil {
			err = g.yield(item, checkpoint)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (w *watcher) checkpoint() ([]byte, error) {
	var all []byte
	for v := range w.yielded {
		all = append(all, v[:]...)
	}
	return json.Marshal(all)
}
