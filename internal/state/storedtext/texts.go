package storedtext

// Failures of calls.
var (
	AnswerUnreadable = Text{
		plain:  "cannot decode the workflow that the function returned: %s",
		legacy: "the workflow that it answered with cannot be read: %s",
	}
	Output = Text{
		plain:  "the output value",
		legacy: "what it put into output",
	}
	CallExpired = Text{
		plain:  "the call expired before it started",
		legacy: "it had not started in time",
	}
	WorkerDied = Text{
		plain:  "worker crashed (%d of %d): %s",
		legacy: "its worker died, %d of %d: %s",
	}
	SessionEnded = Text{
		plain:  "attempt lost (%d of %d): %s",
		legacy: "its session ended, %d of %d: %s",
	}
	ValueTooLarge = Text{
		plain:  "%s is too large: %d bytes (limit %d)",
		legacy: "%s has %d bytes, and %d are the most",
	}
	PlugValue = Text{
		plain:  "the value for plug %s",
		legacy: "what it put into plugs for %s",
	}
	TooManyRounds = Text{
		plain:  "the loop exceeded the limit of %d rounds and may be infinite; use a schedule for work that repeats forever",
		legacy: "it answered with another round, and its loop has had %d, which is the most: it seems to go round without end. What is meant to run for ever is a schedule",
	}
	TooDeep = Text{
		plain:  "the function returned a workflow after %d nested functions and plugs, which is the limit; the recursion may be infinite",
		legacy: "it answered with a workflow, and %d functions and plugs before it have led here, which is the most: it seems to go round without end",
	}
	TooDeepHint = Text{
		plain:  ". A loop can have %d rounds if its step is the last in the workflow and is not inside a list, or_else or on_error",
		legacy: ". A loop may have %d rounds if its step is the last of the workflow, with no list, or_else or on_error around it",
	}
	AnswerInvalid = Text{
		plain:  "the function returned an invalid workflow: %s",
		legacy: "the workflow that it answered with is none: %s",
	}
	AnswerCycle = Text{
		plain:  "the returned workflow would loop forever: %s calls %s again immediately with the same arguments; add a sleep before the step or change the arguments",
		legacy: "the workflow that it answered with cannot run: %s: it calls %s again at once, with the same arguments, and would go round without end; put a sleep before it, or change the arguments",
	}
)

// Failures of workflows.
var (
	JoinedList = Text{
		plain:  "the list of the members' results",
		legacy: "the list of what the members gave",
	}
	StepCancelled = Text{
		plain:  "the step was cancelled",
		legacy: "it was cancelled",
	}
	Timeout = Text{
		plain:  "timed out after %s",
		legacy: "it has not ended within %s",
	}
	EventTimeout = Text{
		plain:  "event %s was not answered within %s",
		legacy: "nobody has answered the event %s within %s",
	}
	MapInput = Text{
		plain:  "the map's input list",
		legacy: "the list that a map is over",
	}
	InputNotJSON = Text{
		plain:  "the input is not valid JSON: %s",
		legacy: "what came in is not JSON: %s",
	}
	MapTooLong = Text{
		plain:  "the map's input list is too long: %d elements (limit %d)",
		legacy: "the list that a map is over has %d elements, and %d are the most",
	}
	NotAList = Text{
		plain:  "the input of a map must be a list, not %s",
		legacy: "a map is over a list, and what came in is %s",
	}
	PartTooLarge = Text{
		plain:  "%s is too large: %d bytes (limit %d bytes, %d MiB)",
		legacy: "%s has %d bytes, and %d are the most (%d MiB)",
	}
	ElementNotJSON = Text{
		plain:  "this element of the input is not valid JSON",
		legacy: "this element of what came in is not JSON",
	}
	TreeRoot = Text{
		plain:  "the workflow has %d parts, but its on_error handler is part %d",
		legacy: "it has %d parts, and begins with part %d when it has failed",
	}
	PartInvalid = Text{
		plain:  "part %d is invalid",
		legacy: "part %d is none",
	}
	PartOrphaned = Text{
		plain:  "part %d has an invalid parent",
		legacy: "part %d lies in none",
	}
	PartMembers = Text{
		plain:  "part %d has %d members but declares %d",
		legacy: "part %d has %d members, and says %d",
	}
	ListUnterminated = Text{
		plain:  "the input is not valid JSON: unterminated list",
		legacy: "what came in is not JSON: its list has no end",
	}
	MapElement = Text{
		plain:  "element %d of the map's input list",
		legacy: "element %d of the list that a map is over",
	}
	MapOverLimit = Text{
		plain:  "the map's input list is too long (limit %d elements)",
		legacy: "the list that a map is over has more than %d elements, which are the most",
	}
	EventInput = Text{
		plain:  "the input combined with the answer",
		legacy: "what came in and the answer",
	}
	TooManyArguments = Text{
		plain:  "the input expands to %d arguments, which is too many for a call; pass it as one argument",
		legacy: "what came in is spread over %d arguments, and no call has that many: hand it on as one",
	}
	SocketGone = Text{
		plain:  "socket %s no longer exists",
		legacy: "socket %s is gone",
	}
	CodeGone = Text{
		plain:  "the code that the workflow started with is no longer stored because it was replaced more than %d times; rerun the workflow to use the current code",
		legacy: "the code that its workflow began with was replaced over %d times since, and is not kept any more: run the workflow again, which goes on with today's",
	}
	ResultGone = Text{
		plain:  "the step's result is no longer stored and cannot be reused; rerun the workflow from this part or an earlier one",
		legacy: "its result is not kept any more, and cannot be taken over: run the workflow again from this part on, or from an earlier one",
	}
)

// Notes in the events of calls.
var (
	StepStopped = Text{
		plain:  "the workflow ended or no longer needs this step",
		legacy: "its workflow has ended, or goes on without it",
	}
	AnswerCancelled = Text{
		plain:  "the workflow that the function returned was cancelled",
		legacy: "the workflow that it answered with was cancelled",
	}
	OtherCallCrashed = Text{
		plain:  "the worker crashed while running another call",
		legacy: "the worker died running another call",
	}
	SocketDeleted = Text{
		plain:  "the socket was deleted",
		legacy: "its socket was deleted",
	}
	Redriven = Text{
		plain:  "retry of call %s",
		legacy: "sent again, in the place of call %s",
	}
	ProcessorRemoved = Text{
		plain:  "the processor was removed",
		legacy: "the processor of its slot was removed",
	}
	Tick = Text{
		plain:  "scheduled for %s",
		legacy: "tick of %s",
	}
	TickMissed = Text{
		plain:  " (catching up on a missed tick)",
		legacy: ", which was missed",
	}
	NodeRestarted = Text{
		plain:  "the node restarted",
		legacy: "its node started again",
	}
	SlotRevoked = Text{
		plain:  "the slot was revoked",
		legacy: "its slot was taken back",
	}
	SlotSessionEnded = Text{
		plain:  "the node restarted or stopped responding",
		legacy: "the session of its slot ended",
	}
	ParentCancelled = Text{
		plain:  "the call that returned this workflow was cancelled",
		legacy: "the call that it answers was cancelled",
	}
	NextRound = Text{
		plain:  "continued as round %d; call %s receives the final result",
		legacy: "on to round %d; call %s has the result in the end",
	}
	PausedRound = Text{
		plain:  "the previous round was paused",
		legacy: "as the round before",
	}
)

// Reasons for dead letters.
var (
	TargetGone = Text{
		plain:  "target socket %s no longer exists",
		legacy: "its target, socket %s, is gone",
	}
	TargetDeleting = Text{
		plain:  "target socket %s is being deleted",
		legacy: "its target, socket %s, is being deleted",
	}
	TooManyHops = Text{
		plain:  "the run passed through %d plugs, which is the limit; the plugs may form an infinite loop",
		legacy: "its run has gone through %d plugs, which is the most: it seems to go round without end",
	}
	UnexpectedPlug = Text{
		plain:  "the gate of socket %s has no input for plug %s",
		legacy: "the gate of socket %s does not wait for what plug %s delivers",
	}
	GateFull = Text{
		plain:  "the gate of socket %s is full: %d waiting at input %s, which is the limit",
		legacy: "the gate of socket %s is full: %d wait for %s, and that is the most",
	}
	GateRemoved = Text{
		plain:  "socket %s no longer has a gate to join this message",
		legacy: "socket %s has no gate any more, where it would be joined with others",
	}
	InputRemoved = Text{
		plain:  "the gate of socket %s no longer has an input for this message; its inputs are %s",
		legacy: "the gate of socket %s does not wait for it any more; it waits for %s",
	}
	GateTimeout = Text{
		plain:  "timed out at the gate of socket %s after %s; missing: %s",
		legacy: "it has waited at the gate of socket %s for %s; missing: %s",
	}
)

// Reasons for skipped ticks and for calls that a sink missed.
var (
	SinkBacklog = Text{
		plain:  "the sink's backlog for the socket exceeded one million calls",
		legacy: "over a million calls of its socket waited for the sink",
	}
	TooManyTicks = Text{
		plain:  "the mailbox already has %d queued calls, so ticks are skipped",
		legacy: "%d calls wait in its mailbox, and with more no tick makes another",
	}
	TickOverlap = Text{
		plain:  "call %s from the previous tick has not completed",
		legacy: "call %s of the tick before has not ended",
	}
)

// Reasons for rejections. A failure or a skipped tick can store them.
var (
	BatchTooLong = Text{
		plain:  "the batch is too large for the mailbox: %d calls (limit %d)",
		legacy: "the batch has %d calls, and its mailbox holds %d at the most",
	}
	BatchTooLarge = Text{
		plain:  "the batch is too large for the mailbox: %d bytes (limit %d)",
		legacy: "the batch has %d bytes, and its mailbox holds %d at the most",
	}
	ArgumentsOverMailbox = Text{
		plain:  "the arguments are too large for the mailbox: %d bytes (limit %d)",
		legacy: "the arguments have %d bytes, and its mailbox holds %d at the most",
	}
	MailboxFullCalls = Text{
		plain:  "mailbox is full: %d calls queued (limit %d)",
		legacy: "its mailbox is full, with %d of at most %d calls",
	}
	MailboxFullBytes = Text{
		plain:  "mailbox is full: %d bytes queued (limit %d)",
		legacy: "its mailbox is full, with %d of at most %d bytes",
	}
	ArgumentsTooLarge = Text{
		plain:  "the arguments are too large: %d bytes (limit %d)",
		legacy: "the arguments have %d bytes, and %d are the most",
	}
	InlineTooLarge = Text{
		plain:  "the inline arguments are too large: %d bytes (limit %d); send large values by reference",
		legacy: "the arguments have %d bytes within the command, and %d are the most: large ones go by reference",
	}
	ValueIncomplete = Text{
		plain:  "large value %x (%d bytes) is incomplete: received %d of %d chunks",
		legacy: "it names the value %x of %d bytes, and %d of %d chunks are here",
	}
	PartsUnreadable = Text{
		plain:  "cannot decode the workflow's parts",
		legacy: "its parts cannot be read",
	}
)

// Status messages of processors.
var (
	ProcessorDisabled = Text{
		plain:  "the processor is disabled",
		legacy: "it is not enabled",
	}
	PinnedNodeMissing = Text{
		plain:  "pinned node %s is not in the network",
		legacy: "node %s, to which it is pinned, is not in the network",
	}
	PinnedNodeDown = Text{
		plain:  "pinned node %s is down",
		legacy: "node %s, to which it is pinned, is down",
	}
	PinnedNodeDisabled = Text{
		plain:  "pinned node %s is not enabled",
		legacy: "node %s, to which it is pinned, is not enabled",
	}
	PinnedNodeBusy = Text{
		plain:  "no free CPU on pinned node %s",
		legacy: "no free CPU on node %s, to which it is pinned",
	}
	PinnedNodeScheduler = Text{
		plain:  "pinned node %s does not belong to scheduler %s",
		legacy: "node %s, to which it is pinned, does not belong to scheduler %s",
	}
	PinnedNodeLabels = Text{
		plain:  "pinned node %s does not have %s",
		legacy: "node %s, to which it is pinned, does not have %s",
	}
	NoEligibleIsolation = Text{
		plain:  "no eligible node can isolate functions from the node's files and keys",
		legacy: "no node that it may use can keep its functions from the node's files and keys",
	}
	NotEnoughMemory = Text{
		plain:  "the processor needs %d MiB (--memory), but the largest eligible node, %s, has %d MiB",
		legacy: "its --memory is %d MiB, and the largest node that it may use, %s, has %d MiB",
	}
	NodesUnavailable = Text{
		plain:  "all eligible nodes are down or drained: %s",
		legacy: "each node that it may use is down or drained: %s",
	}
	LabelsUnavailable = Text{
		plain:  "no available node has %s: %s",
		legacy: "no node that it may use has %s: %s",
	}
	NoIsolation = Text{
		plain:  "code from a non-admin user must be isolated from the node's files and keys, but no node can do that; start a node as root or with --isolation none, or, if you trust the code, run: flowcli update processor %s --isolated no",
		legacy: "no node can keep its functions from the node's files and keys, and its code is from somebody who is no admin: start a node as root, or one with --isolation none; or, if you trust the code: flowcli update processor %s --apart no",
	}
	StillServing = Text{
		plain:  "; commit %s is still serving",
		legacy: "; commit %s runs on",
	}
)

// Reasons why new code cannot serve. A status message can store them.
var (
	FunctionName = Text{
		plain:  "function name %q is empty or a duplicate",
		legacy: "function %q is nameless or there twice",
	}
	ArgumentName = Text{
		plain:  "argument name %q of function %s is empty or a duplicate",
		legacy: "argument %q of function %s is nameless or there twice",
	}
	FunctionInUse = Text{
		plain:  "the module no longer has function %s, which these sockets use: %s",
		legacy: "its module has no function %s any more, which sockets lead to: %s",
	}
	FunctionInUseHint = Text{
		plain:  "delete the sockets first; the module has: %s",
		legacy: "delete them first; the module has: %s",
	}
	ArgumentsInUse = Text{
		plain:  "the functions no longer have the arguments that these plugs use: %s",
		legacy: "its functions lack arguments that plugs lead to: %s",
	}
)
