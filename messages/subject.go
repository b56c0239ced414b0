package messages

import (
	"slices"
	"strings"
)

// A call's subject is the end user whose scoped token sent it. It is stored as two tags, so reruns and
// dead letters keep it. The second tag distinguishes it from an application's own tag named subject.
const (
	subjectTag = "subject="
	scopedTag  = "flow.scoped=true"
)

// MaxSubject is the limit of a subject in bytes.
const MaxSubject = MaxTag - len(subjectTag)

// SubjectTags returns the sorted tags that give a call a subject.
func SubjectTags(subject string) []string { return []string{scopedTag, subjectTag + subject} }

// SubjectOf returns the subject of a call with the given tags, or "" if it has none.
func SubjectOf(tags []string) string {
	if !slices.Contains(tags, scopedTag) {
		return ""
	}
	for _, tag := range tags {
		if subject, ok := strings.CutPrefix(tag, subjectTag); ok {
			return subject
		}
	}
	return ""
}
