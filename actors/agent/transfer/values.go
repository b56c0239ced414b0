package transfer

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// Values brings large values to partitions, and reads them there.
type Values interface {
	// Bring brings values to a partition: what names them comes behind.
	Bring(ctx context.Context, group messages.GroupID, client bool, all []messages.Large) error
	// Fetch gives the text that a reference stands for.
	Fetch(ctx context.Context, group messages.GroupID, r messages.Reference) ([]byte, error)
}

const (
	// FetchTimeout is the timeout for one read from a partition.
	FetchTimeout = time.Minute
	// maxOutcomeInline limits an outcome with changes, which must fit one log entry.
	maxOutcomeInline = 3 * messages.MaxInline
)

// given is where the values stand that a function gave back.
func given(c *messages.Complete) []*[]byte {
	all := []*[]byte{&c.Result, &c.Output}
	for _, r := range c.Routed {
		all = append(all, &r.Value)
	}
	for _, m := range c.Members {
		all = append(all, &m.Result)
	}
	return all
}

// requested returns pointers to the arguments, replies and questions in a function's changes.
func requested(c *messages.Complete) []*[]byte {
	all := c.Changes.GetContinueAsNew().Places()
	for _, r := range c.Changes.GetRequests() {
		all = append(all, r.Arguments.Places()...)
	}
	for _, r := range c.Changes.GetReplies() {
		all = append(all, &r.Value)
	}
	for _, w := range c.Changes.GetAwaits() {
		all = append(all, &w.Question)
	}
	return all
}

// TakeOut replaces large values with references until the rest fits in a number of bytes, and returns them.
func TakeOut(places []*[]byte, most int) []messages.Large {
	return messages.TakeApart(places, most)
}

// TakeApart replaces an outcome's large values with references, and returns them.
func TakeApart(c *messages.Complete) []messages.Large {
	ahead := TakeOut(given(c), messages.MaxInline)
	if c.Changes == nil {
		return ahead
	}
	ahead = append(ahead, TakeOut(requested(c), messages.MaxInline)...)
	if Weight(c) > maxOutcomeInline {
		ahead = append(ahead, TakeOut(append(given(c), requested(c)...), messages.MaxInline/4)...)
	}
	return ahead
}

// IsLarge says whether some of them must go ahead, or a workflow has to be read.
func IsLarge(c *messages.Complete) bool {
	return len(c.Workflow) > 0 || Weight(c) > messages.MaxInline && (c.Changes != nil || len(messages.Apart(given(c), messages.MaxInline)) > 0)
}

// BringTexts brings an outcome's large JSON values. The partition already has the outcome's blobs.
func (s *Importer) BringTexts(ctx context.Context, all []messages.Large) error {
	texts, _ := messages.SplitBlobs(all)
	return s.values.Bring(ctx, s.group, false, texts)
}

// Weight is the bytes of what a function gave back.
func Weight(c *messages.Complete) int {
	f := c.GetFailure()
	n := len(c.Result) + len(c.Workflow) + len(c.Output) + len(c.Artifacts) + len(c.SeenEntries) + len(c.Log) + len(f.GetTraceback()) + len(f.GetMessage()) + f.DetailsSize() + c.Progress.DetailsSize()
	for _, base := range f.GetBases() {
		n += len(base)
	}
	for _, why := range c.Restarts {
		n += len(why)
	}
	for _, tag := range c.SetTags {
		n += len(tag)
	}
	for _, r := range c.Routed {
		n += len(r.Name) + len(r.Value)
	}
	for _, m := range c.Members {
		n += memberWeight + len(m.Result) + proto.Size(m.Failure)
	}
	if c.Changes != nil {
		n += proto.Size(c.Changes)
	}
	return n
}
