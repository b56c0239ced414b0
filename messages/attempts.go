package messages

import (
	"fmt"
	"strings"
)

// Failures returns the number of the call's attempts that failed, crashed or were lost. Attempts can
// exceed 1 without a failure, because it also counts turns and withdrawn assignments.
func (c *CallInfo) Failures() uint32 { return c.GetTries() + c.GetCrashes() + c.GetLost() }

// WaitReason returns Waiting as text for people. It names an attempt only after a failure, and does
// not count a durable call's turns as attempts.
func (c *CallInfo) WaitReason() string {
	before, after, found := strings.Cut(c.GetWaiting(), fmt.Sprintf(", attempt %d", c.GetAttempts()))
	switch {
	case !found || !strings.HasPrefix(before, "running on node "):
	case c.Failures() == 0:
		return before + after
	case c.Kind.Durable():
		return fmt.Sprintf("%s, attempt %d%s", before, c.Failures()+1, after)
	}
	return c.GetWaiting()
}
