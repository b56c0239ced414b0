package cgroups

import (
	"fmt"
	"testing"
	"testing/fstest"
)

const (
	mib = 1 << 20

	unifiedMount = "30 20 0:26 / /sys/fs/cgroup ro - cgroup2 cgroup rw\n"
	// Under version 1, an engine mounts the container's own groups.
	engineMounts = "31 20 0:27 /docker/1f /sys/fs/cgroup/memory ro - cgroup cgroup rw,memory\n" +
		"32 20 0:28 /docker/1f /sys/fs/cgroup/cpu,cpuacct ro - cgroup cgroup rw,cpu,cpuacct\n"
	engineGroups = "4:memory:/docker/1f\n2:cpu,cpuacct:/docker/1f\n0::/\n"
	hostMount    = "21 20 0:27 / /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n"
)

// fakeSystem returns a file system with the given files below /sys/fs/cgroup.
func fakeSystem(own, mounts string, files map[string]any) fstest.MapFS {
	root := fstest.MapFS{"proc/self/cgroup": {Data: []byte(own)}, "proc/self/mountinfo": {Data: []byte(mounts)}}
	for name, text := range files {
		root["sys/fs/cgroup/"+name] = &fstest.MapFile{Data: fmt.Appendln(nil, text)}
	}
	return root
}

func TestAContainerHasItsOwnLimits(t *testing.T) {
	version1 := func(limit int64, quota int) map[string]any {
		return map[string]any{"cpu,cpuacct/cpu.cfs_quota_us": quota, "cpu,cpuacct/cpu.cfs_period_us": 100000, "memory/memory.usage_in_bytes": 200 * mib,
			"memory/memory.stat": fmt.Sprintf("inactive_file 1\nhierarchical_memory_limit %d\ntotal_inactive_file %d\ntotal_active_file %d", limit, 90*mib, 10*mib)}
	}
	for _, c := range []struct {
		name, own, mounts string
		files             map[string]any
		cpus              int
		limit, used       int64
	}{
		{"no cgroups", "", "", nil, 8, 0, 0},
		{"version 1", engineGroups, engineMounts, version1(256*mib, 150000), 2, 256 * mib, 100 * mib},
		{"version 1 over the host's mount", engineGroups, hostMount + engineMounts, version1(256*mib, 150000), 2, 256 * mib, 100 * mib},
		{"version 1 without limits", engineGroups, engineMounts, version1(9223372036854771712, -1), 8, 0, 0},
		{"version 2", "0::/\n", unifiedMount, map[string]any{"cpu.max": "25000 100000", "memory.max": 256 * mib, "memory.current": 200 * mib,
			"memory.stat": fmt.Sprintf("inactive_file %d\nactive_file %d", 90*mib, 10*mib)}, 1, 256 * mib, 100 * mib},
		{"version 2 without limits", "0::/\n", unifiedMount, map[string]any{"cpu.max": "max 100000", "memory.max": "max", "memory.current": mib}, 8, 0, 0},
		{"a slice below its unit's limits", "0::/slice/unit\n", unifiedMount, map[string]any{
			"slice/cpu.max": "300000 100000", "slice/memory.max": 64 * mib, "slice/memory.current": 30 * mib,
			"slice/unit/cpu.max": "1600000 100000", "slice/unit/memory.max": 128 * mib, "slice/unit/memory.current": 10 * mib}, 3, 64 * mib, 30 * mib},
		{"invalid quotas", "0::/slice/unit\n", unifiedMount, map[string]any{"cpu.max": "0 100000", "slice/cpu.max": "100000 0", "slice/unit/cpu.max": "700000 100000"}, 7, 0, 0},
	} {
		container := ContainerIn(fakeSystem(c.own, c.mounts, c.files))
		if limit, used := container.Memory(); limit != c.limit || used != c.used || container.CPUs(8) != c.cpus {
			t.Errorf("%s: got %d CPUs, and %d of %d bytes", c.name, container.CPUs(8), used, limit)
		}
	}
}

func TestEachOOMKillExplainsOneDeath(t *testing.T) {
	for events, root := range map[string]fstest.MapFS{
		"memory/memory.oom_control": fakeSystem(engineGroups, engineMounts, map[string]any{"memory/memory.usage_in_bytes": 1, "memory/memory.stat": "hierarchical_memory_limit 268435456"}),
		"memory.events":             fakeSystem("0::/flow-node\n", unifiedMount, map[string]any{"memory.max": 256 * mib}),
	} {
		kills := &OOMKills{Container: ContainerIn(root)}
		expect := func(what string, total, atStart int64, want string) {
			root["sys/fs/cgroup/"+events] = &fstest.MapFile{Data: fmt.Appendf(nil, "oom_kill_disable 0\noom_kill %d\n", total)}
			if got := kills.Explain(atStart); got != want {
				t.Errorf("%s, %s: got %q", events, what, got)
			}
		}
		const memory = "the node's container ran out of memory (limit 256 MiB)"
		expect("a kill before the start", 3, 3, "")
		expect("a kill after the start", 4, 3, memory)
		expect("another process of that time", 4, 3, "")
		expect("the first of two kills", 6, 3, memory)
		expect("the second", 6, 4, memory)
	}
}
