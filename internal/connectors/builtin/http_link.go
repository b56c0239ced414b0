package builtin

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
)

// The parts of a Link header (RFC 8288). A target or a quoted value can contain commas and semicolons.
var (
	linkValue     = regexp.MustCompile(`<([^>]*)>((?:"(?:[^"\\]|\\.)*"|[^",<])*)`)
	linkParameter = regexp.MustCompile(`;\s*([^\s;=]+)\s*=\s*("(?:[^"\\]|\\.)*"|[^;]*)`)
)

// nextLink returns the target of the link with the relation type next, or "".
func nextLink(header http.Header) string {
	for _, link := range linkValue.FindAllStringSubmatch(strings.Join(header.Values("Link"), ","), -1) {
		for _, p := range linkParameter.FindAllStringSubmatch(link[2], -1) {
			if strings.EqualFold(p[1], "rel") && slices.Contains(strings.Fields(strings.ToLower(strings.ReplaceAll(p[2], `"`, ""))), "next") {
				return strings.TrimSpace(link[1])
			}
		}
	}
	return ""
}
