//go:build !wasip1

package node

import (
	"cmp"
	"context"
	"net/url"
	"strings"

	"github.com/elasticcode/flow/internal/code"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// buildInputs provides what builds read from the model. A worker node gets it from a server.
type buildInputs interface {
	code.Listed
	secretID(ctx context.Context, name string) (string, error)
	readRepository(context.Context, *messages.ReadRepositoryRequest) (*messages.ReadRepositoryResponse, error)
	storesCode() bool
	StoredCode(context.Context, *messages.CodeRequest) (*messages.StoredCode, error)
}

func (n *Node) secretID(_ context.Context, name string) (string, error) {
	return see(n, func(view kv.View) string {
		o, _ := model.Get(view, messages.Kind_KIND_SECRET, name)
		return o.GetId()
	})
}

// buildSecrets returns a function that decrypts a processor's build secrets, which are given as VARIABLE=NAME.
func buildSecrets(from buildInputs) func(context.Context, []string) (code.Secrets, error) {
	return func(ctx context.Context, secrets []string) (code.Secrets, error) {
		values, err := variablesOf(ctx, secrets, from.Secret)
		if err != nil {
			return code.Secrets{}, err
		}
		ids, err := variablesOf(ctx, secrets, from.secretID)
		found := code.Secrets{Values: values, IDs: ids}
		if m := maskOf(values, urlCredentials(values)); m != nil {
			found.Mask = m.replace.Replace
		}
		return found, err
	}
}

// urlCredentials returns the passwords of the URLs in values, or the user name of a URL that has no
// password. An installer prints them as part of other URLs.
func urlCredentials(values map[string]string) map[string]string {
	found := map[string]string{}
	for _, value := range values {
		for field := range strings.FieldsSeq(value) {
			if u, err := url.Parse(field); err == nil && u.User != nil {
				password, _ := u.User.Password()
				found[field] = cmp.Or(password, u.User.Username())
			}
		}
	}
	return found
}
