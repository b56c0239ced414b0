package agent

import (
	"fmt"
	"slices"

	"github.com/elasticcode/flow/messages"
)

// checkTagLevel reports the tags of an outcome that the network cannot store yet. The agent must do
// this, because an older server would drop them silently.
func (s *seat) checkTagLevel(l *lease, c *messages.Complete) {
	if len(c.SetTags) > 0 || sendsRunTags(c) {
		refuseTags(s.values.Level(), l.start.Kind, c)
	}
}

func sendsRunTags(c *messages.Complete) bool {
	return slices.ContainsFunc(c.Changes.GetRequests(), func(r *messages.Request) bool { return len(r.RunTags) > 0 })
}

// refuseTags removes an outcome's tags if the level is too low. Set tags leave a line in the call's log.
// Run tags fail a method and stall a durable call, because their children must not run without them.
func refuseTags(level uint32, kind messages.FunctionKind, c *messages.Complete) {
	if level >= messages.LevelRunTags {
		return
	}
	const format = "upgrade required: the network is at feature level %d, but %s need level %d"
	if len(c.SetTags) > 0 {
		c.Log = append(fmt.Appendf(nil, "the call's tags were not set: "+format+"\n", level, "set tags", messages.LevelRunTags), c.Log...)
		c.SetTags = nil
	}
	if sendsRunTags(c) {
		c.Outcome, c.Result, c.Changes = messages.Outcome_BAD_RESULT, nil, nil
		c.Failure = &messages.Failure{Type: messages.FailureInvalid, Message: fmt.Sprintf(format, level, "run tags", messages.LevelRunTags)}
		if kind.Durable() {
			c.Outcome = messages.Outcome_STALLED
		}
	}
}
