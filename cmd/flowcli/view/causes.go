package view

import (
	"strings"

	"github.com/elasticcode/flow/messages"
)

// CauseSummary returns an explanation without the details that apply to only one call. Nodes of earlier
// releases send no summary, and put those details after a semicolon.
func CauseSummary(why *messages.Explanation) string {
	if why.GetSummary() != "" {
		return why.Summary
	}
	summary, _, _ := strings.Cut(why.GetText(), ";")
	return summary
}
