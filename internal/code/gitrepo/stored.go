package gitrepo

import (
	"context"

	"github.com/go-git/go-git/v5/plumbing"

	"github.com/elasticcode/flow/internal/code/storedrepo"
	"github.com/elasticcode/flow/messages"
)

// storedAddress returns the address of a repository that the network stores. Its URL differs from
// that of any SSH host named cluster, so the two never share a mirror.
func storedAddress(name string) Address {
	return Address{url: "cluster://" + name, shown: messages.StoredPrefix + name, stored: name}
}

// fill adds the new commits of a stored repository to its mirror.
func (m *Mirror) fill(ctx context.Context) error {
	if m.read == nil {
		return messages.Errorf(messages.NotFound, "read repository", m.address.shown, "the code is stored in Flow, so it cannot be fetched with git; to get a copy, use `flowcli repository export`")
	}
	known := ""
	if r, err := m.repo.Reference(defaultReference, true); err == nil {
		known = r.Hash().String()
	}
	commits, err := storedrepo.History(ctx, m.read, m.address.stored, known)
	if err != nil {
		return err
	}
	if len(commits) > 0 {
		if err := m.add(commits, known); err != nil {
			return m.failure(err)
		}
	}
	m.fresh = true
	return nil
}

// add writes commits, and then moves the branch from the commit known to the last of them.
func (m *Mirror) add(commits []*messages.StoredCommit, known string) error {
	if commits[0].Parent != known { // the mirror has the code of a deleted repository with the same name
		if err := m.remake(); err != nil {
			return err
		}
	}
	for _, c := range commits {
		for _, o := range storedrepo.Objects(c) {
			if err := m.write(o); err != nil {
				return err
			}
		}
	}
	head := plumbing.NewHash(commits[len(commits)-1].Hash)
	if err := m.store.SetReference(plumbing.NewHashReference(plumbing.NewBranchReferenceName(storedrepo.Branch), head)); err != nil {
		return err
	}
	return m.store.SetReference(plumbing.NewHashReference(defaultReference, head))
}

func (m *Mirror) write(o storedrepo.Object) error {
	kind, err := plumbing.ParseObjectType(o.Type)
	if err != nil {
		return err
	}
	encoded := &plumbing.MemoryObject{}
	encoded.SetType(kind)
	if _, err := encoded.Write(o.Content); err != nil {
		return err
	}
	_, err = m.store.SetEncodedObject(encoded)
	return err
}
