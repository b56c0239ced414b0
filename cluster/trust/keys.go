package trust

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/elasticcode/flow/messages"
)

// KeysFile is the file in a data directory that stores the encryption keys for secrets.
const KeysFile = "secret-keys"

const (
	sealingKey = "stored secrets" // the key derivation label
	keyBytes   = 32
	keyIDBytes = 8
	nonceBytes = 12
	maxKeys    = 256 // per node, including keys received from peers
)

// KeyID identifies a key without revealing it.
type KeyID [keyIDBytes]byte

func (id KeyID) String() string { return hex.EncodeToString(id[:]) }

// Keys holds the keys that encrypt values in logs. A closed network derives its key from its
// secret. The key of an open network and all former keys are stored in a file, and nodes exchange
// them.
type Keys struct {
	path string

	mu     sync.Mutex
	stored map[KeyID][]byte // stored in the file
	own    []byte           // derived from the network secret; nil if there is none
}

// ReadKeysText starts the errors of OpenKeys. The simulator recognizes a node's exit by it.
const ReadKeysText = "read the encryption keys for secrets"

// OpenKeys loads the keys in a file, if it exists. secret is the network secret, or nil.
func OpenKeys(path string, secret *Secret) (*Keys, error) {
	k := &Keys{path: path, stored: map[KeyID][]byte{}}
	if secret != nil {
		k.own = secret.derive(sealingKey, keyBytes)
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return k, nil
	}
	if err != nil {
		return nil, fmt.Errorf(ReadKeysText+": %w", err)
	}
	keys, err := parseKeys(string(text))
	if err != nil {
		return nil, messages.Errorf(messages.Invalid, ReadKeysText, path, "%v", err).WithHint("copy the file from another node of the network")
	}
	for _, key := range keys {
		k.stored[idOf(key)] = key
	}
	return k, nil
}

func parseKeys(text string) (keys [][]byte, err error) {
	for line := range strings.Lines(text) {
		key, err := hex.DecodeString(strings.TrimSpace(line))
		if err != nil || len(key) != keyBytes {
			return nil, fmt.Errorf("invalid key file: each line must be a key of %d bytes in hexadecimal", keyBytes)
		}
		keys = append(keys, key)
	}
	return keys, nil
}

func idOf(key []byte) (id KeyID) {
	sum := sha256.Sum256(append([]byte("elasticflow key "), key...))
	copy(id[:], sum[:])
	return id
}

// Ready reports whether there is a key to encrypt with.
func (k *Keys) Ready() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.own != nil || len(k.stored) > 0
}

// Make creates a key for a network that has no secret.
func (k *Keys) Make() error {
	key := make([]byte, keyBytes)
	rand.Read(key)
	return k.store(key)
}

// Text returns the contents of the key file, for sending to a peer.
func (k *Keys) Text() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.text()
}

// All returns Text plus the key derived from the secret. A backup needs that key, because a
// restored network has a different secret.
func (k *Keys) All() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.own == nil {
		return k.text()
	}
	return hex.EncodeToString(k.own) + "\n" + k.text()
}

func (k *Keys) text() string {
	var b strings.Builder
	for _, id := range slices.SortedFunc(maps.Keys(k.stored), func(a, b KeyID) int { return bytes.Compare(a[:], b[:]) }) {
		b.WriteString(hex.EncodeToString(k.stored[id]) + "\n")
	}
	return b.String()
}

// Take stores the keys received from another node.
func (k *Keys) Take(text string) error {
	keys, err := parseKeys(text)
	if err != nil {
		return fmt.Errorf("cannot import encryption keys for secrets: %w", err)
	}
	return k.store(keys...)
}

// store writes keys to the file before they are used, since values encrypted with a lost key are
// unrecoverable.
func (k *Keys) store(keys ...[]byte) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	before := maps.Clone(k.stored)
	for _, key := range keys {
		k.stored[idOf(key)] = key
	}
	if len(k.stored) == len(before) {
		return nil
	}
	err := error(messages.Errorf(messages.Exhausted, "store the encryption keys for secrets", "", "too many keys (limit %d)", maxKeys))
	if len(k.stored) <= maxKeys {
		err = replaceFile(k.path, k.text())
	}
	if err != nil {
		k.stored = before
	}
	return err
}

// replaceFile atomically and durably writes a file that only its owner can read.
func replaceFile(path, text string) error {
	file, err := os.CreateTemp(filepath.Dir(path), ".keys-*") // 0600
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	_, err = file.WriteString(text)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	if err := os.Rename(file.Name(), path); err != nil {
		return err
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// Seal encrypts a value so that it can be decrypted only for the same purpose. Encryption is
// deterministic, so a retried proposal is identical: the nonce is a keyed hash of the value, as in
// RFC 5297.
func (k *Keys) Seal(purpose string, value []byte) ([]byte, error) {
	k.mu.Lock()
	key := k.own
	for _, id := range slices.SortedFunc(maps.Keys(k.stored), func(a, b KeyID) int { return bytes.Compare(a[:], b[:]) }) {
		if key == nil {
			key = k.stored[id]
		}
	}
	k.mu.Unlock()
	if key == nil {
		return nil, errors.New("cannot encrypt the secret: this node has no encryption key")
	}
	mac := hmac.New(sha256.New, key)
	fmt.Fprintf(mac, "nonce %d %s", len(purpose), purpose)
	mac.Write(value)
	id, nonce := idOf(key), mac.Sum(nil)[:nonceBytes]
	return sealer(key).Seal(append(id[:], nonce...), nonce, value, []byte(purpose)), nil
}

// ErrNoKey means that this node lacks the key that a value was encrypted with.
var ErrNoKey = errors.New("cannot decrypt the value: its encryption key is missing")

// Open decrypts a value that was encrypted for the given purpose.
func (k *Keys) Open(purpose string, sealed []byte) ([]byte, error) {
	if len(sealed) < keyIDBytes+nonceBytes {
		return nil, errors.New("corrupt data: the encrypted value has an invalid format")
	}
	id := KeyID(sealed)
	k.mu.Lock()
	key := k.stored[id]
	if k.own != nil && idOf(k.own) == id {
		key = k.own
	}
	k.mu.Unlock()
	if key == nil {
		return nil, fmt.Errorf("%w (%s)", ErrNoKey, id)
	}
	sealed = sealed[keyIDBytes:]
	value, err := sealer(key).Open(nil, sealed[:nonceBytes], sealed[nonceBytes:], []byte(purpose))
	if err != nil {
		return nil, errors.New("corrupt data: cannot decrypt the value")
	}
	return value, nil
}

func sealer(key []byte) cipher.AEAD {
	block, err := aes.NewCipher(key)
	if err != nil {
		panic(fmt.Sprintf("trust: %v", err)) // happens only for a wrong key length
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		panic(fmt.Sprintf("trust: %v", err))
	}
	return aead
}

// KeepKeys adds keys to a data directory on which no node is running.
func KeepKeys(dir, text string) error {
	if text == "" {
		return nil
	}
	k, err := OpenKeys(filepath.Join(dir, KeysFile), nil)
	if err != nil {
		return err
	}
	return k.Take(text)
}
