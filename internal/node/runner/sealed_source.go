package runner

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/state/model/repos"
	"github.com/elasticcode/flow/internal/state/model/secrets"
	"github.com/elasticcode/flow/messages"
)

// SealedSource reads the code of processors as the model stores them: credentials in URLs are
// encrypted, and secrets are given by name.
type SealedSource struct {
	Source
	Unseal        func(ctx context.Context, purpose string, sealed []byte) ([]byte, error)
	AddressToRead func(address string) (string, error) // restores the credentials of a URL that a partition stores without them
}

func (s SealedSource) Inspect(ctx context.Context, p *messages.Processor) (string, []*messages.Function, error) {
	opened, err := s.Open(ctx, p)
	if err != nil {
		return "", nil, err
	}
	return s.Source.Inspect(ctx, opened)
}

// Project reads a repository's table with the processor's credentials.
func (s SealedSource) Project(ctx context.Context, p *messages.Processor) (*messages.Project, error) {
	projects, ok := s.Source.(backend.Projects)
	if !ok {
		return nil, nil
	}
	opened, err := s.Open(ctx, p)
	if err != nil {
		return nil, err
	}
	return projects.Project(ctx, opened)
}

// HiddenChange compares two commits, each with its processor's credentials.
func (s SealedSource) HiddenChange(ctx context.Context, old, fresh *messages.Processor) (_ string, err error) {
	overrides, ok := s.Source.(backend.Overrides)
	if !ok {
		return "", nil
	}
	if old, err = s.Open(ctx, old); err != nil {
		return "", err
	}
	if fresh, err = s.Open(ctx, fresh); err != nil {
		return "", err
	}
	return overrides.HiddenChange(ctx, old, fresh)
}

func (s SealedSource) Prepare(ctx context.Context, p *messages.Processor, progress func(string)) (messages.Environment, error) {
	if secrets.NamesProcessor(p.GetGitrepo()) {
		address, err := s.AddressToRead(p.Gitrepo)
		if err != nil {
			return messages.Environment{}, err
		}
		p = proto.CloneOf(p)
		p.Gitrepo = address
	}
	opened, err := s.Open(ctx, p)
	if err != nil {
		return messages.Environment{}, err
	}
	e, err := s.Source.Prepare(ctx, opened, progress)
	e.Secrets, e.SecretFiles, e.Env = p.Secrets, p.SecretFiles, append(e.Env, p.Env...)
	return e, err
}

// Open returns the processor with the credentials in its URL decrypted.
func (s SealedSource) Open(ctx context.Context, p *messages.Processor) (*messages.Processor, error) {
	rest, sealed, ok := repos.SealedCredentials(p.GetGitrepo())
	if !ok {
		return p, nil
	}
	credentials, err := s.Unseal(ctx, repos.AddressPurpose(rest), sealed)
	if err != nil {
		return nil, err
	}
	p = proto.CloneOf(p)
	p.Gitrepo = repos.WithCredentials(rest, string(credentials))
	return p, nil
}
