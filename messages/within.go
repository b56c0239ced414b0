package messages

// IsWithin says that a call is a step or a member of its flowparent, or the workflow that this has answered with. What a
// plug or a function has sent may have a flowparent too, but another parent.
func (c *CallInfo) IsWithin() bool { return c.GetFlowparent() != "" && c.Flowparent == c.Parent }
