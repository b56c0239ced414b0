package model

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/messages"
)

// EndpointPath is where a processor asks to be served over HTTP; empty: nowhere.
func EndpointPath(o *messages.Object) string {
	p := o.GetProcessor()
	at := strings.Trim(p.GetEndpoint(), "/")
	switch {
	case at == "" && !p.GetHasapi():
		return ""
	case at == "":
		at = o.GetName()
	}
	return "/" + at
}

// Endpoints gives the processors that ask for a path, in the order in which they got theirs. Two may ask for the same,
// since scripts for earlier releases set any text there: the first is served, so that nobody takes another's requests.
// A processor that is being deleted has given up its place, and is left out.
func Endpoints(view kv.View) []*messages.Object {
	found := slices.DeleteFunc(processorsByAge(view), func(o *messages.Object) bool { return EndpointPath(o) == "" || o.Status == Deleting })
	since := make(map[string]uint64, len(found)) // 0: from before LevelPaths, when the oldest was served
	for _, o := range found {
		if value, ok := view.Get(path(endpointSince, o.Id)); ok {
			since[o.Id] = binary.BigEndian.Uint64(value)
		}
	}
	slices.SortStableFunc(found, func(a, b *messages.Object) int { return cmp.Compare(since[a.Id], since[b.Id]) })
	return found
}

// noteEndpoint remembers that a processor has got another path. nil: there was, or is, none.
func (c *change) noteEndpoint(old, fresh *messages.Object) {
	at := EndpointPath(fresh)
	switch {
	case at == EndpointPath(old) || FeatureLevel(c) < messages.LevelPaths:
	case at == "":
		c.Delete(path(endpointSince, old.Id))
	default:
		c.Set(path(endpointSince, fresh.Id), binary.BigEndian.AppendUint64(nil, c.index))
	}
}
