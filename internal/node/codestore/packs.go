package codestore

import (
	"bytes"
	"context"
	"io"

	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// PutPack adds a pack to a command, and commits that in a processor's home. It ignores an empty pack.
func (s *Store) PutPack(ctx context.Context, p *messages.Processor, command *messages.StoreCode, pack io.Reader) (size uint64, err error) {
	start, err := io.ReadAll(io.LimitReader(pack, messages.MaxInline+1))
	if err != nil || len(start) == 0 {
		return 0, err
	}
	stored := &messages.StoredCode{Pack: start, PackSize: uint64(len(start))}
	if len(start) > messages.MaxInline {
		ref, release, err := s.Blobs.Put(ctx, shard.Home(p, shard.StoredCode), io.MultiReader(bytes.NewReader(start), pack), 0)
		if err != nil {
			return 0, err
		}
		defer release()
		stored = &messages.StoredCode{Blob: messages.PackBlobs([]messages.Reference{ref}), PackSize: ref.Size}
	}
	return stored.PackSize, s.copyPack(ctx, p, command, stored)
}

// copyPack is like PutPack, for a pack that this node or any partition has.
func (s *Store) copyPack(ctx context.Context, p *messages.Processor, command *messages.StoreCode, from *messages.StoredCode) error {
	group := shard.Home(p, shard.StoredCode)
	if refs := messages.UnpackBlobs(from.Blob); len(refs) > 0 {
		if err := s.Blobs.Bring(ctx, group, refs); err != nil {
			return err
		}
	}
	command.Pack, command.Blob = from.Pack, from.Blob
	return s.Propose(ctx, group, command)
}
