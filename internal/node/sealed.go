package node

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/internal/model"
	"github.com/elasticcode/flow/messages"
)

// sealedSource reads code for processors as the model has them: the credentials in their addresses are
// sealed, and secrets go along by their names.
type sealedSource struct {
	codeSource
	unseal func(ctx context.Context, purpose string, sealed []byte) ([]byte, error)
	toRead func(address string) (string, error) // for an address that a partition was told without its credentials
}

func (s sealedSource) Inspect(ctx context.Context, p *messages.Processor) (string, []*messages.Function, error) {
	opened, err := s.open(ctx, p)
	if err != nil {
		return "", nil, err
	}
	return s.codeSource.Inspect(ctx, opened)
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
	e.Secrets, e.SecretFiles = p.Secrets, p.SecretFiles
	return e, err
}

// open gives a processor whose address can be read from.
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

// Repositories gives where code may come from, as this node's model has it.
func (n *Node) Repositories(context.Context) ([]*messages.Repository, error) {
	return see(n, model.Repositories)
}
