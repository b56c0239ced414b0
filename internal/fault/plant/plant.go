// Package plant names mistakes that can be planted in the program, to see that
// the simulator and the oracles find them. Without the build tag `plant` there
// are none: On is a constant, and the compiler leaves out what stands behind it.
// With the tag the environment variable PLANT names the one that is there.
//
// sim/mutations says how each is looked for.
package plant

// Bug is a mistake.
type Bug string

// Mistakes in how logs and states are kept.
const (
	AckBeforeFsync   Bug = "ack-before-fsync"   // a log says that it is on disk when it is not
	ForgetVote       Bug = "forget-vote"        // a vote is not kept
	ApplyTwice       Bug = "apply-twice"        // after a restart entries are applied that the state holds
	SnapshotNoDedup  Bug = "snapshot-no-dedup"  // a snapshot that is installed lacks the ids of calls
	SnapshotNoTimers Bug = "snapshot-no-timers" // and one that lacks the timers
	SharedAnswer     Bug = "shared-answer"      // all commands of an entry get the answer of its first
	StaleRead        Bug = "stale-read"         // a read does not ask how far its replica must be
	RepeatedMessage  Bug = "repeated-message"   // a group takes a message of another one each time that it comes
	OutboxLeftBehind Bug = "outbox-left-behind" // a new leader does not carry on with the outbox
	PromotedEarly    Bug = "promoted-early"     // a replica gets a vote before it has caught up
	CommitPastEnd    Bug = "commit-past-end"    // a request names a commit index past its own end
	LogCutTooFar     Bug = "log-cut-too-far"    // the log is cut up to the snapshot, past the entry that the state stands at
	LeapBelieved     Bug = "leap-believed"      // a log takes the time of a clock that is wrong for a moment
	WentBack         Bug = "went-back"          // a node votes whose disk has gone back to an earlier state
	HeardNotKept     Bug = "heard-not-kept"     // what a node has heard of the others' logs is not on its disk
	StandsUnasked    Bug = "stands-unasked"     // a follower that does not reach its leader has itself elected, though others do
	StallIgnored     Bug = "stall-ignored"      // a node keeps leading while its disk hangs
	DoubtIgnored     Bug = "doubt-ignored"      // a replica whose newest write was damaged supports any candidate
	WatchdogOff      Bug = "watchdog-off"       // a leader that cannot commit keeps leading
	StatesAsRead     Bug = "states-as-read"     // a restore stops at the states as a backup has read them
	ShorterCopy      Bug = "shorter-copy"       // what is left of a group goes on from the copy that goes less far
	ChangeSentEarly  Bug = "change-sent-early"  // followers get a change of members before their leader has written it
)

// Mistakes in who runs what.
const (
	StartsNotSent  Bug = "starts-not-sent" // a new leader does not send the leases that are pending
	TimersNotSet   Bug = "timers-not-set"  // a new leader does not look for timers
	OldSession     Bug = "old-session"     // a session that has ended may take calls again
	LateResult     Bug = "late-result"     // the result of an attempt counts that is over
	ReusedAttempt  Bug = "reused-attempt"  // a second attempt has the number of the first
	CreditTwice    Bug = "credit-twice"    // a slot is given one call more than it takes
	SlotLeaked     Bug = "slot-leaked"     // the credits of a slot whose worker died stay used up
	RequeueDropped Bug = "requeue-dropped" // the end of a session does not queue its calls again
	CancelUnfenced Bug = "cancel-unfenced" // a cancelled call's attempt goes on counting
	OrderedTwo     Bug = "ordered-two"     // an ordered socket runs two calls at a time
	TooManySlots   Bug = "too-many-slots"  // a node runs more calls at a time than it has CPUs
	CPUTwice       Bug = "cpu-twice"       // a CPU is passed on before its call has ended
	HolderMissed   Bug = "holder-missed"   // a slot that takes no more calls does not count as one that holds some
	CreditShut     Bug = "credit-shut"     // a slot that handed its calls back for lack of a CPU never takes calls again
	LimitNotKept   Bug = "limit-not-kept"  // the stored state, and so a snapshot, lacks how many calls a processor may run at a time
	KeptLent       Bug = "kept-lent"       // a CPU that a slot keeps is lent
	WeightIgnored  Bug = "weight-ignored"  // all processors get the same share of the CPUs
	OldReport      Bug = "old-report"      // what an earlier boot of a node said counts
	ExpiredStarts  Bug = "expired-starts"  // a call whose time is over is started all the same
	RateForgotten  Bug = "rate-forgotten"  // how far a rate limit is used up is forgotten
	TickTwice      Bug = "tick-twice"      // a tick of a schedule counts twice
)

// Bugs in worker nodes and in placement.
const (
	WorkerVotes     Bug = "worker-votes"     // a worker node is given replicas like a server
	GrantUnassigned Bug = "grant-unassigned" // a worker node may offer slots to a processor of another scheduler
	BalanceKills    Bug = "balance-kills"    // a slot that is no longer placed interrupts its running call
)

// Bugs in the handling of silent nodes.
const (
	ExpiryEndsSession Bug = "expiry-ends-session" // when one slot expires, all slots of its session do
	AckUnverified     Bug = "ack-unverified"      // a leader acknowledges keep-alives without checking that it still leads
	FenceFromReceipt  Bug = "fence-from-receipt"  // a fence is timed from the arrival of an acknowledgement
)

// Bugs in the handling of named resources.
const (
	UnitFreedBeforeExit Bug = "unit-freed-before-exit" // a unit is reused as soon as its process is told to exit
)

// Bugs in the handling of clock gaps.
const (
	GapIgnored        Bug = "gap-ignored"          // data ages during a gap in the log's time
	GapLostOnElection Bug = "gap-lost-on-election" // a new leader measures gaps only from the start of its term
)

// Bugs in the placement of replicas.
const (
	MoveLosesZone      Bug = "move-loses-zone"      // a replica moves to an emptier server, whatever its zone
	PartitionUsedEarly Bug = "partition-used-early" // an added partition is used before it has all its voters
)

// Mistakes in workflows.
const (
	StepEndLost   Bug = "step-end-lost"  // a workflow does not hear of the end of a step in another partition
	MemberTwice   Bug = "member-twice"   // the first member of a list counts twice when it ends
	CancelledStep Bug = "cancelled-step" // a workflow does not hear that one of its steps was cancelled
	TodaysCode    Bug = "todays-code"    // a step runs today's code, and not what its workflow began with
	PinMissed     Bug = "pin-missed"     // a workflow that came before its partition heard of new code changes to that in the middle

	HandlerUnpinned Bug = "handler-unpinned" // a workflow does not pin the sockets of its on_error part
	PinOneShort     Bug = "pin-one-short"    // a pin at the first index of a version is attributed to the version before it

	WindowEmpty    Bug = "window-empty"    // a list begins no member in the place of one that has ended
	StopMisses     Bug = "stop-misses"     // a workflow that ends does not cancel steps that are still in their mailbox
	SecondFailure  Bug = "second-failure"  // of two steps that fail in one command, the second is told
	PauseForgotten Bug = "pause-forgotten" // a pause is not kept in the state, where a new leader would find it
	RoundForgets   Bug = "round-forgets"   // the next round of a loop has neither the pause nor the time-out of the one before
)

// Bugs in switches and named results.
const (
	BothBranchesRun  Bug = "both-branches-run"  // a switch also runs the branches after the chosen one
	KeptValueLeaks   Bug = "kept-value-leaks"   // a workflow is dropped without the values that it kept for expressions
	RerunForgetsKept Bug = "rerun-forgets-kept" // a result that a rerun reuses is not kept for expressions
)

// Mistakes in what calls lead to.
const (
	PlugsTwice     Bug = "plugs-twice"      // plugs of a call fire twice that ran twice
	ErrorOnSuccess Bug = "error-on-success" // ERROR plugs fire for results
	LIFOGate       Bug = "lifo-gate"        // a gate joins the latest arrivals
	DefaultJoined  Bug = "default-joined"   // a gate leaves out the value of an argument that has a default
	OneTaker       Bug = "one-taker"        // a publish goes to the first of its sockets
	MapOrder       Bug = "map-order"        // the copies of a publish are made in the order of a map
	CutResult      Bug = "cut-result"       // a result is kept in part
	DeadLetterLost Bug = "dead-letter-lost" // a call that failed is no dead letter
	LetterStays    Bug = "letter-stays"     // a dead letter stays one when it is sent again
	BatchCut       Bug = "batch-cut"        // of a batch for which there is no room now, the first half is taken
	AbortedDropped Bug = "aborted-dropped"  // a call is dropped that a slot still holds
	NamedDropped   Bug = "named-dropped"    // a large value is dropped that a call names
)

// Bugs in keyed mailboxes, actors, durable calls and generators.
const (
	WakeLostDuringTurn   Bug = "wake-lost-during-turn"   // an input that arrives during a turn does not start the next one
	TurnInputsMove       Bug = "turn-inputs-move"        // a repeated turn gets the inputs that arrived since its first lease
	FencedAttemptCommits Bug = "fenced-attempt-commits"  // a cancelled method's state is committed
	BaseUnchecked        Bug = "base-unchecked"          // a method that ran ahead commits although it started from another state
	SubmitOnFailure      Bug = "submit-on-failure"       // a failed method's calls are sent
	TagIsCounter         Bug = "tag-is-counter"          // a state's tag is a version number
	ReservedNumberReused Bug = "reserved-number-reused"  // the lease after a refused claim has the claimed turn's attempt number
	ClaimIgnoresCancel   Bug = "claim-ignores-cancel"    // a turn is claimed although a cancellation is pending
	PermitFreedOnSuspend Bug = "permit-freed-on-suspend" // a suspended call releases its permit
	LimitPlaceLeaks      Bug = "limit-place-leaks"       // an attempt on a lost node keeps its place in a shared limit
	PermitFreedOnAbort   Bug = "permit-freed-on-abort"   // a cancelled call releases its permit while its worker still runs
	StallFreesKey        Bug = "stall-frees-key"         // a stalled call releases its permit
	CancelLostOnContinue Bug = "cancel-lost-on-continue" // continue_as_new drops a pending cancellation
	PositionNotContinued Bug = "position-not-continued"  // continue_as_new forgets which stored answers the call has received
	SeedKeptOnContinue   Bug = "seed-kept-on-continue"   // continue_as_new keeps the seed
	AnswerCountedTwice   Bug = "answer-counted-twice"    // a repeated answer counts again
	OrphanNotDead        Bug = "orphan-not-dead"         // a failed child that nobody awaited is not a dead letter
	PinDropped           Bug = "pin-dropped"             // a durable call moves to the current code
	CrashesAccumulate    Bug = "crashes-accumulate"      // a turn does not reset the crash counters
	FollowerFiresPlugs   Bug = "follower-fires-plugs"    // a follower fires its socket's plugs
	CheckpointBeforeItem Bug = "checkpoint-before-item"  // a checkpoint commits without the item that follows it
	KeyRecordLeaks       Bug = "key-record-leaks"        // an idle key keeps its record

	CancelledMemberShifts Bug = "cancelled-member-shifts" // a cancelled member shifts the results of the others in its batch
)

// Bugs in what the shards of a processor share.
const (
	LenderKeepsSlot   Bug = "lender-keeps-slot"    // a shard lends a slot without lowering its own limit
	PlaceFreedOnStart Bug = "place-freed-on-start" // home frees a place when the attempt starts in another shard
)

// Bugs in the repair of durable calls.
const (
	RepairIgnoresCode Bug = "repair-ignores-code" // a repair selects a step whichever code ran it
	KeyIgnoresRepair  Bug = "key-ignores-repair"  // the key of a repaired call still leads to the original
)

// Bugs in stored maps and notifications.
const (
	MapReadIgnoresTag Bug = "map-read-ignores-tag" // a read-only method gets the latest entries instead of those of its state
	NotifyOnFailure   Bug = "notify-on-failure"    // a failed method's notifications are committed
	ReminderLosesTags Bug = "reminder-loses-tags"  // a reminder lacks the run tags of the method that set it
	StaleTagIndex     Bug = "stale-tag-index"      // a replaced tag stays in the index
)

// StaleHead makes the cache keep the previous head of a journal when a cancellation is added.
const StaleHead Bug = "stale-head"

// Bugs in reads of actors.
const (
	ReadSkipsIndex  Bug = "read-skips-index" // a read takes its state from a replica without a read index
	ReadUncommitted Bug = "read-uncommitted" // a read uses the instance of a write that is not committed
)

// Bugs in live reads and visits.
const (
	VersionAfterRead Bug = "version-after-read" // a view notes its actor's version after its method has run
	PrivateShared    Bug = "private-shared"     // a result is shared although its method has asked for the caller
	LateConnect      Bug = "late-connect"       // a resent command begins a visit that has already ended
	MovedVisitStays  Bug = "moved-visit-stays"  // a visit that has moved with its actor never expires
)

// SlotIgnoresPin makes a slot run a call with its current code, although the lease names another commit.
const SlotIgnoresPin Bug = "slot-ignores-pin"

// ImportOverwrites makes an import replace an actor that was written after its time limit.
const ImportOverwrites Bug = "import-overwrites"

// CommitIgnoresParent makes a stored repository accept a commit whose parent is not the latest commit.
const CommitIgnoresParent Bug = "commit-ignores-parent"

// Bugs in the versions of external nodes.
const (
	OldVersionTakesOver Bug = "old-version-takes-over" // an older version takes over once it has as many nodes as the current one
)

// Bugs in apps, tags and sinks.
const (
	StaleManifestWins Bug = "stale-manifest-wins" // the manifest of an earlier revision replaces an app's sockets
	TagOutlivesCall   Bug = "tag-outlives-call"   // a dropped call stays in the index of its tags
	SinkFilterStalls  Bug = "sink-filter-stalls"  // a sink does not advance past a batch in which it selects no call
	SinkLoops         Bug = "sink-loops"          // a socket sink receives the descendants of its own calls
	SendOvertakes     Bug = "send-overtakes"      // the items of one socket in a Send are proposed concurrently
)

// Bugs in shards.
const (
	MarkerMissing       Bug = "marker-missing"         // a former owner sends its actors without waiting for markers
	ExportOfHomeAlone   Bug = "export-of-home-alone"   // an export reads only the first shard of a class
	ActorLeavesWithCall Bug = "actor-leaves-with-call" // an actor is sent although it has an open call
	KeyLookupSkipped    Bug = "key-lookup-skipped"     // a key goes to its new owner, although a former one has accepted it
	KeyForgetsRunning   Bug = "key-forgets-running"    // a mailbox key moves without the number of its running calls
)

// Bugs in stored metrics.
const (
	MinuteLostOnRoll Bug = "minute-lost-on-roll" // the open minute is discarded if an idle minute follows it
	MergeCountsTwice Bug = "merge-counts-twice"  // merging into a row that already exists counts that row twice
)

// Bugs in automatic concurrency.
const (
	QuotaRaisedEarly Bug = "quota-raised-early" // a processor gets quota that another processor's running calls still use
)

// Bugs in the indexes of actors.
const (
	StaleIndexEntry Bug = "stale-index-entry" // a write during a build leaves the entry that the build has made
)

// Bugs in wide slots.
const (
	SecondLeaseForgotten Bug = "second-lease-forgotten" // the loss of a wide slot does not queue its second call again
)

// Bugs in the repair of damaged servers.
const (
	DamagedLeads          Bug = "damaged-leads"            // a damaged server keeps its leadership
	RepairsOverlap        Bug = "repairs-overlap"          // a repair begins during another one
	ReceiptIgnoresOldData Bug = "receipt-ignores-old-data" // a repaired server reports a purge while it has its old files
)

// CostCorrectedTwice applies the difference between an attempt's estimate and its real cost twice.
const CostCorrectedTwice Bug = "cost-corrected-twice"

// Bugs in blobs.
const (
	SealBeforeSync     Bug = "seal-before-sync"      // a holder acknowledges a blob without syncing it
	SealStaleTicket    Bug = "seal-stale-ticket"     // a seal is accepted for a placement that was replaced
	TicketReused       Bug = "ticket-reused"         // a new record starts again at ticket 1
	SweepStaleRead     Bug = "sweep-stale-read"      // a holder deletes files after reading a lagging replica
	RepairDropsFirst   Bug = "repair-drops-first"    // a repair replaces the holders before the new ones have the blob
	HandleSplitByChunk Bug = "handle-split-by-chunk" // a handle that spans two chunks of a joined list is not counted
	BackupWithoutLease Bug = "backup-without-lease"  // a backup does not keep its blobs from being dropped
	HashGrantsAccess   Bug = "hash-grants-access"    // a handle is accepted although its call does not name the blob
)

// Bugs in the reaction to damaged files. sim/damage and sim/mutations check that tests find them.
const (
	MissingReplicaIsNew  Bug = "missing-replica-is-new" // a listed replica whose files are missing is created again
	FounderBootstraps    Bug = "founder-bootstraps"     // a founder bootstraps a group that already exists
	SecretNotCopied      Bug = "secret-not-copied"      // the default data directory does not hold its secret
	StartUnchecked       Bug = "start-unchecked"        // a start changes files before it has checked all replicas
	ScrubSkipsFiles      Bug = "scrub-skips-files"      // the scrub omits the checks of a start
	OldDamageStops       Bug = "old-damage-stops"       // a damaged entry that was already applied stops its replica
	VotersUnverified     Bug = "voters-unverified"      // a repair counts voters that have not verified their files
	ManualRepairsOverlap Bug = "manual-repairs-overlap" // a manual repair does not wait for other repairs
	MinorityDiverges     Bug = "minority-diverges"      // a minority of the placement's voters can declare divergence
	LogEndIgnored        Bug = "log-end-ignored"        // a log may be shorter than its recorded end
	ServesWhileForming   Bug = "serves-while-forming"   // a new network serves before its groups have three voters
)

// Bugs in topics.
const (
	PublishOnFailure   Bug = "publish-on-failure"    // a failed method's messages are published
	SwitchBeforeBind   Bug = "switch-before-bind"    // new code starts calls before its topics know its subscriptions
	DeliveryByOldRoute Bug = "delivery-by-old-route" // a topic sends to an actor's former owner after its own marker
)
