package host

import (
	"bufio"
	"os"
	"runtime"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/worker/cgroups"
	"github.com/elasticcode/flow/messages"
)

// Measure fills in what the machine or its container has, and how much of it is used.
func Measure(c config.Config, info *messages.NodeInfo, disk func() (free, total uint64)) {
	free, total := disk()
	info.Disksize, info.Diskusage = int64(total), int64(total-free)
	container := cgroups.OwnContainer()
	info.Memsize, info.Freemem = memory(container)
	if info.Memsize > 0 {
		info.Memused = float64(100 * (info.Memsize - info.Freemem) / info.Memsize)
	}
	info.Memsize = OfferedMemory(c)
	info.Freemem = min(info.Freemem, info.Memsize)
	if b, err := os.ReadFile("/proc/loadavg"); err == nil {
		first, _, _ := strings.Cut(string(b), " ")
		load, _ := strconv.ParseFloat(first, 64)
		// Only the machine has a load average, so a container reports the share of its CPUs.
		info.Cpuload = load * float64(container.CPUs(runtime.NumCPU())) / float64(runtime.NumCPU())
	}
}

// OfferedMemory is the bytes that workers are placed by; 0: not known.
func OfferedMemory(c config.Config) int64 {
	if c.Memory > 0 {
		return c.Memory
	}
	total, _ := memory(cgroups.OwnContainer())
	return total
}

// memory returns the total and the free bytes of the container, or of the machine if that has fewer.
func memory(container cgroups.Container) (total, free int64) {
	total, free = machineMemory()
	if limit, used := container.Memory(); limit > 0 && limit < total {
		return limit, min(free, limit-used)
	}
	return total, free
}

// machineMemory gives the machine's bytes in all and those that are free; 0 where the
// system does not tell.
func machineMemory() (total, free int64) {
	f, err := os.Open("/proc/meminfo")
	if err != nil {
		return 0, 0
	}
	defer f.Close()
	for lines := bufio.NewScanner(f); lines.Scan(); {
		fields := strings.Fields(lines.Text())
		if len(fields) < 2 {
			continue
		}
		kib, _ := strconv.ParseInt(fields[1], 10, 64)
		switch fields[0] {
		case "MemTotal:":
			total = kib << 10
		case "MemAvailable:":
			free = kib << 10
		}
	}
	return total, free
}
