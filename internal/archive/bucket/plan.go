package bucket

import (
	"context"
	"math"
)

// Plan describes how far a restore gets, according to listings and headers. It needs no private key.
// Restores, standbys and the writer all read the log through a plan, so that they agree on its contents.
type Plan struct {
	// Log has the consecutive numbers of the objects to read. A restore stops at a start or a claim.
	Log []uint64
	// End is the last object that can be applied, or the starting position if there is none.
	End Position
	// Problem is set if the base is unusable, or if the log continues after a missing object.
	Problem error
}

// Plan plans a restore that continues after a position.
func (f Folder) Plan(ctx context.Context, from Position) (Plan, error) {
	return f.plan(ctx, from, math.MaxUint64)
}

// PlanBase plans a restore that starts with a base, and also returns the base's header. If the base is
// unusable, the header and the plan's end are empty.
func (f Folder) PlanBase(ctx context.Context, base Base) (Header, Plan, error) {
	return f.planBase(ctx, base, math.MaxUint64)
}

func (f Folder) planBase(ctx context.Context, base Base, limit uint64) (Header, Plan, error) {
	h, err := f.Header(ctx, f.BaseKey(base))
	if Unusable(err) {
		return Header{}, Plan{Problem: err}, nil
	} else if err != nil {
		return h, Plan{}, err
	}
	p, err := f.plan(ctx, Position{h.Generation, base.Number - 1, base.Time}, limit)
	return h, p, err
}

// plan ignores the objects from the number limit on. It normally reads only the last header, which names
// the latest start.
func (f Folder) plan(ctx context.Context, from Position, limit uint64) (p Plan, err error) {
	p.End = from
	if p.Log, err = f.Log(ctx, from.Number+1, limit); err != nil {
		return p, err
	}
	last := from.Number
	for i, number := range p.Log {
		if number != last+1 {
			p.Log, p.Problem = p.Log[:i], Missing(f.LogKey(last+1))
			break
		}
		last = number
	}
	for last > from.Number {
		switch h, err := f.Header(ctx, f.LogKey(last)); {
		case Unusable(err) || h.Kind == KindClaim:
			last--
		case err != nil:
			return p, err
		case h.Start > from.Number:
			last = min(h.Start, last) - 1
		case !h.Generation.Matches(from.Generation):
			return p, nil
		default:
			p.End = Position{h.Generation, last, h.Time}
			return p, nil
		}
	}
	return p, nil
}
