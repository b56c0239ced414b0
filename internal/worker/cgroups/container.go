package cgroups

import (
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// Container reads the cgroups around this process, such as those of a container or a systemd unit. It
// supports both versions (docs.kernel.org, admin-guide/cgroup-v2 and cgroup-v1). A missing file sets no
// limit, so a Container also works on other systems.
type Container struct {
	root fs.FS
	// Each list has the process's own cgroup, and then its visible ancestors.
	memory, cpu []string
}

// OwnContainer finds the cgroups of this process.
func OwnContainer() Container { return ContainerIn(os.DirFS("/")) }

// ContainerIn is like OwnContainer, but reads the files below a root.
func ContainerIn(root fs.FS) Container {
	c := Container{root: root}
	own, mounts := c.read("/proc/self", "cgroup"), c.read("/proc/self", "mountinfo")
	lineage := func(controller string) (dirs []string) {
		dir, point := groupOf(controller, own, mounts)
		if dir == "" {
			dir, point = groupOf("", own, mounts)
		}
		for ; dir != "" && dir != point; dir = filepath.Dir(dir) {
			dirs = append(dirs, dir)
		}
		if point != "" {
			dirs = append(dirs, point)
		}
		return dirs
	}
	c.memory, c.cpu = lineage("memory"), lineage("cpu")
	return c
}

// CPUs returns how many of the machine's CPUs the quotas allow, rounded up.
func (c Container) CPUs(machine int) int {
	for _, dir := range c.cpu {
		for _, limit := range []string{c.read(dir, "cpu.max"), c.read(dir, "cpu.cfs_quota_us") + " " + c.read(dir, "cpu.cfs_period_us")} {
			var quota, period int
			if _, err := fmt.Sscan(limit, &quota, &period); err == nil && quota > 0 && period > 0 {
				machine = min(machine, (quota+period-1)/period)
			}
		}
	}
	return machine
}

// unlimited is below the value that version 1 reports for no limit, which depends on the page size.
const unlimited = math.MaxInt64 / 2

// Memory returns the lowest memory limit in bytes, or 0 if there is none. used omits the cache of files,
// which the kernel frees before it kills a process.
func (c Container) Memory() (limit, used int64) {
	for _, dir := range c.memory {
		stat := c.read(dir, "memory.stat")
		most := number(c.read(dir, "memory.max"))
		taken := number(c.read(dir, "memory.current")) - counter(stat, "active_file") - counter(stat, "inactive_file")
		if usage := c.read(dir, "memory.usage_in_bytes"); usage != "" { // version 1
			most = counter(stat, "hierarchical_memory_limit")
			taken = number(usage) - counter(stat, "total_active_file") - counter(stat, "total_inactive_file")
		}
		if most > 0 && most < unlimited && (limit == 0 || most <= limit) { // an ancestor also counts the siblings
			limit, used = most, min(max(taken, 0), most)
		}
	}
	return limit, used
}

// oomKills returns how many processes of the cgroup the kernel has killed for lack of memory.
func (c Container) oomKills() int64 {
	for _, dir := range c.memory {
		if events := c.read(dir, "memory.events") + c.read(dir, "memory.oom_control"); events != "" {
			return counter(events, "oom_kill")
		}
	}
	return 0
}

func (c Container) read(dir, file string) string {
	text, _ := fs.ReadFile(c.root, filepath.ToSlash(filepath.Join(".", dir, file)))
	return strings.TrimSpace(string(text))
}

// counter returns a value from a text of "NAME NUMBER" lines, or 0.
func counter(text, name string) int64 {
	for line := range strings.Lines(text) {
		if value, ok := strings.CutPrefix(strings.TrimSpace(line), name+" "); ok {
			return number(value)
		}
	}
	return 0
}

// number returns 0 for any other text, such as "max".
func number(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}
