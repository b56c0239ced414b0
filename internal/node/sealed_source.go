package node

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// sealedSource reads the code of processors as the model stores them: credentials in URLs are
// encrypted, and secrets are given by name.
type sealedSource struct {
	codeSource
	unseal func(ctx context.Context, purpose string, sealed []byte) ([]byte, error)
	toRead func(address string) (string, error) // restores the credentials of a URL that a partition stores without them
}

func (s sealedSource) Inspect(ctx context.Context, p *messages.Processor) (string, []*messages.Function, error) {
	opened, err := s.open(ctx, p)
	if err != nil {
		return "", nil, err
	}
	return s.codeSource.Inspect(ctx, opened)
}

// Project reads a repository's table with the processor's credentials.
func (s sealedSource) Project(ctx context.Context, p *messages.Processor) (*messages.Project, error) {
	projects, ok := s.codeSource.(backend.Projects)
	if !ok {
		return nil, nil
	}
	opened, err := s.open(ctx, p)
	if err != nil {
		return nil, err
	}
	return projects.Project(ctx, opened)
}

func (s sealedSource) Prepare(ctx context.Context, p *messages.Processor, progress func(string)) (messages.Environment, error) {
	if model.NamesProcessor(p.GetGitrepo()) {
		address, err := s.toRead(p.Gitrepo)
		if err != nil {
			return messages.Environment{}, err
		}
		p = proto.CloneOf(p)
		p.Gitrepo = address
	}
	opened, err := s.open(ctx, p)
	if err != nil {
		return messages.Environment{}, err
	}
	e, err := s.codeSource.Prepare(ctx, opened, progress)
	e.Secrets, e.SecretFiles, e.Env = p.Secrets, p.SecretFiles, append(e.Env, p.Env...)
	return e, err
}

// open returns the processor with the credentials in its URL decrypted.
func (s sealedSource) open(ctx context.Context, p *messages.Processor) (*messages.Processor, error) {
	rest, sealed, ok := model.SealedCredentials(p.GetGitrepo())
	if !ok {
		return p, nil
	}
	credentials, err := s.unseal(ctx, model.AddressPurpose(rest), sealed)
	if err != nil {
		return nil, err
	}
	p = proto.CloneOf(p)
	p.Gitrepo = model.WithCredentials(rest, string(credentials))
	return p, nil
}

func (n *Node) addressToRead(address string) (string, error) {
	return see(n, func(view kv.View) string { return model.AddressToRead(view, address) })
}

// Repositories returns the repository rules from this node's replica of the model.
func (n *Node) Repositories(context.Context) ([]*messages.Repository, error) {
	return see(n, model.Repositories)
}
