package target

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/messages"
)

// RunTags validates the run tags of a request to a network at a feature level. It returns nil if there
// are none.
func RunTags(level uint32, op, subject string, pairs, protected []string) (*messages.RunTags, error) {
	if len(pairs) == 0 {
		return nil, nil
	}
	if err := checkRunTagLevel(level, op, subject); err != nil {
		return nil, err
	}
	if len(pairs) > messages.MaxTags {
		return nil, messages.Errorf(messages.Invalid, op, subject, "too many run tags: %d (limit %d)", len(pairs), messages.MaxTags)
	}
	sorted, err := Tags(level, op, subject, pairs)
	if err != nil {
		return nil, err
	}
	for _, tag := range sorted {
		if strings.HasPrefix(tag, tags.ReservedPrefix) {
			return nil, messages.Errorf(messages.Invalid, op, subject, "tag %q is reserved: keys that start with %q belong to Flow", messages.TagKey(tag), tags.ReservedPrefix)
		}
	}
	return tags.New(sorted, protected), nil
}

// RunTagChanges validates the changes in a function's request, and returns them without duplicates. The
// partition checks the total, because only it knows the inherited tags.
func RunTagChanges(level uint32, op, subject string, changes []string) ([]string, error) {
	if len(changes) == 0 {
		return nil, nil
	}
	if err := checkRunTagLevel(level, op, subject); err != nil {
		return nil, err
	}
	changes = slices.Compact(slices.Sorted(slices.Values(changes)))
	_, err := RunTags(level, op, subject, tags.Additions(changes), nil)
	return changes, err
}

func checkRunTagLevel(level uint32, op, subject string) error {
	if level < messages.LevelRunTags {
		return messages.Errorf(messages.Conflict, op, subject, "upgrade required: the network is at feature level %d, but run tags need level %d", level, messages.LevelRunTags).
			WithHint("flowcli upgrade check lists the nodes that need an upgrade")
	}
	return nil
}

// RunTags is like the function RunTags, for a call to this socket. A call without any allocates nothing.
func (t *Socket) RunTags(op string, pairs, protected []string) (*messages.RunTags, error) {
	if len(pairs) == 0 {
		return nil, nil
	}
	return RunTags(t.level, op, "socket "+t.Name, pairs, protected)
}
