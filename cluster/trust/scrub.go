package trust

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// ErrDamaged means that a file has lost a secret or key that is in memory. Its text follows the file's path.
var ErrDamaged = errors.New("is damaged or missing")

// Verify returns ErrDamaged if the next start would not load all stored keys.
func (k *Keys) Verify() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	loaded, err := OpenKeys(k.path, nil)
	if errors.Is(err, messages.Invalid) {
		return fmt.Errorf("%s %w", k.path, ErrDamaged)
	} else if err != nil {
		return err
	}
	for id := range k.stored {
		if loaded.stored[id] == nil {
			return fmt.Errorf("%s %w", k.path, ErrDamaged)
		}
	}
	return nil
}

// Rewrite stores the keys again. It keeps the file's other keys, which an operator may have put there.
func (k *Keys) Rewrite() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	found, err := os.ReadFile(k.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	text := k.text()
	for line := range strings.Lines(string(found)) {
		if keys, err := parseKeys(line); err == nil && k.stored[idOf(keys[0])] == nil {
			text += strings.TrimSpace(line) + "\n"
		}
	}
	return replaceFile(k.path, text)
}

// StoredSecret is the file with the network secret of a running server.
type StoredSecret struct {
	Path     string
	Identity *Identity
}

// Verify returns ErrDamaged if the file has no secret. A different secret passes, because an operator or
// a rotation may have stored it.
func (s StoredSecret) Verify() error {
	_, err := ReadFile(s.Path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, messages.Invalid) {
		return fmt.Errorf("%s %w", s.Path, ErrDamaged)
	}
	return err
}

// Rewrite stores the secret that is in use, if the file has none.
func (s StoredSecret) Rewrite() error {
	if err := s.Verify(); !errors.Is(err, ErrDamaged) {
		return err
	}
	return s.Identity.Authority().Secret().Replace(s.Path)
}
