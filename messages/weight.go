package messages

import "google.golang.org/protobuf/proto"

// Inline is how many bytes of names and values stand in the arguments themselves.
func (a *Arguments) Inline() (n int) {
	for _, value := range a.GetPositional() {
		n += len(value)
	}
	for _, named := range a.GetNamed() {
		n += len(named.Name) + len(named.Value)
	}
	return n
}

// Weight is about how many bytes a call takes, and no fewer: to ask protobuf for the
// very size costs nearly as much as to encode it.
func (c *Call) Weight() int {
	const (
		numbers = 512 // and ids
		field   = 8   // what stands before a text: its number and its length
		event   = 4 * field
	)
	n := numbers + len(c.Socket) + len(c.Name) + len(c.Owner) + len(c.Waiting) + len(c.Session) + len(c.Slot) + len(c.Commit) + len(c.Node) +
		len(c.Input) + len(c.Plug) + len(c.RoutingKey) + len(c.Content) + len(c.Result) + len(c.Artifacts) + len(c.SeenState) + len(c.SeenEntries) + len(c.Log) + len(c.Output) +
		len(c.Error.GetType()) + len(c.Error.GetMessage()) + len(c.Error.GetTraceback()) + len(c.Error.GetPath()) + len(c.Error.GetCall()) + len(c.GetStep().GetPath()) +
		c.Arguments.Inline() + field*(len(c.Arguments.GetPositional())+3*len(c.Arguments.GetNamed())) +
		(len(CallID{})+field)*(len(c.Parents)+len(c.Arrivals)) + len(c.Workflow) + len(c.Again) + len(c.Trace)
	if policy := c.GetStep().GetPolicy(); policy != nil { // few have one
		n += field + proto.Size(policy)
	}
	if c.Policy != nil {
		n += field + proto.Size(c.Policy)
	}
	if s := c.Step; s.GetLoop() != nil || len(s.GetTrail())+len(s.GetAnswered()) > 0 {
		n += 3*field + proto.Size(s.Loop) + len(s.Trail) + len(s.Answered)
	}
	if f := c.Error; f != nil {
		n += len(f.Args) + len(f.Node) + len(f.Commit) + f.DetailsSize()
	}
	if c.Held != 0 || c.NotBefore != 0 || c.Kind != 0 || c.Scope != 0 || c.Items != 0 {
		n += 128 // the numbers of delayed, keyed and durable calls
	}
	n += len(c.MailboxKey) + len(c.Leader) + len(c.RelayOf) + len(c.Asked) + len(c.Stalled) + len(c.After) + len(c.SameCommit) + len(c.GetStep().GetCommit())
	n += len(c.NeededVersion) + len(c.TriedVersion) + len(c.RepairedAs) + len(c.ResolveKey) + len(c.Cause)
	n += len(c.Misfit) + len(c.MisfitTag) + len(c.Error.GetMisfit())
	if c.Written != 0 || c.PlugsOf != "" || c.PausedByParent {
		n += 4*field + len(c.PlugsOf)
	}
	if len(c.Batch) > 0 || c.BatchLimit != 0 || c.LeasedBatch != nil {
		n += 6*field + len(c.Batch) + proto.Size(c.LeasedBatch)
	}
	if c.Resumption != nil {
		n += field + proto.Size(c.Resumption)
	}
	if c.LastError != nil {
		n += field + proto.Size(c.LastError)
	}
	if c.DeadlineAt != 0 || c.Stalls != 0 || c.Snoozes != 0 {
		n += 48
	}
	if c.SharedLimit != "" || c.LimitKey != "" {
		n += 4*field + len(c.SharedLimit) + len(c.LimitKey)
	}
	if c.Charge != nil {
		n += field + proto.Size(c.Charge)
	}
	for _, node := range c.UnpreparedOn {
		n += field + len(node)
	}
	for _, tags := range [...][]string{c.Tags, c.RunTags.GetPairs(), c.SetTags} {
		for _, tag := range tags {
			n += 2*field + len(tag)
		}
	}
	if code := c.GetStep().GetInherited(); code != nil {
		n += field + proto.Size(code)
	}
	if closure := c.GetStep().GetClosure(); closure != nil {
		n += field + proto.Size(closure)
	}
	for _, key := range c.GetStep().GetHolds() {
		n += field + len(key)
	}
	if c.Progress != nil {
		n += 6*field + c.Progress.DetailsSize()
	}
	if c.Rerun != nil {
		n += field + proto.Size(c.Rerun)
	}
	for _, a := range c.Awaits {
		n += field + proto.Size(a)
	}
	for _, base := range c.Error.GetBases() {
		n += field + len(base)
	}
	for _, e := range c.Events {
		n += event + len(e.Name) + len(e.Note) + len(e.Node)
	}
	return n
}
