package partition

import (
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/dedup"
)

// IDIndexes returns the key prefixes under which calls are found by ID. A new call is looked up in
// each of them, so most lookups find nothing.
func IDIndexes() []string { return []string{call.IDIndex, dedup.IDIndex} }
