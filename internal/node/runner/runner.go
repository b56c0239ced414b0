// Package runner connects a node's agent to builds and worker processes. It applies isolation,
// provides and masks secrets, and checks manifests. Servers and worker nodes both use it.
package runner

import (
	"context"
	"io"
	"strings"

	"github.com/elasticcode/flow/actors/agent/environments"
	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/node/codestore"
	"github.com/elasticcode/flow/internal/state/model/secrets"
	"github.com/elasticcode/flow/messages"
)

// Runtime is where functions come from, and what runs them.
type Runtime struct {
	Source  Source
	Workers Workers
	Close   func() error
	// SecretFor returns the name of the secret with which a list reads a repository, or "".
	SecretFor func(list []*messages.Repository, repository string) string
	// Pack is code.Source.Pack, or nil if the node reads no repositories.
	Pack func(ctx context.Context, repository, commit string, fetch bool, to io.Writer) error
	// Cache is nil if the node reads no repositories.
	Cache codestore.Cache
}

// Source reads repositories, for the API and for the workers.
type Source interface {
	backend.Source
	environments.Source
}

// VariablesOf resolves secrets that are given as VARIABLE=NAME, and returns them by variable.
func VariablesOf(ctx context.Context, texts []string, secret func(context.Context, string) (string, error)) (map[string]string, error) {
	all := map[string]string{}
	for _, text := range texts {
		variable, _, _ := strings.Cut(text, "=")
		value, err := secret(ctx, secrets.SecretIn(text))
		if err != nil {
			return nil, err
		}
		all[variable] = value
	}
	return all, nil
}
