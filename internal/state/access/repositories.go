package access

import "github.com/elasticcode/flow/messages"

// onRepository requires a permission on a stored repository, unless the caller owns it.
func onRepository(name string, right Right) []Need {
	need := on(messages.Kind_KIND_PROCESSOR, name, right)
	need.Repository = true
	return []Need{need}
}

// commitFiles returns the needs of a commit. A commit without a parent can only create a repository.
func commitFiles(m *messages.CommitFilesRequest) []Need {
	if m.Parent == "" {
		return []Need{{Any: []Right{"ADD_PROCESSOR"}, Kind: messages.Kind_KIND_PROCESSOR, Name: m.Repository}}
	}
	return onRepository(m.Repository, EditProcessorCode)
}
