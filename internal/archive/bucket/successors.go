package bucket

import (
	"context"
	"errors"
	"slices"
	"time"
)

// parent returns the folder that contains a network's folder, even if the address ends with the network's
// ID. There is none if the objects were copied to a folder with another name.
func (f Folder) parent(network string) (_ Folder, ok bool) {
	if f.Prefix != "" {
		return Folder{Store: f.Store}, true
	}
	store, name := f.Store.Parent()
	return Folder{Store: store}, name == network
}

func claimKey(network string) string { return "claim-" + network }

// KeepClaim stores a copy of a claim beside the folder, where it outlasts the folder's deletion.
func (f Folder) KeepClaim(ctx context.Context, claim Header) error {
	if parent, ok := f.parent(claim.Network); ok {
		if err := parent.createHeader(ctx, claimKey(claim.Network), claim); !errors.Is(err, ErrTaken) {
			return err
		}
	}
	return nil
}

// KeptClaim returns the claim beside a network's folder. It treats an unreadable claim as absent, because
// credentials can be limited to the folder.
func (f Folder) KeptClaim(ctx context.Context, network string) (_ Header, found bool) {
	parent, ok := f.parent(network)
	if !ok {
		return Header{}, false
	}
	h, err := parent.Header(ctx, claimKey(network))
	return h, err == nil && h.Kind == KindClaim
}

// Descendant returns the ID of the latest network beside the folder that was restored or recovered from
// the given one, or "" if there is none.
func (f Folder) Descendant(ctx context.Context, network string) (string, error) {
	parent, ok := f.parent(network)
	if !ok {
		return "", nil
	}
	names, err := parent.Store.Folders(ctx)
	if err != nil {
		return "", storeError("list", "backups", err)
	}
	var latest Header
	for _, name := range names {
		if name == network {
			continue
		}
		h, failed := FolderOf(parent.Store, name).lineage(ctx)
		if err = errors.Join(err, failed); failed == nil && slices.Contains(h.Former, network) && h.Time >= latest.Time {
			latest = h
		}
	}
	return latest.Network, err
}

// lineage returns a recent header that names the folder's network and its predecessors, if there is one.
func (f Folder) lineage(ctx context.Context) (Header, error) {
	if h, err := f.Heartbeat(ctx); err != nil || h.Kind != "" {
		return h, err
	}
	bases, err := f.Bases(ctx)
	if err != nil || len(bases) == 0 {
		return Header{}, err
	}
	return f.optionalHeader(ctx, f.BaseKey(Latest(bases, time.Time{})))
}
