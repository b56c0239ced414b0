package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

const (
	fillingDisk  = 0.7 // fraction of a disk; a server needs the rest for compactions and long logs
	namedSockets = 3
)

// examineDisks reports stalled disks and disk holds.
func examineDisks(info *messages.NetworkInfo) (findings []Finding) {
	for _, name := range info.StalledDisks {
		findings = append(findings, Finding{"node " + name, Fail, "disk stalled: writes hang or are very slow",
			"repair or replace the disk, and start the node if it has exited"})
	}
	if held := heldPartitions(info); len(held) > 0 {
		findings = append(findings, Finding{"disk hold", Fail, "disk full: no call starts in " + strings.Join(held, ", "),
			"enlarge the disks, or retain fewer calls: flowcli update network " + info.Name + " --keep-calls N"})
	}
	return findings
}

func heldPartitions(info *messages.NetworkInfo) (names []string) {
	for _, g := range info.Groups {
		if g.DiskHold {
			names = append(names, view.GroupName(g.Group))
		}
	}
	return names
}

// examineSpace names the largest sockets if a server's disk is filling up. The usage can be nil.
func examineSpace(info *messages.NetworkInfo, usage *messages.BlobUsage, now time.Time) []Finding {
	fullest, used, size := "", 0.0, int64(0)
	for _, o := range view.Servers(info) {
		if ratio := view.Ratio(o.GetNode().GetDiskusage(), o.GetNode().GetDisksize()); ratio > used {
			fullest, used, size = o.Name, ratio, o.GetNode().GetDisksize()
		}
	}
	limit := fillingDisk
	if isTrial(info, now) { // it probably shares a laptop's disk
		limit = FullDisk
	}
	if used < limit && len(heldPartitions(info)) == 0 {
		return nil
	}
	f := Finding{"disk space", Warn, fmt.Sprintf("the disk of %s is %.0f%% full", fullest, 100*used), "enlarge the disk, or free other space on it"}
	if sockets, fix := largestSockets(usage, size/1000); sockets != "" {
		f.Details, f.Fix = f.Details+"; largest sockets: "+sockets, "enlarge the disk, or "+fix
	}
	if used >= FullDisk || len(heldPartitions(info)) > 0 { // the sockets' sizes omit failed calls
		f.Fix += "; if many calls have failed, delete the oldest: flowcli update network " + info.Name + " --dead-calls N"
	}
	return []Finding{f}
}

// largestSockets describes the sockets that use the most space, and how to shrink the first of them.
// It omits those below minBytes, which are not the cause.
func largestSockets(usage *messages.BlobUsage, minBytes int64) (sockets, fix string) {
	all := slices.Concat(usage.GetSockets(), usage.GetBacklogs())
	all = slices.DeleteFunc(all, func(s *messages.BlobShare) bool { return s.Bytes < minBytes })
	slices.SortStableFunc(all, func(a, b *messages.BlobShare) int { return cmp.Compare(b.Bytes, a.Bytes) })
	var parts []string
	for _, s := range all[:min(len(all), namedSockets)] {
		kind, remedy := "retained", "set a limit: flowcli update socket "+s.Name+" --keep-bytes SIZE"
		if slices.Contains(usage.Backlogs, s) {
			kind, remedy = "queued", "check the backlog: flowcli ls calls -s "+s.Name+" --state queued"
		}
		parts, fix = append(parts, fmt.Sprintf("%s (%s %s)", s.Name, view.Bytes(s.Bytes), kind)), cmp.Or(fix, remedy)
	}
	return strings.Join(parts, ", "), fix
}

// examineDamage reports the servers that need a repair.
func examineDamage(info *messages.NetworkInfo) (findings []Finding) {
	if info.LostSecret != "" {
		findings = append(findings, Finding{"network secret", Fail, info.LostSecret,
			"put the file back and restart the node; if no copy is left, see docs/operations/security.md#a-lost-network-secret"})
	}
	for _, d := range info.DamagedServers {
		f := Finding{"node " + d.Name, Fail, "damaged, but still voting: " + d.Reason, "wait for the automatic repair"}
		if d.Parked {
			f.Details = "parked: " + d.Reason
		}
		if d.Obstacle != "" {
			f.Details, f.Fix = f.Details+"; not repaired automatically: "+d.Obstacle, d.Advice
		}
		findings = append(findings, f)
	}
	return findings
}

func isDamaged(info *messages.NetworkInfo, name string) bool {
	return slices.ContainsFunc(info.DamagedServers, func(d *messages.DamagedServer) bool { return d.Name == name })
}
