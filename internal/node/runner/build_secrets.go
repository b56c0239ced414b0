//go:build !wasip1

package runner

import (
	"cmp"
	"context"
	"net/url"
	"strings"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/gitrepo"
	"github.com/elasticcode/flow/messages"
)

// BuildInputs provides what builds read from the model. A worker node gets it from a server.
type BuildInputs interface {
	gitrepo.Listed
	SecretID(ctx context.Context, name string) (string, error)
	ReadRepository(context.Context, *messages.ReadRepositoryRequest) (*messages.ReadRepositoryResponse, error)
	StoresCode() bool
	StoredCode(context.Context, *messages.CodeRequest) (*messages.StoredCode, error)
}

// buildSecrets returns a function that decrypts a processor's build secrets, which are given as VARIABLE=NAME.
func buildSecrets(from BuildInputs) func(context.Context, []string) (build.Secrets, error) {
	return func(ctx context.Context, secrets []string) (build.Secrets, error) {
		values, err := VariablesOf(ctx, secrets, from.Secret)
		if err != nil {
			return build.Secrets{}, err
		}
		ids, err := VariablesOf(ctx, secrets, from.SecretID)
		found := build.Secrets{Values: values, IDs: ids}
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
