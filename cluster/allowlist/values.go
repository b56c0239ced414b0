package allowlist

import (
	"slices"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/messages"
)

// A partition relies on the proposing node to check that values are JSON. Other bytes could later
// be read as a reference to a missing value, which stops every replica.

// maxFailureDepth limits the nesting of a failure's causes and members.
const maxFailureDepth = 64

// isValue reports whether text is JSON or a well-formed reference. The partition checks that it has
// the referenced value.
func isValue(text []byte) bool {
	if r, ok := messages.ReadReference(text); ok {
		return r.Size > 0 && r.Size <= messages.MaxValue
	}
	return isInline(text)
}

// isInline reports whether text is JSON, which may contain stored handles.
func isInline(text []byte) bool { return messages.IsJSON(text) && cluster.HasValidHandles(text) }

// isPlainJSON reports whether text is JSON without stored handles.
func isPlainJSON(text []byte) bool { return messages.IsJSON(text) && !messages.HasBlobs(text) }

func isOptionalJSON(text string) bool { return text == "" || isPlainJSON([]byte(text)) }

// valuesOf returns all values in an outcome, except optional ones that are absent.
func valuesOf(c *messages.Complete) [][]byte {
	optional := [][]byte{c.Result, c.Output, c.Workflow, c.Changes.GetState()}
	required := append(c.Changes.GetContinueAsNew().Values(), c.Changes.GetItems()...)
	for _, r := range c.Routed {
		required = append(required, r.Value)
	}
	for _, r := range c.Changes.GetRequests() {
		optional, required = append(optional, r.Workflow), append(required, r.Arguments.Values()...)
	}
	for _, r := range c.Changes.GetReplies() {
		optional = append(optional, r.Value)
	}
	for _, m := range c.Members {
		optional = append(optional, m.Result)
	}
	for _, w := range c.Changes.GetAwaits() {
		optional = append(optional, w.Question)
	}
	return append(required, slices.DeleteFunc(optional, func(text []byte) bool { return len(text) == 0 })...)
}

// sanitizeOutcome turns an outcome with an invalid value into a bad result, and removes details
// and artifacts that are invalid.
func sanitizeOutcome(c *messages.Complete) {
	if !isArtifacts(c.Artifacts) {
		c.Artifacts = nil
	}
	if slices.ContainsFunc(valuesOf(c), func(text []byte) bool { return !isValue(text) }) {
		c.Outcome, c.Failure = messages.Outcome_BAD_RESULT, &messages.Failure{Type: messages.FailureBadResult, Message: "the worker node sent a value that is not JSON"}
		c.Result, c.Output, c.Routed, c.Members, c.Workflow, c.Changes = nil, nil, nil, nil, nil, nil
	}
	if !isOptionalJSON(c.Progress.GetData()) {
		c.Progress.Data = ""
	}
	sanitizeFailure(c.Failure, maxFailureDepth)
	for _, m := range c.Members {
		sanitizeFailure(m.Failure, maxFailureDepth)
	}
	for _, r := range c.Changes.GetReplies() {
		sanitizeFailure(r.Error, maxFailureDepth)
	}
}

func sanitizeFailure(f *messages.Failure, depth int) {
	if f == nil {
		return
	}
	if !isOptionalJSON(f.Args) {
		f.Args = ""
	}
	if !isOptionalJSON(f.Attributes) {
		f.Attributes = ""
	}
	if depth == 0 {
		f.Cause, f.Members = nil, nil
	}
	sanitizeFailure(f.Cause, depth-1)
	for _, member := range f.Members {
		sanitizeFailure(member, depth-1)
	}
}

// checkItems returns an error unless the items and the checkpoint are JSON.
func checkItems(m *messages.AppendItems) error {
	notJSON := func(text []byte) bool { return !isInline(text) }
	if slices.ContainsFunc(m.Items, notJSON) || len(m.Checkpoint) > 0 && notJSON(m.Checkpoint) {
		return deny("append items", "an item or the checkpoint is not JSON")
	}
	return nil
}
