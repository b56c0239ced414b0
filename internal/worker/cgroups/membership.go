package cgroups

import (
	"path/filepath"
	"slices"
	"strings"
)

// groupOf returns the directory of this process's cgroup for a controller, or in the unified
// hierarchy, and the mount point that contains it. It returns "" if none is visible. own and mounts are
// the texts of /proc/self/cgroup and /proc/self/mountinfo.
func groupOf(controller, own, mounts string) (dir, point string) {
	path := ""
	for line := range strings.Lines(own) { // 8:pids:/some/group, and 0::/some/group
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(fields) == 3 && slices.Contains(strings.Split(fields[1], ","), controller) {
			path = fields[2]
		}
	}
	for line := range strings.Lines(mounts) { // 40 32 0:37 ROOT POINT rw,relatime shared:1 - cgroup cgroup rw,pids
		mount, system, _ := strings.Cut(line, " - ")
		fields, kind := strings.Fields(mount), strings.Fields(system)
		if len(fields) < 5 || len(kind) < 3 {
			continue
		}
		hasController := kind[0] == "cgroup2" && controller == "" ||
			kind[0] == "cgroup" && controller != "" && slices.Contains(strings.Split(kind[2], ","), controller)
		below, err := filepath.Rel(fields[3], path)
		if !hasController || path == "" || err != nil || !filepath.IsLocal(below) {
			continue
		}
		if point == "" || point == fields[4] { // a later mount hides an earlier one at the same point
			dir, point = filepath.Join(fields[4], below), fields[4]
		}
	}
	return dir, point
}
