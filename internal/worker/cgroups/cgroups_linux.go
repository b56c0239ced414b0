//go:build !portable

package cgroups

import (
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/elasticcode/flow/internal/worker/proctree"
	"github.com/elasticcode/flow/messages"
)

// Groups manages the cgroups that limit each worker and its descendants. A system has either one
// hierarchy with all controllers, or one for each (docs.kernel.org, admin-guide/cgroup-v2 and
// cgroup-v1).
type Groups struct {
	bounds Bounds
	trees  []tree
	builds string // the group of builds
}

// tree is a cgroup hierarchy that contains workers' groups.
type tree struct {
	dir    string            // the parent of workers' groups
	home   string            // the group of the node's own processes
	bounds map[string]string // limits by control file
}

const (
	nodesGroup   = "flow-node"    // a sibling of workers' groups, since a group cannot have both processes and children
	buildsGroup  = "flow-builds-" // followed by a hash of the data directory, so that a restarted node finds it
	workersGroup = "flow-worker-"
	swap         = "memory.swap.max" // missing on kernels without swap

	minMemory   = 16 << 20 // about what an idle interpreter uses
	maxEmptying = 100 * time.Millisecond
)

// New sets up cgroups for the node with the given data directory. It returns nil if there are
// no limits.
func New(b Bounds, data string) (*Groups, error) {
	if b == (Bounds{}) {
		return nil, nil
	}
	if b.Memory < 0 || b.Processes < 0 {
		return nil, messages.Errorf(messages.Invalid, "start node", "--worker-memory, --worker-processes", "limits cannot be negative; use 0 for no limit")
	}
	if b.Memory > 0 && b.Memory < minMemory {
		return nil, messages.Errorf(messages.Invalid, "start node", "--worker-memory", "%d bytes is too little memory to start a worker", b.Memory).
			WithHint("the minimum is %dMiB; a number without a unit means bytes", minMemory>>20)
	}
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return nil, b.refused(err)
	}
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return nil, b.refused(err)
	}
	id := fnv.New64a()
	_, _ = id.Write([]byte(data)) // never fails
	g := &Groups{bounds: b, builds: buildsGroup + strconv.FormatUint(id.Sum64(), 16)}
	if g.trees, err = b.trees(string(own), string(mounts)); err != nil {
		return nil, b.refused(err)
	}
	if err := g.Make(g.builds); err != nil {
		return nil, b.refused(err)
	}
	if err := g.Bound(g.builds); err != nil {
		return nil, b.refused(err)
	}
	return g, nil
}

func (b Bounds) refused(err error) error {
	return messages.Errorf(messages.Invalid, "start node", "--worker-memory, --worker-processes", "cannot create cgroups for workers: %v", err).
		WithHint(`run the node in its own cgroup: set "Delegate=yes" and "ProtectControlGroups=no" in its systemd unit, or in a shell run: systemd-run --user --scope -p Delegate=yes flow-node …`)
}

// trees finds the hierarchies for workers' groups from the node's cgroup and mount lists in /proc.
func (b Bounds) trees(own, mounts string) ([]tree, error) {
	dir, _ := groupOf("", own, mounts)
	offered, _ := os.ReadFile(filepath.Join(dir, "cgroup.controllers")) // missing without cgroup v2
	var wanted []string
	bounds := map[string]string{}
	if b.Memory > 0 {
		wanted = append(wanted, "memory")
		bounds["memory.max"] = strconv.FormatInt(b.Memory, 10)
		bounds["memory.oom.group"] = "1" // a partly killed worker is unusable
		bounds[swap] = "0"
	}
	if b.Processes > 0 {
		wanted = append(wanted, "pids")
		bounds["pids.max"] = strconv.Itoa(b.Processes)
	}
	if dir != "" && !slices.ContainsFunc(wanted, func(c string) bool { return !slices.Contains(strings.Fields(string(offered)), c) }) {
		t, err := divide(dir, wanted)
		t.bounds = bounds
		return []tree{t}, err
	}
	var all []tree
	for _, controller := range wanted {
		dir, _ := groupOf(controller, own, mounts)
		if dir == "" {
			return nil, fmt.Errorf("cgroup controller %q is not available; enable it on this machine", controller)
		}
		t := tree{dir: dir, home: dir, bounds: map[string]string{"pids.max": bounds["pids.max"]}}
		if controller == "memory" {
			t.bounds = map[string]string{"memory.limit_in_bytes": bounds["memory.max"]}
		}
		all = append(all, t)
	}
	return all, nil
}

// divide prepares the node's cgroup for child groups. It must contain no other processes.
func divide(dir string, controllers []string) (tree, error) {
	if filepath.Base(dir) == nodesGroup { // an earlier node of this service already did
		dir = filepath.Dir(dir)
	}
	t := tree{dir: dir, home: filepath.Join(dir, nodesGroup)}
	if err := makeDir(t.home); err != nil {
		return t, err
	}
	if err := enterGroup(t.home); err != nil {
		return t, err
	}
	err := write(dir, "cgroup.subtree_control", "+"+strings.Join(controllers, " +"))
	if errors.Is(err, syscall.EBUSY) {
		return t, fmt.Errorf("the node needs a cgroup of its own, but shares its cgroup %s with other processes", dir)
	}
	return t, err
}

// Builds returns the encoded paths of the group for all isolated builds. They share the limits of
// one worker.
func (g *Groups) Builds() string {
	if g == nil {
		return ""
	}
	return g.Paths(g.builds)
}

// Close removes the groups that belong to the node.
func (g *Groups) Close() error {
	if g == nil {
		return nil
	}
	return g.Remove(g.builds)
}

// Paths encodes what a watchdog needs to start a program in a group: for each hierarchy, the group's
// directory and the one to return to.
func (g *Groups) Paths(name string) string {
	if g == nil {
		return ""
	}
	var lines []string
	for _, t := range g.trees {
		lines = append(lines, filepath.Join(t.dir, name), t.home)
	}
	return strings.Join(lines, "\n")
}

// Name returns the name of a worker's group.
func Name(m proctree.Mark) string { return workersGroup + m.String() }

// Limits returns the limits of each worker. g may be nil.
func (g *Groups) Limits() Bounds {
	if g == nil {
		return Bounds{}
	}
	return g.bounds
}

// Make creates a group.
func (g *Groups) Make(name string) error {
	if g == nil {
		return nil
	}
	for _, t := range g.trees {
		if err := makeDir(filepath.Join(t.dir, name)); err != nil {
			return err
		}
	}
	return nil
}

// Bound sets a group's limits. It is called after the watchdog has started the interpreter and left
// the group.
func (g *Groups) Bound(name string) error {
	if g == nil {
		return nil
	}
	for _, t := range g.trees {
		for file, value := range t.bounds {
			if err := write(filepath.Join(t.dir, name), file, value); err != nil && (file != swap || !errors.Is(err, os.ErrNotExist)) {
				return err
			}
		}
	}
	return nil
}

// Remove removes the group of a worker that has exited.
func (g *Groups) Remove(name string) error {
	if g == nil {
		return nil
	}
	var failed error
	for _, t := range g.trees {
		if err := removeGroup(filepath.Join(t.dir, name)); err != nil && !errors.Is(err, os.ErrNotExist) {
			failed = err
		}
	}
	return failed
}

// removeGroup retries briefly, since a killed process stays in its group until the kernel has
// cleaned it up.
func removeGroup(dir string) error {
	for wait := time.Millisecond; ; wait *= 2 {
		err := os.Remove(dir)
		if !errors.Is(err, syscall.EBUSY) || wait > maxEmptying {
			return err
		}
		time.Sleep(wait)
	}
}

// OOMMessage returns a message if a worker was killed for exceeding its memory limit.
func (g *Groups) OOMMessage(name string) string {
	if g == nil || g.bounds.Memory == 0 || g.OOMKills(name) == 0 {
		return ""
	}
	return g.bounds.MemoryExcess()
}

// OOMKills counts the processes that were killed at a group's memory limit.
func (g *Groups) OOMKills(name string) int64 {
	return g.count(name, "oom_kill", "memory.events", "memory.oom_control")
}

// Of returns the groups that a process is in, such as a container's. Their name is "", and they serve only
// for reading counters. It omits the groups that this process cannot see.
func Of(pid int, b Bounds) *Groups {
	own, _ := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "cgroup")) // an exited process has none
	mounts, _ := os.ReadFile("/proc/self/mountinfo")
	g := &Groups{bounds: b}
	for _, controller := range []string{"", "memory", "pids"} {
		if dir, _ := groupOf(controller, string(own), string(mounts)); dir != "" {
			g.trees = append(g.trees, tree{dir: dir})
		}
	}
	return g
}

// Refused counts how often a worker could not start a process or a thread.
func (g *Groups) Refused(name string) int64 { return g.count(name, "max", "pids.events") }

// count sums a counter over a group's files with "NAME NUMBER" lines. Each hierarchy has some of
// the files.
func (g *Groups) count(name, event string, files ...string) (sum int64) {
	for _, t := range g.trees {
		for _, file := range files {
			text, _ := os.ReadFile(filepath.Join(t.dir, name, file)) // a missing file counts as 0
			sum += counter(string(text), event)
		}
	}
	return sum
}

// StartIn starts a program in the encoded groups. This process enters them and leaves again,
// so that the program never runs outside them.
func StartIn(groupPaths string, start func() error) error {
	if err := EnterAll(groupPaths); err != nil {
		return err
	}
	err := start()
	for _, home := range DecodeGroupPaths(groupPaths, 1) {
		err = errors.Join(err, enterGroup(home))
	}
	return err
}

// EnterAll moves this process into the encoded groups.
func EnterAll(groupPaths string) error {
	for _, dir := range DecodeGroupPaths(groupPaths, 0) {
		if err := enterGroup(dir); err != nil {
			return err
		}
	}
	return nil
}

// DecodeGroupPaths decodes the groups to enter (0), or those to return to (1).
func DecodeGroupPaths(groupPaths string, which int) (dirs []string) {
	for i, dir := range strings.Split(groupPaths, "\n") {
		if groupPaths != "" && i%2 == which {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// Seal prevents new processes in the encoded groups, so that even a fork bomb can be killed.
func Seal(groupPaths string) {
	for _, dir := range DecodeGroupPaths(groupPaths, 0) {
		_ = write(dir, "pids.max", "0") // the pids controller may not be in use
	}
}

// Enter moves a process into a worker's group.
func (g *Groups) Enter(name string, pid int) error {
	return moveToGroups(DecodeGroupPaths(g.Paths(name), 0), pid)
}

// Leave moves a process from a worker's group to the node's. Its memory stays charged to that group.
func (g *Groups) Leave(name string, pid int) error {
	return moveToGroups(DecodeGroupPaths(g.Paths(name), 1), pid)
}

func moveToGroups(dirs []string, pid int) error {
	for _, dir := range dirs {
		if err := write(dir, "cgroup.procs", strconv.Itoa(pid)); err != nil {
			return err
		}
	}
	return nil
}

// enterGroup moves this process, with its threads, into a group.
func enterGroup(dir string) error { return write(dir, "cgroup.procs", "0") }

func makeDir(dir string) error {
	if err := os.Mkdir(dir, 0o755); err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	return nil
}

// write writes to an existing file. os.WriteFile would try to create it.
func write(dir, file, value string) error {
	f, err := os.OpenFile(filepath.Join(dir, file), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(value)
	return errors.Join(err, f.Close())
}
