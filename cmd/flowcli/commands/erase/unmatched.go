package erase

import (
	"fmt"
	"slices"

	"github.com/elasticcode/flow/messages"
)

// unmatched returns warnings about selectors that match nothing although others do. A typing mistake
// would otherwise leave a customer's data behind. plan sends a dry run.
func unmatched(request *messages.EraseRequest, plan func(*messages.EraseRequest) (*messages.Erasure, error)) (warnings []string) {
	actors := slices.Compact(slices.Sorted(slices.Values(request.Actors)))
	// Errors are ignored, because the whole request is sent next and reports them.
	if request.Tag != "" && (len(actors)+len(request.Ids) > 0 || request.Class != "") {
		if found, err := plan(&messages.EraseRequest{Reason: request.Reason, DryRun: true, Tag: request.Tag}); err == nil && found.Calls == 0 {
			warnings = append(warnings, fmt.Sprintf("no stored call has the tag %q", request.Tag))
		}
	}
	if len(actors) > 1 || len(actors) == 1 && (request.Tag != "" || len(request.Ids) > 0 || request.Class != "") {
		if found, err := plan(&messages.EraseRequest{Reason: request.Reason, DryRun: true, Actors: actors}); err == nil && int(found.Actors) < len(actors) {
			warnings = append(warnings, fmt.Sprintf("nothing is stored for %d of the named actors; check the IDs", len(actors)-int(found.Actors)))
		}
	}
	return warnings
}
