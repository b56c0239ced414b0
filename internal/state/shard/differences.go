package shard

// Difference is a way in which users can tell that a processor has shards. Equality would make the shards wait for
// each other.
type Difference struct {
	Name    string
	Subject string
	Text    string // Markdown for docs/operations/shards.md

	// Test names a test that shows the difference, if the twins of package scenario cannot.
	Test string
}

// Differences lists all that shards change, except capacity. The twins of package scenario allow nothing else, and
// fail if an entry no longer occurs. Their test also writes this list into the manual.
var Differences = []Difference{
	{Name: "order", Subject: "Order and priorities",
		Text: "They hold only within each shard. " +
			"That affects calls that wait for a slot or a shared limit, [fairness between mailbox keys](../guides/tenants.md), and the exports of a [sink](../guides/sinks.md). " +
			"A free slot can take a tenth of a second to reach another shard."},
	{Name: "placeholders", Subject: "Gates",
		Text: "A failed call's [placeholder](../reference/gates.md) can overtake older calls in other shards."},
	{Name: "retention", Subject: "Retention of calls and answers",
		Text: "Each shard applies limits such as `--keep-calls` separately, so three shards keep three times as many calls. " +
			"One shard can drop an [old answer to an event](../reference/events.md#retention) that another shard's calls can still receive."},
	{Name: "keys", Subject: "[Idempotency keys](../guides/idempotency.md#send-a-call-only-once)",
		Text: "If you reuse a key for another actor or mailbox key, it can create a second call instead of failing."},
	{Name: "moving keys", Subject: "Limits of a [moving key](#how-keys-move)", Test: "TestAMovingKeyHasAQueueOnEachSide",
		Text: "The former and the new owner each apply priorities, `max_waiting` and the rate of retries only to their own calls."},
	{Name: "delayed calls", Subject: "Delayed calls of a moving key",
		Text: "They wait at the new owner. Once they are due, later calls at the former owner can still start first."},
	{Name: "batches", Subject: "The API method `Tasks/SubmitBatch`",
		Text: "It fails with `INVALID` for actors or mailbox keys that are spread. The SDKs then send the calls one by one."},
	{Name: "filling", Subject: "The setting [`batch`](../guides/batches.md)",
		Text: "Without `per`, each shard fills its own batches. " +
			"With `per`, a key can move while one of its calls waits for a retry, unless `key_concurrency` is 1. " +
			"That call then runs unbatched at the former owner, and is exempt from the key's limits."},
	{Name: "moving batches", Subject: "Batches of a moving key",
		Text: "A partly filled batch starts without waiting for `max_wait`. The key's new calls form the next batch."},
	{Name: "settings", Subject: "Limits of the processor",
		Text: "Flow [refuses some values](#add-shards)."},
	{Name: "overdrawn", Subject: "Limits just after you add shards",
		Text: "A new shard can start calls immediately. So the total can exceed `-w` or `concurrency` until the earlier calls end."},
	{Name: "escapes", Subject: "Adding a setting such as `ordered`",
		Text: "It [can miss unfinished calls](#add-a-setting-that-needs-one-shard)."},
	{Name: "reminders", Subject: "Reminders of a moving actor",
		Text: "Flow replaces each reminder with a new call, and lists the old call as cancelled."},
	{Name: "reads", Subject: "Read-only methods of a moving actor",
		Text: "If one is running, the actor's other methods wait until it ends."},
	{Name: "clocks", Subject: "[Answers with a match](../reference/events.md#shards)",
		Text: "A shard that is new, or was unreachable, uses the servers' clocks to tell whether an answer " +
			"[precedes a call](../guides/events.md#pitfall-an-answer-that-precedes-the-call). A wrong clock can mislead it."},
	{Name: "sent answers", Subject: "Answers with a match that an actor or a durable function sends", Test: "TestAFunctionsAnswerCanReachALaterCall",
		Text: "A call normally ignores older answers. But it can receive one that was still on its way between shards."},
	{Name: "blocked calls", Subject: "A task that waits for another call", Test: "TestAWaitingCallDoesNotCountTowardTheLimit",
		Text: "It does not count toward `-w` or a quota."},
	{Name: "silent borrower", Subject: "`-w`, while a shard is [lost](#failures)", Test: "TestALenderUsesItsSlotsWhileTheBorrowerIsSilent",
		Text: "Within ten seconds, the other shards take back the slots that they lent it. Its calls may still be running, so the total can exceed `-w`."},
	{Name: "places", Subject: "Calls outside the home shard that have a [shared limit](../guides/limits.md#shared-limits)", Test: "TestOnlyAnExplanationHasTheCauseFromHome",
		Text: "The home shard manages the limit, which has three effects. " +
			"First, lists name the limit, but only `flowcli explain call` shows its state, such as full or paused. " +
			"Second, a call can start a quarter of a second after the limit admits it, even if the limit was paused meanwhile. " +
			"Third, a call [of unknown cost](../reference/shared-limits.md#estimates) delays the next call for at most a minute, instead of until the cost is known."},
	{Name: "lost places", Subject: "Shared limits and lost shards", Test: "TestALostShardKeepsItsPlacesUntilARecovery",
		Text: "A lost shard's calls keep their places in the limit. If the home is lost, no call with a shared limit starts."},
	{Name: "sources", Subject: "[Sources](../guides/sources.md)", Test: "TestAnyShardCanBlockASource",
		Text: "A source pauses when any shard has too many waiting calls, so three shards can hold three times as many."},
	{Name: "deadlocks", Subject: "Deadlocks across shards",
		Text: "Flow takes a second or two to fail one call with `deadlock`. It may choose a different call than without shards."},
}
