package placement

// Misfit is the first condition of a want that a host does not meet. A later one is nearer to fitting.
type Misfit int

// The conditions, in the order in which they are checked.
const (
	OtherNode Misfit = iota // the want is pinned elsewhere
	OtherScheduler
	NotApart
	NoLabel
	LittleMemory
	Fits
)

// Misfit says why a host can take no slot of a want, or that it Fits.
func (w Want) Misfit(h Host) Misfit {
	switch {
	case w.Pinned && w.Pin != h.Node:
		return OtherNode
	case w.Scheduler != h.Scheduler:
		return OtherScheduler
	case w.Apart && !h.Apart:
		return NotApart
	case !HasAll(h.Labels, w.Needs):
		return NoLabel
	case h.Memory > 0 && w.Memory > h.Memory:
		return LittleMemory
	}
	return Fits
}

// Most is how many slots of a want could run on a host at the same time.
func (w Want) Most(h Host) int {
	if w.Misfit(h) != Fits {
		return 0
	}
	most := h.CPUs
	if w.Size != 0 {
		most = max(h.CPUs*1000/w.Size, min(h.CPUs, 1))
	}
	if w.Memory > 0 && h.Memory > 0 {
		return int(min(int64(most), h.Memory/w.Memory))
	}
	return most
}
