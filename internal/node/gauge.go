package node

import (
	"bufio"
	"context"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/messages"
)

// measurePause is how often a node looks at its memory, disk and load. What it
// finds is told only when it has changed much: an idle network is idle.
const measurePause = time.Minute

// gauge fills in what the machine has, and how much of it is used.
func (c Config) gauge(info *messages.NodeInfo, disk func() (free, total uint64)) {
	free, total := disk()
	info.Disksize, info.Diskusage = int64(total), int64(total-free)
	info.Memsize, info.Freemem = memory()
	if info.Memsize > 0 {
		info.Memused = float64(100 * (info.Memsize - info.Freemem) / info.Memsize)
	}
	info.Memsize = c.offeredMemory()
	info.Freemem = min(info.Freemem, info.Memsize)
	if b, err := os.ReadFile("/proc/loadavg"); err == nil {
		first, _, _ := strings.Cut(string(b), " ")
		info.Cpuload, _ = strconv.ParseFloat(first, 64)
	}
}

// offeredMemory is the bytes that workers are placed by; 0: not known.
func (c Config) offeredMemory() int64 {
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

// measure tells the others, now and then, how the machine and its clock are.
func (n *Node) measure(ctx context.Context) {
	tick, look := time.NewTicker(measurePause), time.NewTicker(clockPause)
	defer tick.Stop()
	defer look.Stop()
	told, clock, disk := n.info, new(clock), &diskRoom{reserve: n.boundary.reserve()}
	for {
		now := proto.CloneOf(told)
		select {
		case <-tick.C:
			n.config.gauge(now, n.boundary.disk)
		case <-look.C:
			n.rollback.ReportPositions()
			if now.DiskShort = n.heedDisk(disk); now.DiskShort != told.DiskShort {
				n.config.gauge(now, n.boundary.disk)
			}
			now.Trouble = trouble(now.DiskShort, n.heedClock(clock), n.rollback.Trouble(), n.blobs.Trouble())
		case <-ctx.Done():
			return
		}
		if now.Trouble == told.Trouble && now.DiskShort == told.DiskShort && !movedMuch(told, now) {
			continue
		}
		now.Name = n.name()
		if err := n.gossip.UpdateMeta(now, n.network()); err != nil {
			n.log.Warn("cannot gossip this machine's load", "error", err)
			continue
		}
		told = now
	}
}

// movedMuch says whether the disk, the memory or the load has moved by a tenth
// of what there is.
func movedMuch(a, b *messages.NodeInfo) bool {
	moved := func(x, y, whole float64) bool { return whole > 0 && (x-y > whole/10 || y-x > whole/10) }
	disk := float64(b.Disksize)
	if float64(max(a.Diskusage, b.Diskusage)) > disk*2/3 {
		disk /= 10 // flowcli doctor warns at 70%, so each percent matters
	}
	return moved(float64(a.Diskusage), float64(b.Diskusage), disk) ||
		moved(a.Memused, b.Memused, 100) || moved(a.Cpuload, b.Cpuload, float64(b.Cpus))
}

// withGauges gives nodes with the load, memory and disk that they last told by gossip. The model
// has those of a node's start: each later one would be an entry of the log.
func withGauges(nodes []*messages.Object, members []gossip.Member) []*messages.Object {
	fresh := slices.Clone(nodes)
	for _, m := range members {
		i := slices.IndexFunc(nodes, func(o *messages.Object) bool {
			return o.Id == m.Info.GetId() && o.GetNode().GetBoot() == m.Info.GetBoot()
		})
		if i < 0 {
			continue
		}
		fresh[i] = proto.CloneOf(nodes[i])
		node, told := fresh[i].GetNode(), m.Info
		node.Cpuload, node.Memused, node.Freemem, node.Disksize, node.Diskusage = told.Cpuload, told.Memused, told.Freemem, told.Disksize, told.Diskusage
	}
	return fresh
}
