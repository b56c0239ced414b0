package code

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/elasticcode/flow/messages"
)

// buildOnce returns the directory kind/key, and calls fill first unless it is complete. home is removed
// after the build, and sync makes the result durable. A failure leaves nothing behind.
func (s *Source) buildOnce(ctx context.Context, c checkout, kind, key string, sync func(dir string) error, fill func(dir, home string, lock *os.File) error) (string, error) {
	dir := filepath.Join(s.config.Dir, kind, key)
	waiting, cancel := context.WithTimeoutCause(ctx, buildLimit, fmt.Errorf("timed out after %v: an earlier installation or build of the same packages is still running on this node", buildLimit))
	defer cancel()
	hold, err := s.locks.lock(waiting, "environment-"+key)
	if err != nil {
		return "", messages.Errorf(messages.Unavailable, installing, c.module.name, "%v", err)
	}
	defer hold.unlock()
	mark, home := filepath.Join(dir, ready), dir+".build"
	if _, err := os.Stat(mark); err == nil {
		return dir, s.use(dir)
	}
	if err = errors.Join(os.RemoveAll(dir), os.RemoveAll(home), os.MkdirAll(dir, 0o700), os.Mkdir(home, 0o700)); err == nil {
		err = fill(dir, home, hold.file)
	}
	if err == nil {
		err = errors.Join(os.RemoveAll(mark), sync(dir)) // a script could have left a link at mark
	}
	if err == nil {
		err = os.WriteFile(mark, nil, 0o600)
	}
	unwanted := []string{home}
	if err != nil {
		unwanted = append(unwanted, dir)
	}
	for _, dir := range unwanted {
		if err := os.RemoveAll(dir); err != nil {
			s.config.Logger.Warn("cannot remove the files of a build", "error", err)
		}
	}
	if err != nil {
		return "", buildFailure(c, err)
	}
	return dir, s.use(dir)
}
