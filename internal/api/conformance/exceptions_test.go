package conformance

import (
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/internal/testsupport/conditions"
)

// wholeValues lists the messages and fields that count as one field, with the reason.
var wholeValues = map[protoreflect.FullName]string{
	"flow.v1.Object":             "The API passes objects to the model whole. Their settings act in the partitions and agents.",
	"flow.v1.Processor":          "A processor is the content of an object.",
	"flow.v1.Sight":              "Only nodes set it.",
	"flow.v1.OutboxRow.call":     "It only carries the arguments to compare.",
	"flow.v1.StreamRequest.more": "The field is recursive.",
}

// fieldsWithoutCases lists the fields whose effect no script shows.
var fieldsWithoutCases = []struct{ method, paths, reason string }{
	// These have no effect in their method.
	{"Tasks/Send", "items.run.timeout items.run.wait_full items.batch.timeout items.batch.wait_full", "SendItem documents that they are ignored."},
	{"Tasks/ListCalls", "sight", "A client's value is ignored, which a case checks."},
	{"Actors/Read", policyFields, "Any policy is refused, which a case checks."},
	{"Workflows/Check", policyFields, "Any policy is refused, which a case checks."},
	{"Workflows/Check", "order priority protected_tags timeout traceparent wait_full", "They affect only a call that is submitted."},
	{"Workflows/Ask", "reason", "It belongs to a refusal, and an ask cannot refuse."},
	{"Workflows/Ask", "match", "Any match is refused, which a case checks."},
	{"Operations/Export", "where.by_value", "Declared types compare by value without it."},
	{"Tasks/Erase", "where.by_value", "Declared types compare by value without it."},
	{"Workflows/Ask", "open_only since", "They act as in Workflows/Answer, which has the cases."},
	{"Journals/Repair", "ask_again", "Every repair asks a changed question again."},
	{"Journals/Rewind", "ask_again", "Every rewind asks a changed question again."},
	{"Workflows/Rerun", "ask_again", "Every rerun asks a changed question again."},
	{"Objects/Watch", "code_changes pins", "Only Get returns these details."},
	{"Compose/Plan", "owner", "A plan does not show owners."},
	{"Compose/Plan", "accept_changes", "A plan starts no code, so it reviews no stored values."},
	{"Compose/Apply", "quick read", "They apply only to Plan."},
	{"Operations/Import", "actors.reminders.call actors.reminders.stalled", "They describe a stored reminder in responses."},

	// These need more than a script can set up. The named tests set them through the API.
	{"Tasks/Send", "by_shard parked_shards", "They need a lost shard. See TestALostShardDelaysOnlyItsOwnItemsOfALane."},
	{"Tasks/ExpectSocket", "edition", "It applies to a processor without code, which only a token can select."},
	{"Access/CreateScopedToken", "actor_id call class history lifetime methods subject watch", "They need authentication. See scoped_test.go in package api."},
	{"Access/CreateScopedToken", "visit presence metrics.sockets metrics.since metrics.until metrics.step metrics.busiest metrics.steps", "They need authentication. See live_test.go in package api."},
	{"Access/LoginOIDC", "code verifier", "They need a provider. See TestOIDCLoginRejectsInvalidTokensAndCodes."},
	{"Objects/Update", "old_password", "It needs authentication. See TestChangingOwnPasswordNeedsTheOldOne."},
	{"Objects/PrepareUpload", "bases branch commit gitrepo gittag pinned processor", "They need repositories. See uploads_test.go in sim/features."},
	{"Compose/Plan", "uploads", "It needs an uploaded commit. See uploads_test.go in sim/features."},
	{"Compose/Apply", "uploads", "It needs an uploaded commit. See uploads_test.go in sim/features."},
	{"Operations/GetBlobUsage", "check", "It needs a lost blob. See TestBlobsInAStoreThatRefusesReadsAreUnavailable."},
	{"Operations/Import", "uploads", "It needs an uploaded blob. See TestExportAndImportGiveEqualActors."},
}

const policyFields = "policy.after_retries policy.cost policy.deadline policy.no_retry policy.retries policy.retrydelay policy.timelimit"

// casesWithoutShards lists the cases that are exempt from the condition Sharded, by the start of their names.
var casesWithoutShards = map[string]conditions.ShardReason{
	"A read waits for an earlier write":                           conditions.CannotHaveShards,
	"A repair needs the code of the children in other partitions": conditions.CannotHaveShards,
	"Code with declarations is deployed":                          conditions.CannotHaveShards,
	"Pruning keeps the sockets of stalled calls":                  conditions.CannotHaveShards,
	"Durable code has warnings about patches":                     conditions.CannotHaveShards,
	"A document changes processors":                               conditions.CountsPerShard,
	"An explanation names the limit of a queued call":             conditions.CountsPerShard,
	"A document warns of an expiry":                               conditions.CountsPerShard,
	"Items that are stored together keep their own options":       conditions.NeedsOrder,

	// These choose their own shards in given partitions.
	"A processor without shards has one":       conditions.CannotHaveShards,
	"A dry run changes nothing":                conditions.CannotHaveShards,
	"A dry run has the refusals of the update": conditions.CannotHaveShards,
	"Open calls outside home are counted":      conditions.CannotHaveShards,
	"A shard without a quorum is named":        conditions.CannotHaveShards,
	"Shards are not added without a quorum":    conditions.CannotHaveShards,
}

// listsWithoutPages lists the methods that can truncate a list, but cannot return the rest.
var listsWithoutPages = map[string]string{
	"Actors/Live":           "Its cursor identifies a result, and not a page.",
	"Journals/Upgrade":      "Its response has no turns.",
	"Workflows/ListAnswers": "It returns the newest answers. The caller narrows it to a match.",
	"Metrics/GetHealth":     "It returns the least healthy sockets, and counts the others.",
	"Objects/Topology":      "It selects the sockets for one graph, and counts the others.",
	"Tables/Select":         "A statement selects its own page with LIMIT and OFFSET.",
	"Tasks/Resolve":         "If too many calls match, the caller sends a longer ID.",
	"Tasks/SummarizeDead":   "It only reports that it has stopped counting.",
	"Limits/Update":         "Its field next_start_in is a time, and not a page.",
}
