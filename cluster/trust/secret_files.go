package trust

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// AuthorityFile is the file in a data directory with the CA certificate of the secret that was used last.
const AuthorityFile = "authority.pem"

// SecretFiles are the files that store a server's network secret.
type SecretFiles struct {
	Own string // in the data directory
	// Shared is the file from which a user's new nodes get the secret if they start without --data.
	// Releases before 0.6.0 read no other file. It is empty for a node with --data.
	Shared string
}

// WriteNew stores s, unless a file already has a secret. It returns the secret in Own.
func (f SecretFiles) WriteNew(s *Secret) (_ *Secret, err error) {
	if own, err := ReadFile(f.Own); !errors.Is(err, fs.ErrNotExist) {
		return own, err
	}
	if f.Shared != "" {
		if s, err = s.WriteNew(f.Shared); err != nil {
			return nil, err
		}
	}
	return s.WriteNew(f.Own)
}

// Replace stores s, or removes the secret if s is nil. It leaves a shared file that has a different
// secret than Own, because that can be the only copy of another network's secret.
func (f SecretFiles) Replace(s *Secret) error {
	store := Forget
	if s != nil {
		store = s.Replace
	}
	if f.Shared != "" {
		own, _ := ReadFile(f.Own) // nil if it is missing or damaged
		if shared, err := ReadFile(f.Shared); err != nil || shared.Equal(own) {
			if err := store(f.Shared); err != nil {
				return err
			}
		}
	}
	return store(f.Own)
}

// Equal reports whether both secrets exist and are the same.
func (s *Secret) Equal(other *Secret) bool {
	return s != nil && other != nil && bytes.Equal(s.bytes, other.bytes)
}

// LastUsedIn reports whether s is the secret that the server of a data directory used last.
func (s *Secret) LastUsedIn(dir string) bool {
	certificate, err := os.ReadFile(filepath.Join(dir, AuthorityFile))
	if s == nil || err != nil {
		return false
	}
	authority, err := s.Authority(time.Now)
	return err == nil && authority.Matches(certificate)
}

// KnownIn reports whether a rotation has left the key of s in a data directory.
func (s *Secret) KnownIn(dir string) bool {
	keys, err := OpenKeys(filepath.Join(dir, KeysFile), nil)
	return err == nil && keys.Had(s)
}

// KeepKeyIn stores the key of s in a data directory, so that its values stay readable under another secret.
func (s *Secret) KeepKeyIn(dir string) error {
	keys, err := OpenKeys(filepath.Join(dir, KeysFile), nil)
	if err != nil {
		return err
	}
	return keys.Know(s)
}
