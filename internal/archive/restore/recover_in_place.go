package restore

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/internal/discovery"
	"github.com/elasticcode/flow/messages"
)

// The subdirectories of a data directory that is recovered in place, besides identity.RecoveredDir.
const (
	recoveringDir = "recovering"     // temporary files
	movingDir     = "before.partial" // the old data, until all of it has been moved
	beforeDir     = "before"
)

// canReplace reports whether a new sibling could replace a directory. It cannot if the parent is
// read-only, or if the directory is a mount point.
func canReplace(dir, sibling string) bool {
	if os.RemoveAll(sibling) != nil || os.Mkdir(sibling, 0o700) != nil {
		return false
	}
	defer os.Remove(sibling)
	inside := filepath.Join(dir, recoveringDir)
	os.RemoveAll(inside)
	defer os.Remove(inside)
	return !errors.Is(os.Rename(sibling, inside), syscall.EXDEV)
}

// replaceContents replaces the contents of a locked data directory. That takes several renames. After the
// first one, no node starts on the directory until finishReplacing has succeeded.
func replaceContents(dir, made string) error {
	recovered := filepath.Join(dir, identity.RecoveredDir)
	os.Remove(recovered) // a crash can leave it empty
	if err := os.Remove(filepath.Join(made, lockFile)); err != nil {
		return err
	}
	if err := errors.Join(os.Rename(made, recovered), syncDir(dir)); err != nil {
		return err
	}
	return finishReplacing(dir)
}

// finishReplacing can be repeated after a crash at any point.
func finishReplacing(dir string) error {
	if !fileExists(filepath.Join(dir, beforeDir)) {
		if err := moveAside(dir); err != nil {
			return err
		}
	}
	return moveIntoPlace(filepath.Join(dir, identity.RecoveredDir), dir)
}

// moveAside moves the old data into beforeDir.
func moveAside(dir string) error {
	moving := filepath.Join(dir, movingDir)
	entries, err := os.ReadDir(dir)
	if err = errors.Join(err, os.MkdirAll(moving, 0o700)); err != nil {
		return err
	}
	for _, e := range entries {
		if !slices.Contains([]string{lockFile, "lost+found", recoveringDir, movingDir, identity.RecoveredDir}, e.Name()) {
			err = errors.Join(err, os.Rename(filepath.Join(dir, e.Name()), filepath.Join(moving, e.Name())))
		}
	}
	if err = errors.Join(err, syncDir(moving), syncDir(dir)); err != nil {
		return err
	}
	return errors.Join(os.Rename(moving, filepath.Join(dir, beforeDir)), syncDir(dir))
}

// resumeRecovery finishes an interrupted recovery. The result has only the field Before.
func resumeRecovery(o Survivors) (Recovered, error) {
	lock, locked, err := discovery.Lock(filepath.Join(o.Dir, lockFile))
	if err != nil {
		return Recovered{}, err
	} else if !locked {
		return Recovered{}, messages.Errorf(messages.Conflict, "recover", o.Dir, "another recovery is still running")
	}
	defer lock.Close()
	if !o.Do {
		return Recovered{}, messages.Errorf(messages.Conflict, "recover", o.Dir, "an earlier recovery was interrupted").WithHint("add --yes to finish it")
	}
	defer os.RemoveAll(filepath.Join(o.Dir, recoveringDir))
	return Recovered{Before: filepath.Join(o.Dir, beforeDir)}, finishReplacing(o.Dir)
}
