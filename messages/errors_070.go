package messages

import (
	"fmt"
	"strings"
)

// inferCode sets the code of an error from a node of release 0.7.0, which sends none. That release's
// wording can no longer change, so this function may read it. Delete the file when MinLevel passes
// Level070.
func (e *Error) inferCode() {
	switch {
	case e.Op == "find actor" && e.Kind == ErrorKind_UNAVAILABLE:
		e.Code = ErrorCode_ACTOR_MOVING
	case e.Op == "find actor":
		if _, err := fmt.Sscanf(e.Reason, "the actor is in partition %d", &e.MovedTo); err == nil {
			e.Code = ErrorCode_ACTOR_MOVED
		}
	case e.Op == "choose a shard of":
		e.Code = ErrorCode_STALE_ROUTE
	case e.Op == "query the shards of":
		e.Code = ErrorCode_STALE_SHARDS
	case e.Op == "handle message of kind":
		e.Code = ErrorCode_UNHANDLED_MESSAGE
	case e.Op == "read repository" && (e.Reason == "no such file or directory" || e.Reason == "permission denied" || e.Reason == "not a git repository"):
		e.Code = ErrorCode_UNREADABLE_PATH
	case e.Reason == "it waits for no answer":
		e.Code = ErrorCode_NO_EVENT_AWAITED
	case strings.HasPrefix(e.Reason, "it does not wait for "):
		e.Code = ErrorCode_OTHER_EVENT_AWAITED
	case strings.HasSuffix(e.Reason, "so its calls cannot form a batch"):
		e.Code = ErrorCode_SPREAD_CLASS
	}
}
