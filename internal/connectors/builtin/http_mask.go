package builtin

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// shortestMasked is the minimum length of a masked value. Shorter values occur in too many words.
const shortestMasked = 8

// maskOf returns a replacer that hides the parts of an HTTP connection's settings. The node masks only
// whole secrets, but an error page often repeats a single part, such as the path of a webhook.
func maskOf(base baseURL, header http.Header, passwords ...string) *strings.Replacer {
	parts := append([]string{strings.Trim(base.Path, "/"), strings.Trim(base.EscapedPath(), "/")}, passwords...)
	query, _ := parseQuery(base.RawQuery) // only the valid parameters are sent
	for _, values := range query {
		for _, value := range values {
			parts = append(parts, value, url.QueryEscape(value))
		}
	}
	for name := range header {
		_, credentials, _ := strings.Cut(header.Get(name), " ") // after a scheme such as Bearer
		parts = append(parts, header.Get(name), credentials)
	}
	slices.SortFunc(parts, func(a, b string) int { return cmp.Compare(len(b), len(a)) }) // longest first, since one may contain another
	var pairs []string
	for _, part := range parts {
		if len(part) >= shortestMasked {
			pairs = append(pairs, part, "***", strings.ReplaceAll(part, "/", `\/`), "***") // some JSON encoders escape slashes
		}
	}
	return strings.NewReplacer(pairs...)
}
