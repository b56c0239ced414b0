package config

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/messages"
)

// SecretFiles returns the files that store the network secret of a data directory.
func (c Config) SecretFiles(data string) trust.SecretFiles {
	own, shared := filepath.Join(data, trust.SecretFile), filepath.Join(filepath.Dir(data), trust.SecretFile)
	switch {
	case c.Data != "":
		return trust.SecretFiles{Own: own}
	case plant.On(plant.SecretNotCopied):
		return trust.SecretFiles{Own: shared}
	}
	return trust.SecretFiles{Own: own, Shared: shared}
}

// SyncSecret copies the secret between a default data directory and the shared file. If they differ,
// the secret that opens the directory's data wins. network is the directory's network ID, if any.
func (c Config) SyncSecret(data, network string) error {
	files := c.SecretFiles(data)
	if files.Shared == "" {
		return adoptParentSecret(data, files.Own)
	}
	own, _ := trust.ReadFile(files.Own) // the start reports a file that stays unreadable
	shared, sharedErr := trust.ReadFile(files.Shared)
	missing := errors.Is(sharedErr, fs.ErrNotExist)
	given, _ := trust.ReadFile(c.Secret)

	wanted := own
	switch {
	case shared == nil && own == nil && !missing && network == "":
		return sharedErr
	case own == nil:
		wanted = shared
	case given != nil && (missing || given.Equal(shared)) && !given.KnownIn(data):
		wanted = given // the operator has removed the shared file to switch to this secret
	case shared == nil || shared.Equal(own):
	case network == "" || shared.LastUsedIn(data) || rotatedBeside(data, own, shared):
		wanted = shared
	}
	if wanted == nil {
		return nil
	}
	if !wanted.Equal(own) {
		if own.LastUsedIn(data) {
			if err := own.KeepKeyIn(data); err != nil {
				return err
			}
		}
		if err := wanted.Replace(files.Own); err != nil {
			return err
		}
	}
	if missing || errors.Is(sharedErr, messages.Invalid) {
		return wanted.Replace(files.Shared)
	}
	return nil
}

// adoptParentSecret completes a default data directory of an earlier release that is named with --data.
func adoptParentSecret(data, own string) error {
	if _, err := os.Stat(own); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if s, _ := trust.ReadFile(filepath.Join(filepath.Dir(data), trust.SecretFile)); s.LastUsedIn(data) {
		return s.Replace(own)
	}
	return nil
}

// rotatedBeside reports whether another default data directory has rotated from one secret to another.
func rotatedBeside(data string, from, to *trust.Secret) bool {
	home := filepath.Dir(data)
	entries, _ := os.ReadDir(home) // an unreadable folder proves no rotation
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		dir := filepath.Join(home, e.Name())
		return to.LastUsedIn(dir) && from.KnownIn(dir)
	})
}
