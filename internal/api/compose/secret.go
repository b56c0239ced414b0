package compose

import (
	"github.com/elasticcode/flow/internal/model"
	"github.com/elasticcode/flow/messages"
)

// redacted is the address of a repository without credentials.
func redacted(gitrepo string) string {
	return model.Redacted(&messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Gitrepo: gitrepo}}}).GetProcessor().Gitrepo
}

// newSecret says whether a document brings other credentials than there are. One that has
// none keeps them.
func newSecret(w word, before, after *Object) bool {
	value := after.get(w)
	return w.secret && value != redacted(value) && value != before.stored.GetProcessor().GetGitrepo()
}
