package identity

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"

	"github.com/elasticcode/flow/messages"
)

// Verify returns ErrDamaged if the file differs from the identity that this process has written.
func (d *Directory) Verify() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	stored, err := Read(d.path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, messages.Invalid) || err == nil && !stored.sameWrite(d.Identity()) {
		return fmt.Errorf("%s %w", filepath.Join(d.path, file), ErrDamaged)
	}
	return err
}

// sameWrite reports whether two identities agree on what an older copy of the file would get wrong.
func (i Identity) sameWrite(other Identity) bool {
	return i.Run == other.Run && i.Network == other.Network && maps.Equal(i.Replicas, other.Replicas)
}

// Rewrite replaces the file with the identity in memory.
func (d *Directory) Rewrite() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.write(d.Identity())
}

// Verify returns ErrDamaged if a start could not load the records.
func (m *Met) Verify() error {
	_, err := m.directory.Met()
	return err
}

// Rewrite replaces the file with the records in memory.
func (m *Met) Rewrite() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.unsaved = true
	return m.save()
}
