package identity

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/google/uuid"

	"github.com/elasticcode/flow/messages"
)

// ErrDamaged is wrapped by errors about a damaged or missing file of this package. Its text follows
// the file's path.
var ErrDamaged = errors.New(DamagedText + " or missing")

// Lost returns ErrDamaged if a directory's identity is damaged, or is missing although there are replicas.
func Lost(path string) error {
	_, err := Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		if _, err := os.Stat(filepath.Join(path, "groups")); err != nil || HoldsRecovery(path) || holdsStandby(path) {
			return nil
		}
	} else if !errors.Is(err, messages.Invalid) {
		return nil // Open reports an I/O error
	}
	return fmt.Errorf("%s %w", filepath.Join(path, file), ErrDamaged)
}

// OpenLost locks a directory whose identity is lost. It has a temporary identity, which is not stored.
func OpenLost(path, name string) (*Directory, error) {
	lock, err := takeLock(path)
	if err != nil {
		return nil, err
	}
	d := &Directory{path: path, lock: lock}
	d.identity.Store(&Identity{Node: messages.NodeID(uuid.NewString()), Name: name})
	return d, nil
}

// Renew makes the directory that of a new node. The caller must remove the old node's replicas.
func (d *Directory) Renew(node messages.NodeID, name, network string) error {
	return d.write(Identity{Node: node, Name: name, Network: network})
}
