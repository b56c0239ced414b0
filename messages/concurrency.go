package messages

import (
	"fmt"
	"strconv"
	"strings"
)

// MaxConcurrency is the maximum concurrency of a processor, and the default with Auto.
const MaxConcurrency = 4096

// MaxNodeConcurrency is the maximum of a project's setting concurrency, and of a node's --concurrency.
const MaxNodeConcurrency = 50_000

// The values of ProcessorDemand.Limit, besides the statuses of a processor.
const (
	LimitConcurrency = "concurrency"
	LimitQuota       = "quota"
	LimitNodes       = "nodes"

	LimitNodeConcurrency = "node_concurrency"
)

// The keys of SchedulerDemand that are not named resources.
const (
	DemandCPU    = "cpu"
	DemandMemory = "memory"
)

// RequestedSlots returns the number of slots that a processor requests while it runs.
func (p *Processor) RequestedSlots() int32 {
	if p.GetAuto() {
		return p.Target
	}
	return p.GetConcurrency()
}

// SharesProcesses reports whether a processor has the setting concurrency, and no limit that gives
// every call a process of its own.
func (p *Processor) SharesProcesses() bool {
	return p.GetNodeConcurrency() > 0 && p.CanShareProcesses()
}

// CanShareProcesses reports whether the setting concurrency would let a processor's calls share processes.
func (p *Processor) CanShareProcesses() bool {
	return p.GetMemory() == 0 && p.GetCputime() == 0 && p.GetLostAfter() == 0 && len(p.GetResources()) == 0
}

// LimitsCalls reports whether Concurrency limits a processor's running calls. With shared processes,
// automatic concurrency has no maximum unless it names one.
func (p *Processor) LimitsCalls() bool {
	return !p.SharesProcesses() || !p.Auto || p.Concurrency < MaxConcurrency
}

// ConcurrencyText returns a processor's concurrency in the form that ParseConcurrency accepts.
func (p *Processor) ConcurrencyText() string {
	switch {
	case !p.GetAuto():
		return strconv.Itoa(int(p.GetConcurrency()))
	case p.Concurrency == 0 || p.Concurrency == MaxConcurrency:
		return "auto"
	}
	return fmt.Sprintf("auto:%d", p.Concurrency)
}

// ParseConcurrency parses a number, "auto" or "auto:MAX". It does not check the range of a plain number.
func ParseConcurrency(text string) (concurrency int32, auto bool, err error) {
	text = strings.ToLower(text)
	if text == "auto" {
		return MaxConcurrency, true, nil
	}
	number, auto := strings.CutPrefix(text, "auto:")
	n, err := strconv.ParseInt(number, 10, 32)
	if err != nil || n < 0 || auto && (n < 1 || n > MaxConcurrency) {
		return 0, false, fmt.Errorf("value must be an integer from 1 to %d, auto, or auto:MAX such as auto:50", MaxConcurrency)
	}
	return int32(n), auto, nil
}
