package dev

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/code/saves"
)

const (
	// pollInterval is how often dev checks for changed files, and how long they must then be quiet.
	pollInterval = 300 * time.Millisecond
	// maxDataPolls limits the wait for files that are not code. A log may never be quiet.
	maxDataPolls = 3
	// clockSlack exceeds the resolution of file times. A younger file can change again and keep its stamp.
	clockSlack = 2 * time.Second
)

// stamps maps the paths of files to texts that change with them.
type stamps map[string]string

// changesTo returns the paths that were added, removed or changed.
func (s stamps) changesTo(now stamps) (paths []string) {
	for path, stamp := range now {
		if s[path] != stamp {
			paths = append(paths, path)
		}
	}
	for path, stamp := range s {
		if _, found := now[path]; !found && stamp != "" {
			paths = append(paths, path)
		}
	}
	return paths
}

// A watcher finds the files that have changed since the last call of begin.
type watcher struct {
	scan   func() stamps // lists the project's folder
	began  time.Time
	folder stamps

	contents stamps          // the digests of the files that a save depends on, wherever they are
	save     *saves.Save     // its loaded files are added to contents; it can be nil
	loaded   map[string]bool // those that have been added
	written  []string        // the data files that changed while the last good save or a later one was loading
	unsure   bool            // other data files changed during the last load

	nearby     []string // more folders to watch, after a failure
	neighbours stamps   // their code

	digests map[string][2]string // the last stamp and digest of each file
}

func newWatcher(scan func() stamps) *watcher {
	return &watcher{scan: scan, contents: stamps{}, digests: map[string][2]string{}}
}

// begin accepts the current files as unchanged. It reports whether the content of a dependency had changed.
func (w *watcher) begin() (edited bool) {
	w.began, w.folder, w.neighbours = time.Now(), w.scan(), w.scanNearby()
	now := w.currentContents()
	edited, w.contents = !maps.Equal(now, w.contents), now
	return edited
}

// add watches the contents of files, and returns a text that identifies them.
func (w *watcher) add(paths ...string) string {
	sum := sha256.New()
	for _, path := range paths {
		if _, known := w.contents[path]; !known {
			w.contents[path] = w.digest(path)
		}
		fmt.Fprintln(sum, path, w.contents[path])
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}

// follow watches the files that the workers of a save load. save is nil if the code is copied.
func (w *watcher) follow(save *saves.Save) {
	w.save, w.loaded, w.nearby, w.neighbours = save, map[string]bool{}, nil, nil
}

// keepOnly stops watching the files of earlier saves, except for these.
func (w *watcher) keepOnly(paths []string) {
	maps.DeleteFunc(w.contents, func(path, _ string) bool { return !w.loaded[path] && !slices.Contains(paths, path) })
}

// ignoreWritten also ignores the data files that have changed since begin, except for one. The user may
// have saved a file that is not known yet, so it causes one more load. Only that load shows what an import writes.
func (w *watcher) ignoreWritten(except string, known []string) {
	repeated := w.unsure
	w.unsure = false
	for _, path := range w.folder.changesTo(w.scan()) {
		switch {
		case path == except || isCode(filepath.Base(path)) || slices.Contains(w.written, path):
		case repeated || slices.Contains(known, path):
			w.written = append(w.written, path)
		default:
			w.unsure = true
		}
	}
}

// widen also watches some folders, and those of the loaded files. The cause of a failure can be a file
// that does not exist yet.
func (w *watcher) widen(folders []string) {
	for path := range w.currentContents() {
		if isProgram(path) {
			folders = append(slices.Clip(folders), filepath.Dir(path))
		}
	}
	w.nearby = nil
	for _, folder := range slices.Sorted(slices.Values(folders)) {
		if !slices.ContainsFunc(w.nearby, func(outer string) bool { return contains(outer, folder) }) {
			w.nearby = append(w.nearby, folder)
		}
	}
	w.neighbours = w.scanNearby()
	maps.DeleteFunc(w.neighbours, func(path, _ string) bool { // the save may have missed it
		info, err := os.Stat(path)
		return err == nil && isProgram(path) && info.ModTime().After(w.began) && info.ModTime().Before(time.Now())
	})
}

func (w *watcher) scanNearby() stamps {
	found := stamps{}
	for _, folder := range w.nearby {
		walk(folder, func(path string, e fs.DirEntry) {
			if isCode(e.Name()) || filepath.Ext(path) == ".json" {
				found[path] = stampOf(path)
			}
		})
	}
	return found
}

func (w *watcher) currentContents() stamps {
	if w.save != nil {
		for _, path := range w.save.Loaded() {
			_, known := w.contents[path]
			if !w.loaded[path] && (known || stampOf(path) != "") { // a program can delete a module that it has generated
				w.loaded[path], w.contents[path] = true, digestOf(w.save.Kept(path))
			}
		}
	}
	now := stamps{}
	for path := range w.contents {
		now[path] = w.digest(path)
	}
	return now
}

// changes returns the current stamps of the files that have changed.
func (w *watcher) changes() stamps {
	paths := slices.Concat(w.folder.changesTo(w.scan()), w.neighbours.changesTo(w.scanNearby()))
	paths = slices.DeleteFunc(paths, func(path string) bool { return slices.Contains(w.written, path) })
	changed := stamps{}
	for _, path := range append(paths, w.contents.changesTo(w.currentContents())...) {
		changed[path] = "at " + stampOf(path)
	}
	return changed
}

// await returns when files have changed and are quiet again, or when ctx is cancelled. It calls idle
// after each poll.
func (w *watcher) await(ctx context.Context, idle func()) {
	var last stamps
	for polls := 0; ; idle() {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pollInterval):
		}
		now := w.changes()
		busy := slices.ContainsFunc(last.changesTo(now), func(path string) bool {
			_, needed := w.contents[path]
			return polls < maxDataPolls || needed || isCode(filepath.Base(path))
		})
		if last = now; len(now) == 0 {
			continue
		}
		if polls++; !busy {
			return
		}
	}
}

// digest is digestOf with a cache.
func (w *watcher) digest(path string) string {
	info, err := os.Stat(path)
	if err != nil {
		return ""
	}
	stamp := fmt.Sprint(info.Size(), info.ModTime().UnixNano())
	if w.digests[path][0] != stamp || time.Since(info.ModTime()).Abs() < clockSlack {
		w.digests[path] = [2]string{stamp, digestOf(path)}
	}
	return w.digests[path][1]
}

// digestOf identifies the content of a file, or the names of the packages in a folder.
func digestOf(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		entries, _ := os.ReadDir(path) // an unreadable file counts as empty
		for _, e := range entries {
			if !strings.HasPrefix(e.Name(), ".") && e.Name() != "__pycache__" {
				text = fmt.Appendln(text, e.Name())
			}
		}
	}
	return fmt.Sprintf("%x", sha256.Sum256(text))
}
