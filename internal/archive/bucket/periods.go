package bucket

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/blob"
)

// Period is the range of times that one base and the log after it can restore, according to the
// objects' names and headers. Times are in Unix microseconds.
type Period struct {
	Key         string // of the base
	Network     string
	Recipients  []string
	From, Until int64
	Ending      string // why the network has no later period, if it was replaced or has stopped
	Problem     error  // set if the base is unusable; Until is then 0
}

// Periods returns the periods of all networks in a store, newest first. It needs no private key.
func Periods(ctx context.Context, store blob.Archive) (all []Period, err error) {
	folders, err := networks(ctx, store)
	if err != nil {
		return nil, err
	}
	for _, f := range folders {
		some, err := f.periods(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	slices.SortStableFunc(all, func(a, b Period) int { return cmp.Compare(b.From, a.From) })
	return all, nil
}

func (f Folder) periods(ctx context.Context) ([]Period, error) {
	bases, err := f.Bases(ctx)
	if err != nil || len(bases) == 0 {
		return nil, err
	}
	all, next := make([]Period, len(bases)), noLaterBase
	for i, base := range slices.Backward(bases) {
		if all[i], err = f.period(ctx, base, next); err != nil {
			return nil, err
		}
		next = base
	}
	latest := &all[len(all)-1]
	_, last, err := f.End(ctx)
	if err == nil && last.Kind != KindClaim {
		last, err = f.Stopped(ctx, max(last.Time, latest.From))
	}
	latest.Ending = last.Ending()
	return all, err
}

var noLaterBase = Base{Number: math.MaxUint64}

// Reach returns the latest time that can be restored from a base, or 0 if the base is unusable.
func (f Folder) Reach(ctx context.Context, base Base) (int64, error) {
	p, err := f.period(ctx, base, noLaterBase)
	return p.Until, err
}

func (f Folder) period(ctx context.Context, base, next Base) (Period, error) {
	p := Period{Key: f.BaseKey(base), Network: strings.TrimSuffix(f.Prefix, "/"), From: base.Time}
	first, plan, err := f.planBase(ctx, base, next.Number)
	if first.Kind == "" {
		p.Problem = plan.Problem
	} else {
		p.Network, p.Recipients, p.Until = first.Network, first.Recipients, max(base.Time, plan.End.Time)
	}
	return p, err
}
