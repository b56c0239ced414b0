package compose

import (
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// redacted returns a repository address without credentials.
func redacted(gitrepo string) string {
	return model.Redacted(&messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Gitrepo: gitrepo}}}).GetProcessor().Gitrepo
}

// newSecret reports whether a document changes the credentials. A document without credentials keeps
// the existing ones.
func newSecret(w word, before, after *Object) bool {
	value := after.get(w)
	return w.secret && value != redacted(value) && value != before.stored.GetProcessor().GetGitrepo()
}
