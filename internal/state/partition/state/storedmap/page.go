package storedmap

import (
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/mapkey"
)

// Page returns the first entries of a range, whose keys are in. The values in old replace the stored
// ones. The head may be nil.
func (h *Head) Page(view kv.View, r *messages.MapRange, in mapkey.Interval, old map[string]string) *messages.MapPage {
	page, index := &messages.MapPage{}, h.Index(r.GetMap())
	if index < 0 || in.From >= in.To {
		return page
	}
	limit, size := messages.MaxMapPage, 0
	if r.Limit > 0 {
		limit = min(limit, int(r.Limit))
	}
	add := func(key, value string) {
		if value == "" {
			return
		}
		if page.More = len(page.Entries) == limit || size >= messages.MaxMapPageBytes; !page.More {
			e := &messages.MapEntry{Key: mapkey.Decode([]byte(key)), Value: value}
			page.Entries, size = append(page.Entries, e), size+len(e.Key)+len(e.Value)
		}
	}
	if r.Key != "" && len(old) == 0 { // cheaper than a scan
		value, _ := view.Get(h.entryKey(index, in.From))
		add(in.From, string(value))
		return page
	}
	scan, changed := view.Scan, slices.Sorted(maps.Keys(old))
	if r.Reverse {
		scan = view.ScanBack
		slices.Reverse(changed)
	}
	for at, value := range scan(h.entryKey(index, in.From), h.entryKey(index, in.To)) {
		key := string(at[keyAt:])
		if _, replaced := old[key]; replaced {
			continue
		}
		for ; len(changed) > 0 && (changed[0] < key) != r.Reverse; changed = changed[1:] {
			add(changed[0], old[changed[0]])
		}
		if add(key, string(value)); page.More {
			return page
		}
	}
	for _, key := range changed {
		add(key, old[key])
	}
	return page
}
