package placement

import "github.com/elasticcode/flow/messages"

// Misfit is the first requirement of a want that a host fails. A higher value is closer to fitting.
type Misfit int

// The requirements, in the order in which they are checked.
const (
	OtherNode Misfit = iota // the want is pinned to another node
	OtherScheduler
	SharedProcess
	NotApart
	NoLabel
	LittleMemory
	NoResource
	Fits
)

// Misfit returns the reason why a host cannot take a slot of a want, or Fits.
func (w Want) Misfit(h Host) Misfit {
	switch {
	case w.Pinned && w.Pin != h.Node:
		return OtherNode
	case w.Scheduler != h.Scheduler:
		return OtherScheduler
	case w.OwnProcess && h.InProcess:
		return SharedProcess
	case w.Apart && !h.Apart:
		return NotApart
	case !HasAll(h.Labels, w.Needs):
		return NoLabel
	case h.Memory > 0 && w.Memory > h.Memory:
		return LittleMemory
	case messages.WorkersThatFit(w.Resources, h.Resources) == 0:
		return NoResource
	}
	return Fits
}

// Most returns how many slots of a want can run concurrently on a host.
func (w Want) Most(h Host) int {
	if w.Misfit(h) != Fits {
		return 0
	}
	most := h.CPUs
	if w.Size != 0 {
		most = max(h.CPUs*1000/w.Size, min(h.CPUs, 1))
	}
	most = min(most, messages.WorkersThatFit(w.Resources, h.Resources))
	if w.Memory > 0 && h.Memory > 0 {
		return int(min(int64(most), h.Memory/w.Memory))
	}
	return most
}
