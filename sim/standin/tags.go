package standin

import (
	"fmt"
	"hash/crc32"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// RunTags returns the run tags for the call with an idempotency key. A third of all calls get none.
func RunTags(key string) *messages.RunTags {
	n := crc32.ChecksumIEEE([]byte(key)) % 3
	if n == 0 {
		return nil
	}
	return &messages.RunTags{Pairs: []string{"branch=root", fmt.Sprint("tenant=", n)}}
}

// AttemptTag returns the tag that an attempt sets, unless it is a step's.
func AttemptTag(attempt uint32) string { return fmt.Sprint("attempt=", attempt) }

// WithTags returns a copy of an attempt's outcome. If the attempt has run tags, the copy sets a tag, and
// its requests keep, remove or replace the run tag branch in turn.
func WithTags(s *messages.Start, end *messages.Complete) *messages.Complete {
	if end = proto.CloneOf(end); s.RunTags == nil {
		return end
	}
	if end.SetTags = []string{AttemptTag(s.Attempt)}; s.Kind.IsStep() {
		end.SetTags = []string{fmt.Sprint("step=", s.Turn.Step.Request)}
	}
	for _, r := range end.Changes.GetRequests() {
		r.RunTags = [][]string{{"branch=child"}, nil, {"branch"}}[r.Number%3]
	}
	return end
}
