package bucket

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

const opFind = "find a backup"

// Tail returns the numbers of the log's objects from first on, and the header of the last one.
func (f Folder) Tail(ctx context.Context, first uint64) (numbers []uint64, last Header, err error) {
	if numbers, err = f.Log(ctx, first, math.MaxUint64); len(numbers) > 0 && err == nil {
		last, err = f.Header(ctx, f.LogKey(numbers[len(numbers)-1]))
	}
	return numbers, last, err
}

// End returns the log's next number, and the header of its last object. The header is empty if that
// object is unusable.
func (f Folder) End(ctx context.Context) (next uint64, last Header, err error) {
	bases, err := f.Bases(ctx)
	if err != nil {
		return 0, last, err
	}
	return f.EndFrom(ctx, max(Latest(bases, time.Time{}).Number, 1))
}

// EndFrom is like End for a caller who knows that the next number is at least first.
func (f Folder) EndFrom(ctx context.Context, first uint64) (next uint64, last Header, err error) {
	numbers, last, err := f.Tail(ctx, first-1)
	if Unusable(err) {
		last, err = Header{}, nil
	}
	return slices.Max(append(numbers, first-1)) + 1, last, err
}

// Latest returns the latest base that started by a time, or the latest of all if the time is zero.
// Its number is 0 if there is none.
func Latest(bases []Base, by time.Time) (latest Base) {
	for _, b := range bases {
		if by.IsZero() || b.Time <= by.UnixMicro() {
			latest = b
		}
	}
	return latest
}

// candidate is a network that can be restored to the requested time.
type candidate struct {
	Folder
	last Header // of its last readable object
}

// replaces reports whether c descends from a claimed network, or replaced it through a series of claims.
func (c candidate) replaces(network string, successors map[string]string) bool {
	if slices.Contains(c.last.Former, network) {
		return true
	}
	for range len(successors) {
		if network = successors[network]; c.Prefix == network+"/" {
			return true
		}
	}
	return false
}

// Choose returns the folder to restore from. The store holds either one network's objects, or a folder
// for each network. Of several networks, Choose skips those that a promotion has replaced. It does not
// guess between the others, because a restored copy can run next to its original.
func Choose(ctx context.Context, store blob.Archive, by time.Time) (Folder, error) {
	all, err := networks(ctx, store)
	if err != nil {
		return Folder{}, err
	}
	var found []candidate
	var oldest int64
	successors := map[string]string{}
	for _, f := range all {
		bases, err := f.Bases(ctx)
		if err != nil {
			return f, err
		}
		if len(bases) > 0 && (oldest == 0 || bases[0].Time < oldest) {
			oldest = bases[0].Time
		}
		c := candidate{Folder: f}
		if len(all) > 1 {
			if _, c.last, err = f.EndFrom(ctx, max(Latest(bases, time.Time{}).Number, 1)); err != nil {
				return f, err
			}
			if claim, found := f.KeptClaim(ctx, f.Name()); found {
				c.last = claim
			}
		}
		if c.last.Kind == KindClaim {
			successors[c.last.Network] = c.last.Successor
		}
		if Latest(bases, by).Number > 0 {
			found = append(found, c)
		}
	}
	current := slices.DeleteFunc(slices.Clone(found), func(c candidate) bool {
		return c.last.Kind == KindClaim && slices.ContainsFunc(found, func(later candidate) bool { return later.replaces(c.last.Network, successors) })
	})
	switch {
	case len(current) == 1:
		return current[0].Folder, nil
	case len(current) > 1:
		return Folder{}, ambiguous(current)
	case oldest > 0:
		return Folder{}, messages.Errorf(messages.NotFound, opFind, "", "the oldest base backup is from %s, which is after the requested time %s", Format(oldest), Format(by.UnixMicro()))
	}
	return Folder{}, messages.Errorf(messages.NotFound, opFind, "", "there is no base backup at this address").
		WithHint("check the address; flowcli status shows whether the network has stored its first base backup")
}

// Find returns the folder of a network.
func Find(ctx context.Context, store blob.Archive, network string) (Folder, error) {
	all, err := networks(ctx, store)
	for _, f := range all {
		if f.Prefix == network+"/" {
			return f, nil
		}
		if f.Prefix != "" {
			continue
		}
		bases, err := f.Bases(ctx)
		if err != nil {
			return f, err
		}
		for _, b := range bases {
			if h, err := f.Header(ctx, f.BaseKey(b)); h.Network == network || err != nil && !Unusable(err) {
				return f, err
			}
		}
	}
	return Folder{}, cmp.Or(err, error(messages.Errorf(messages.NotFound, opFind, "", "the address has no backup of network %s, which the standby follows", network)))
}

func networks(ctx context.Context, store blob.Archive) (all []Folder, err error) {
	names, err := store.Folders(ctx)
	if slices.ContainsFunc(names, func(name string) bool { return name+"/" == logFolder || name+"/" == baseFolder }) {
		return []Folder{{Store: store}}, nil
	}
	for _, name := range names {
		all = append(all, FolderOf(store, name))
	}
	return all, storeError("list", "backups", err)
}

func ambiguous(all []candidate) error {
	var each []string
	for _, c := range all {
		text := strings.TrimSuffix(c.Prefix, "/")
		if c.last.Time > 0 {
			text += fmt.Sprintf(" (last written %s)", Format(c.last.Time))
		}
		each = append(each, text)
	}
	return messages.Errorf(messages.Conflict, opFind, "", "the address has backups of %d networks: %s", len(all), strings.Join(each, ", ")).
		WithHint("choose one by appending /ID to the address's path")
}

// Format formats a time in Unix microseconds, in a form that --at accepts.
func Format(micros int64) string { return time.UnixMicro(micros).UTC().Format(time.RFC3339Nano) }
