package access

import "github.com/elasticcode/flow/messages"

// can requires the permission to inspect other users.
func can(m *messages.CanRequest) []Need {
	if m.User == "" {
		return nil
	}
	return []Need{{Any: []Right{"READ_PRIVILEGE"}, Kind: messages.Kind_KIND_USER, Name: m.User, Own: true, Self: true}}
}

func revokeTokens(m *messages.RevokeTokensRequest) (needs []Need) {
	if m.User != "" {
		needs = append(needs, on(messages.Kind_KIND_USER, m.User, updateUser))
	}
	for _, id := range m.Ids {
		needs = append(needs, on(messages.Kind_KIND_TOKEN, id, updateUser))
	}
	return needs
}
