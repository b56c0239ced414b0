package diskcache

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Retention says how long checkouts and environments stay that nobody uses. A
// zero field has its default.
type Retention struct {
	Unused time.Duration // one that was not used for so long goes; default MaxUnused
	Bytes  int64         // of more than this, those go first that were not used for longest; default MaxUnusedBytes
}

const (
	MaxUnused      = 14 * 24 * time.Hour
	MaxUnusedBytes = 10 << 30
	// MinUnused is for how long one stays, whatever its size: it may be wanted
	// again, by a processor that goes back to it or by a worker about to start.
	MinUnused = time.Hour
	// lockWait is how long Retire waits for one that is being worked on. It is in
	// use then.
	lockWait = 100 * time.Millisecond
)

const (
	UsedMark      = ".used"    // beside what was used; its time is that of the last use, its text the size
	RemovedSuffix = ".removed" // what is being removed: it is not there any more
)

// kept is a checkout or an environment on disk.
type kept struct {
	dir  string
	lock string // name of the lock under which it is made and used
	used time.Time
	size int64
}

// Retire removes checkouts and environments that were not used for long, or
// that take too much room; those of inUse stay, and count as used now.
func (c *Cache) Retire(ctx context.Context, inUse []messages.Environment) error {
	var errs []error
	for _, e := range inUse {
		for _, dir := range []string{e.Dir, e.Packages, filepath.Dir(filepath.Dir(e.Interpreter))} {
			errs = append(errs, c.MarkUsed(dir))
		}
		if e.Language == messages.NodeJS && len(e.Paths) > 0 && filepath.Dir(e.Paths[0]) == filepath.Join(c.Dir, "tools") {
			errs = append(errs, c.MarkUsed(e.Paths[0]))
		}
	}
	all, err := c.kept()
	errs = append(errs, err)
	slices.SortFunc(all, func(a, b kept) int {
		return cmp.Or(b.used.Compare(a.used), strings.Compare(a.dir, b.dir)) // the latest used first
	})
	room := c.retention.Bytes
	for _, k := range all {
		unused := c.Now().Sub(k.used)
		if unused < MinUnused {
			continue
		}
		if room -= k.size; room >= 0 && unused < c.retention.Unused {
			continue
		}
		errs = append(errs, c.remove(ctx, k))
	}
	return errors.Join(errs...)
}

// MarkUsed notes that something is used now. What is not the source's own, or not
// there, needs no note.
func (c *Cache) MarkUsed(dir string) error {
	within, err := filepath.Rel(c.Dir, dir)
	if err != nil || !filepath.IsLocal(within) {
		return nil
	}
	if _, err := os.Stat(dir); err != nil {
		return nil
	}
	now := c.Now()
	err = os.Chtimes(dir+UsedMark, now, now)
	if errors.Is(err, fs.ErrNotExist) {
		if err = os.WriteFile(dir+UsedMark, nil, 0o600); err == nil {
			err = os.Chtimes(dir+UsedMark, now, now)
		}
	}
	return err
}

// kept lists what is there, and removes what an earlier removal has left.
func (c *Cache) kept() (all []kept, err error) {
	var errs []error
	for _, pattern := range []string{"checkouts/*/*", "environments/*", "tools/*"} {
		found, err := filepath.Glob(filepath.Join(c.Dir, filepath.FromSlash(pattern)))
		errs = append(errs, err)
		for _, dir := range found {
			name := filepath.Base(dir)
			switch filepath.Ext(name) {
			case RemovedSuffix:
				errs = append(errs, os.RemoveAll(dir))
				continue
			case "":
			default:
				continue // a mark, or something that is being made
			}
			lock := "environment-" + name
			if strings.HasPrefix(pattern, "checkouts") {
				lock = "mirror-" + filepath.Base(filepath.Dir(dir))
			}
			k := kept{dir: dir, lock: lock}
			if k.used, k.size, err = measure(dir); err != nil {
				errs = append(errs, err)
				continue
			}
			all = append(all, k)
		}
	}
	return all, errors.Join(errs...)
}

// measure gives when something was last used and how large it is. It does not
// change once it is there, so its size is counted once.
func measure(dir string) (used time.Time, size int64, err error) {
	info, err := os.Stat(dir + UsedMark)
	if errors.Is(err, fs.ErrNotExist) {
		info, err = os.Stat(dir) // made, and never used since
	}
	if err != nil {
		return used, 0, err
	}
	used = info.ModTime()
	if text, err := os.ReadFile(dir + UsedMark); err == nil {
		if size, err := strconv.ParseInt(string(text), 10, 64); err == nil {
			return used, size, nil
		}
	}
	err = filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		info, err := d.Info()
		if err == nil {
			size += info.Size()
		}
		return err
	})
	if err == nil {
		err = errors.Join(os.WriteFile(dir+UsedMark, strconv.AppendInt(nil, size, 10), 0o600), os.Chtimes(dir+UsedMark, used, used))
	}
	return used, size, err
}

// remove takes something away, unless it came into use meanwhile. It gets
// another name first: a removal that is interrupted leaves nothing that looks
// like a whole one.
func (c *Cache) remove(ctx context.Context, k kept) error {
	waiting, cancel := context.WithTimeout(ctx, lockWait)
	defer cancel()
	hold, err := c.Lock(waiting, k.lock)
	if err != nil {
		return context.Cause(ctx) // nil: somebody works with it
	}
	defer hold.Unlock()
	if used, _, err := measure(k.dir); err != nil || used.After(k.used) {
		return err
	}
	gone := k.dir + RemovedSuffix
	if err := os.RemoveAll(gone); err != nil {
		return err
	}
	if err := os.Rename(k.dir, gone); err != nil {
		return err
	}
	c.Logger.Info("removed unused code", "directory", filepath.Base(k.dir), "bytes", k.size, "last_used", k.used)
	return errors.Join(os.RemoveAll(k.dir+NotesMark), os.Remove(k.dir+UsedMark), os.RemoveAll(gone))
}
