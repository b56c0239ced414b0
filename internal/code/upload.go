package code

import (
	"context"
	"io"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/gitrepo"
	"github.com/elasticcode/flow/messages"
)

// AdmitUpload returns an error unless the rules allow a commit of a repository to be uploaded.
func (s *Source) AdmitUpload(ctx context.Context, repository, commit string) error {
	if commit == "" {
		return messages.Errorf(messages.Invalid, "upload commit", "", "no commit was given")
	}
	_, err := s.mirrors.ForUpload(commit).Admit(ctx, repository)
	return err
}

// LoadUpload puts an uploaded commit into the cache, where Inspect, Project and Commits read it. If store
// is nil, the caller may not use the commit, and LoadUpload returns the error for a missing one.
func (s *Source) LoadUpload(ctx context.Context, repository, commit string, store func(context.Context, *messages.CodeRequest) (*messages.StoredCode, error)) error {
	if store == nil {
		return gitrepo.NotUploaded(repository, commit)
	}
	mirrors := s.mirrors.ForUpload(commit).ForDeployment(&build.Deployment{Store: store, Commit: commit})
	return mirrors.WithMirror(ctx, repository, func(*gitrepo.Mirror) error { return nil })
}

// ReceiveUpload verifies and stores an upload, as described at [gitrepo.Mirrors.Receive].
func (s *Source) ReceiveUpload(ctx context.Context, repository, commit, base string, from io.Reader, store func(pack io.Reader) error) error {
	return s.mirrors.Receive(ctx, repository, commit, base, from, store)
}
