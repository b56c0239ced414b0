package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/raftstore"
)

// scrubbedFiles returns the files that the scrub reads, ordered by path.
func (n *Node) scrubbedFiles() ([]raftstore.File, error) {
	files, err := n.store.Files()
	if err != nil {
		return nil, err
	}
	for _, rep := range n.replicas.All() {
		if i := slices.IndexFunc(files, func(f raftstore.File) bool { return f.Path == rep.Dir() }); i >= 0 {
			files[i].Heal = func(ctx context.Context) error { return n.newPurger().DropDamage(ctx, rep) }
		}
	}
	files = append(files, recordFile(n.dataFile("identity"), n.place.Directory), recordFile(n.dataFile("met"), n.rollback.Met()))
	files = append(files, recordFile(n.dataFile(trust.KeysFile), n.keys))
	if path := n.config.SecretPath(n.place.Path); n.identity != nil {
		files = append(files, recordFile(path, trust.StoredSecret{Path: path, Identity: n.identity}))
	}
	slices.SortFunc(files, func(a, b raftstore.File) int { return cmp.Compare(a.Path, b.Path) })
	return files, nil
}

// cachedRecord is a small file whose whole content is also in memory.
type cachedRecord interface {
	Verify() error
	Rewrite() error
}

func recordFile(path string, r cachedRecord) raftstore.File {
	read := func(raftstore.Pace) error {
		err := r.Verify()
		if errors.Is(err, identity.ErrDamaged) || errors.Is(err, trust.ErrDamaged) {
			return raftstore.Healable(fmt.Errorf("%w: %w", err, raftstore.ErrCorrupt))
		}
		return err
	}
	return raftstore.File{Path: path, Read: read, Heal: func(context.Context) error { return r.Rewrite() }}
}
