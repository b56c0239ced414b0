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
	{Name: "order", Subject: "Order and priorities of calls that wait for a slot or a shared limit",
		Text: "They hold within each shard. So do the turns of mailbox keys, and the order in which a [sink](../guides/sinks.md) exports calls. " +
			"A free slot can take a tenth of a second to reach another shard."},
	{Name: "placeholders", Subject: "Failed calls that feed a [gate](../guides/data-flow.md#join-inputs-with-a-gate)",
		Text: "A failed call's placeholder waits only for the older calls of its own shard."},
	{Name: "retention", Subject: "Retention",
		Text: "Limits such as `--keep-calls` apply to each shard, so three shards keep three times as many calls. " +
			"One shard can keep an answer longer than another."},
	{Name: "keys", Subject: "[Idempotency keys](../guides/idempotency.md#send-a-call-only-once)",
		Text: "If you reuse a key for another actor, mailbox key or socket, it can create a second call instead of failing."},
	{Name: "moving keys", Subject: "A mailbox key that [moves](#how-keys-move)", Test: "TestAMovingKeyHasAQueueOnEachSide",
		Text: "Its former and its new owner each apply priorities, `max_waiting` and the rate of retries to their own calls."},
	{Name: "delayed calls", Subject: "A delayed call whose mailbox key moves",
		Text: "It waits at the new owner. Once it is due, it has priority over later calls there, but not over those at the former owner."},
	{Name: "batches", Subject: "Batches for actors or mailbox keys",
		Text: "The API method `Tasks/SubmitBatch` fails with `INVALID` if they are spread. The SDKs then send the calls one by one."},
	{Name: "filling", Subject: "The setting [`batch`](../guides/batches.md)",
		Text: "Without `per`, each shard fills its own batches. The retries that a moving key leaves behind run alone, and do not count toward its limits."},
	{Name: "moving batches", Subject: "A batch that is filling when its key moves",
		Text: "It gets no further calls, and does not wait for its `max_wait`. The key's new calls form the next batch."},
	{Name: "settings", Subject: "`-w`, `concurrency` and the processor's `--rate-limit`",
		Text: "Flow refuses a limit below the number of shards, and a rate limit for the whole processor."},
	{Name: "overdrawn", Subject: "Calls that are running when you add shards",
		Text: "A new shard can use its part of `-w` or `concurrency` immediately. If it finds idle workers, the total exceeds that limit until those calls end."},
	{Name: "escapes", Subject: "A new [setting that needs one shard](#add-a-setting-that-needs-one-shard)",
		Text: "It does not apply to the unfinished calls in other shards."},
	{Name: "reminders", Subject: "Reminders of an actor that moves",
		Text: "Lists show a cancelled call for each reminder, and the new call that replaces it."},
	{Name: "reads", Subject: "A read-only method that runs when its actor moves",
		Text: "The actor's other methods wait until it has ended."},
	{Name: "clocks", Subject: "[Answers with a match](../reference/events.md#shards)",
		Text: "A shard that is new, or was unreachable, compares clocks to decide whether an answer came before a call."},
	{Name: "sent answers", Subject: "An answer that a durable function or an actor sends", Test: "TestAFunctionsAnswerCanReachALaterCall",
		Text: "It can reach a call that was accepted just after the sender's commit."},
	{Name: "blocked calls", Subject: "A task that waits for another call", Test: "TestAWaitingCallDoesNotCountTowardTheLimit",
		Text: "It does not count toward `-w` or a quota."},
	{Name: "silent borrower", Subject: "A shard without a quorum", Test: "TestALenderUsesItsSlotsWhileTheBorrowerIsSilent",
		Text: "The others take back the slots that it has borrowed within ten seconds. Its calls may still run, and exceed `-w`."},
	{Name: "places", Subject: "Calls that wait for a [shared limit](../guides/limits.md#shared-limits)", Test: "TestOnlyAnExplanationHasTheCauseFromHome",
		Text: "Outside home, lists show only the limit's name, and `flowcli explain call` has the cause. " +
			"A call can start a quarter of a second after it got its place, also if a pause has begun since."},
	{Name: "lost places", Subject: "Shared limits while a shard has no quorum", Test: "TestALostShardKeepsItsPlacesUntilARecovery",
		Text: "The shard keeps the places that it has. If it is home, no call with a shared limit starts. " +
			"Even with a quorum, the first call of a function whose cost is unknown delays the next for at most a minute, unless it runs at home."},
	{Name: "sources", Subject: "[Sources](../guides/sources.md)", Test: "TestAnyShardCanBlockASource",
		Text: "A source pauses when any shard has too many waiting calls, so three shards can hold three times as many."},
	{Name: "deadlocks", Subject: "Calls in different shards that wait for each other",
		Text: "One call fails with `deadlock` after a second or two, and it may be another one than without shards."},
}
