package endpoints

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"unicode/utf8"
)

const runTagHeader = "Flow-Run-Tag"

// runTags returns the run tags in a request's headers, which the API then validates. A proxy can join
// repeated headers with commas, so a comma always separates tags, and tags are percent-encoded.
func runTags(header http.Header) (tags []string, err error) {
	for _, line := range header.Values(runTagHeader) {
		for field := range strings.SplitSeq(line, ",") {
			tag, err := url.PathUnescape(strings.Trim(field, " \t"))
			if err != nil || !utf8.ValidString(tag) {
				return nil, fmt.Errorf("invalid header %s: %.40q is not percent-encoded UTF-8", runTagHeader, field)
			}
			if tag != "" {
				tags = append(tags, tag)
			}
		}
	}
	return tags, nil
}
