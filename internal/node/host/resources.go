package host

import (
	"bufio"
	"os"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/messages"
)

// Measure fills in what the machine has, and how much of it is used.
func Measure(c config.Config, info *messages.NodeInfo, disk func() (free, total uint64)) {
	free, total := disk()
	info.Disksize, info.Diskusage = int64(total), int64(total-free)
	info.Memsize, info.Freemem = memory()
	if info.Memsize > 0 {
		info.Memused = float64(100 * (info.Memsize - info.Freemem) / info.Memsize)
	}
	info.Memsize = OfferedMemory(c)
	info.Freemem = min(info.Freemem, info.Memsize)
	if b, err := os.ReadFile("/proc/loadavg"); err == nil {
		first, _, _ := strings.Cut(string(b), " ")
		info.Cpuload, _ = strconv.ParseFloat(first, 64)
	}
}

// OfferedMemory is the bytes that workers are placed by; 0: not known.
func OfferedMemory(c config.Config) int64 {
	if c.Memory > 0 {
		return c.Memory
	}
	total, _ := memory()
	// A container sees its own cgroup as the root (cgroup_namespaces(7)); without a limit the file says "max".
	text, _ := os.ReadFile("/sys/fs/cgroup/memory.max")
	if limit, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil {
		return min(total, limit)
	}
	return total
}

// memory gives the machine's bytes in all and those that are free; 0 where the
// system does not tell.
func memory() (total, free int64) {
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
