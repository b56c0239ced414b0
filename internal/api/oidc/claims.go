package oidc

import "strings"

// groupsOf returns the groups that a claim of an ID token lists.
func groupsOf(claims map[string]any, name string) (groups []string) {
	value := findClaim(claims, name)
	list, isList := value.([]any)
	if !isList { // some providers send a single group as a string
		list = []any{value}
	}
	for _, item := range list {
		if group, ok := item.(string); ok {
			groups = append(groups, group)
		}
	}
	return groups
}

// findClaim returns the claim with a name, or else the nested claim with that dotted path, such as
// realm_access.roles. The name comes first, because a claim's own name can contain dots.
func findClaim(claims map[string]any, name string) any {
	if value, ok := claims[name]; ok {
		return value
	}
	for end := strings.LastIndexByte(name, '.'); end >= 0; end = strings.LastIndexByte(name[:end], '.') {
		if nested, ok := claims[name[:end]].(map[string]any); ok {
			return findClaim(nested, name[end+1:])
		}
	}
	return nil
}
