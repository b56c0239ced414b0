package repair

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

var (
	// ownFiles belong to one node ID. A repair moves only listed files, because an operator may keep others
	// in the data directory. Blobs stay: they have their own checksums, and one may be the only copy.
	ownFiles = []string{"groups", "state", "met", damageFile, parkedFile, scrubFile}
	// networkFiles belong to one network. The secret is replaced separately.
	networkFiles = []string{blob.Dir, "source", trust.KeysFile, trust.HeardSecretFile, trust.NextSecretFile, trust.FormerSecretFile}
)

// Plan is a repair that has been decided. It is stored until the repair ends.
type Plan struct {
	Old       messages.NodeID // the ID under which the network knows this server, or ""
	Successor messages.NodeID
	Name      string
	Network   string   // the network to join
	Peers     []string // its servers' gossip addresses
	Secret    []byte   // its secret, until Apply has stored it; nil if it has none

	Foreign bool // the old files are not known to be that network's
	Discard bool // delete the old files immediately, to make space
	Applied bool
}

// ReadPlan returns the unfinished repair of a data directory, or nil.
func ReadPlan(dir string) (*Plan, error) {
	p := new(Plan)
	if found, err := readRecord(dir, planFile, p); !found || err != nil {
		return nil, err
	}
	return p, nil
}

// HoldsOldFiles reports whether a data directory still has files from before a repair. They may
// contain erased data.
func HoldsOldFiles(dir string) bool { return exists(dir, damagedDir) }

// OldFiles returns the folder to which Apply moves the old files.
func (p *Plan) OldFiles(dir string) string {
	if p.Foreign {
		return filepath.Join(dir, foreignDir, string(p.Successor))
	}
	return filepath.Join(dir, damagedDir, string(p.Successor))
}

// Apply turns a data directory into that of a new server. The stores must be closed. After an error or a
// crash, it must be repeated before they are opened.
func (p *Plan) Apply(dir string, d *identity.Directory, secret trust.SecretFiles) error {
	aside, names := p.OldFiles(dir), ownFiles
	if p.Foreign {
		names = append(names[:len(names):len(names)], networkFiles...)
	}
	if err := errors.Join(os.MkdirAll(aside, 0o700), syncDir(filepath.Dir(aside)), syncDir(dir)); err != nil {
		return err
	}
	if old, err := os.ReadFile(filepath.Join(dir, "identity")); err == nil && d.Identity().Node != p.Successor {
		_ = os.WriteFile(filepath.Join(aside, "identity"), old, 0o600) // only `flow-node recover` would need it
	}
	// The ID changes first, so that not even an earlier release can start the old ID without its logs.
	if err := d.Renew(p.Successor, p.Name, p.Network); err != nil {
		return err
	}
	for _, name := range names {
		if err := os.Rename(filepath.Join(dir, name), filepath.Join(aside, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := p.storeSecret(secret, aside); err != nil {
		return err
	}
	if err := errors.Join(syncDir(aside), syncDir(filepath.Dir(cmp.Or(secret.Shared, secret.Own))), syncDir(dir)); err != nil {
		return err
	}
	if p.Discard {
		if err := remove(dir, damagedDir); err != nil {
			return err
		}
	}
	if err := errors.Join(d.SetPeers(p.Peers), remove(dir, requestFile)); err != nil {
		return err
	}
	p.Applied, p.Secret = true, nil
	return writeRecord(dir, planFile, p)
}

// storeSecret replaces the secret if it differs. The former one is kept with the old files.
func (p *Plan) storeSecret(files trust.SecretFiles, aside string) error {
	former, err := trust.ReadFile(files.Own)
	if err == nil && string(former.Bytes()) == string(p.Secret) {
		return nil
	}
	if err == nil {
		if err := former.Replace(filepath.Join(aside, trust.SecretFile)); err != nil {
			return err
		}
	}
	if p.Secret == nil {
		return files.Replace(nil)
	}
	secret, err := trust.FromBytes(p.Secret)
	if err != nil {
		return err
	}
	return files.Replace(secret)
}

// dataSize returns the bytes that a repair must copy again.
func dataSize(dir string) (size uint64) {
	for _, name := range ownFiles {
		_ = filepath.WalkDir(filepath.Join(dir, name), func(_ string, e fs.DirEntry, err error) error {
			if err == nil && !e.IsDir() { // files come and go while the server runs
				if info, err := e.Info(); err == nil {
					size += uint64(info.Size())
				}
			}
			return nil
		})
	}
	return size
}
