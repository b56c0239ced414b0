package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

const (
	FullDisk   = 0.9 // fraction of a disk; the rest can fill quickly
	oldBackup  = 7 * 24 * time.Hour
	trialAge   = 24 * time.Hour
	slowFsync  = 100 * time.Millisecond // each call waits for two fsyncs
	lowMemory  = 0.95
	busyPerCPU = 4 // runnable processes per CPU
)

// examineNetwork checks a node's view of the network.
func examineNetwork(say view.Wording, info *messages.NetworkInfo, now time.Time) (findings []Finding) {
	add := func(what string, bad bool, how Health, details, fix string) {
		if !bad {
			how, fix = OK, ""
		}
		findings = append(findings, Finding{what, how, details, fix})
	}
	findings = slices.Concat(examineServerProblems(info), examineForeignServers(info), examineDamage(info), examineDisks(info)) // first, because they cause other findings
	if info.Forming != "" {
		add("network", true, Fail, info.Forming, "check that three servers are running, and can reach each other")
	}
	for _, g := range info.Groups {
		if len(g.Mismatched) > 0 {
			add(view.GroupName(g.Group), true, Fail, "the state on "+strings.Join(g.Mismatched, ", ")+" differs from that of the leader "+g.Leader,
				"start any missing voters, so that a quorum can decide which server has diverged; if all are running, keep copies of their data directories, and report a bug")
		}
		if g.Problem != "" {
			findings = append(findings, Finding{view.GroupName(g.Group), Fail, g.Problem, cmp.Or(view.QuorumAdvice(info), say("restart the missing nodes; if they are permanently lost, see flow-node recover --help", "bring the missing nodes back; for those that are lost for good: flow-node recover --help"))})
		}
		if ahead := time.Duration(g.LogAhead) * time.Second; ahead >= time.Minute {
			findings = append(findings, Finding{view.GroupName(g.Group), Warn, fmt.Sprintf("the log's time is %v ahead of the clock of %s", ahead, info.SeenBy),
				"check the clocks of all nodes; if a clock was ahead, delays and timeouts may have expired early, and the log catches up automatically"})
		}
		if len(g.Lagging) > 0 {
			findings = append(findings, Finding{view.GroupName(g.Group), Warn, say("replica is lagging on ", "its replica lags on ") + strings.Join(g.Lagging, ", "), say("a node that just started will catch up; otherwise, check its disk and network link", "a node that has just started catches up; else look at its disk and its link")})
		}
	}
	findings = append(findings, examineLoad(info)...)
	findings = append(findings, examineClockJump(info)...)
	for _, name := range info.Unreachable {
		if hasKnownCause(info, name) {
			continue
		}
		findings = append(findings, Finding{"node " + name, Fail, info.SeenBy + say(" cannot reach this node"+peerAddress(info, name), " cannot reach it"), say("check that the machine and flow-node are running, and that no firewall blocks the node's ports", "see whether its machine and flow-node run, and whether the network between them lets its ports through")})
	}
	links := examineLinks(info)
	findings = append(findings, links...)
	for _, o := range info.Nodes {
		explained := isDamaged(info, o.Name) || o.Status == "down" && hasKnownCause(info, o.Name)
		if !slices.Contains(info.Unreachable, o.Name) && !slices.Contains(info.StalledDisks, o.Name) && !explained { // an unreachable node's last report is stale
			cut := slices.ContainsFunc(links, func(f Finding) bool { return f.What == "node "+o.Name })
			findings = append(findings, slices.DeleteFunc(examineNode(say, o), func(f Finding) bool { return cut && f.State == OK })...)
		}
	}
	nodes, losses := len(view.Servers(info)), int(info.LossesTolerated)
	details := fmt.Sprintf(say("can tolerate the failure of %d of %d nodes", "%d of %d nodes may be lost"), losses, nodes)
	switch {
	case nodes < 3:
		add("losses", !isTrial(info, now), Warn, details, say("use at least three nodes to tolerate a failure: flowcli node invite", "from three nodes on, one may be lost: flowcli node invite"))
	default:
		add("losses", losses < 1, Fail, details, say("one more failure would stop calls; flowcli network shows missing and lagging replicas", "one more node lost, and calls wait: flowcli network says which replicas are missing or lag"))
	}
	findings = slices.Concat(findings, examineReplicas(info), examineZones(info))
	if info.PendingPartitions > 0 {
		add("partitions", true, Warn, view.PendingText(info), view.PendingHint)
	}
	versions := map[string]bool{}
	for _, o := range info.Nodes {
		versions[o.GetNode().GetVersion()] = true
	}
	add("versions", len(versions) > 1, Warn, fmt.Sprintf(say("%d in use, feature level %s", "%d, and feature level %s"), len(versions), view.FeatureLevel(info)), say("complete the upgrade: flowcli upgrade check", "see the upgrade through: flowcli upgrade check"))
	backup := say("none", "there is none")
	if info.BackupAt > 0 {
		backup = now.Sub(time.UnixMicro(info.BackupAt)).Round(time.Minute).String() + " old"
	}
	if info.Backup != nil {
		findings = append(findings, examineBackup(info.Backup, now)...)
	} else {
		add("backup", now.Sub(time.UnixMicro(info.BackupAt)) > oldBackup && !isTrial(info, now), Warn, backup, say("create a backup, ideally daily: flowcli backup FILE", "make one, best each day: flowcli backup FILE"))
	}
	if info.Paused && info.Backup.GetSupersededBy() == "" { // a superseded network must stay paused
		add("network", true, Fail, say("paused, so no calls run", "it is paused: nothing runs"), "flowcli network resume")
	}
	return findings
}

// examineReplicas reports a network that has too few servers for its number of replicas.
func examineReplicas(info *messages.NetworkInfo) []Finding {
	shortage := view.ReplicaShortage(info)
	if shortage == "" {
		return nil
	}
	return []Finding{{"replicas", Warn, shortage, "add servers: flowcli node invite"}}
}

// isTrial reports whether a network is one new node on loopback, which needs no redundancy or backup yet.
func isTrial(info *messages.NetworkInfo, now time.Time) bool {
	if len(info.Nodes) != 1 || info.BackupAt > 0 {
		return false
	}
	address, err := netip.ParseAddrPort(info.Nodes[0].GetNode().GetPeerAddress())
	return err == nil && address.Addr().IsLoopback() && now.Sub(time.UnixMicro(info.Nodes[0].Created)).Abs() < trialAge
}

// peerAddress returns " at ADDRESS" with a node's peer address, or "" if that is unknown.
func peerAddress(info *messages.NetworkInfo, node string) string {
	for _, o := range info.Nodes {
		if address := o.GetNode().GetPeerAddress(); o.Name == node && address != "" {
			return " at " + address
		}
	}
	return ""
}

// examineNode checks what a node reports about its machine.
func examineNode(say view.Wording, o *messages.Object) (findings []Finding) {
	n, what := o.GetNode(), "node "+o.Name
	add := func(how Health, details, fix string) { findings = append(findings, Finding{what, how, details, fix}) }
	switch {
	case o.Status == "down" && o.IsWorkerNode():
		add(Warn, "worker node is down: "+o.Message, "if the node is running, check its firewall and --advertise; otherwise it is forgotten 10 minutes after it went down")
		return findings
	case o.Status == "down":
		add(Fail, say("down since ", "it is down since ")+view.Clock(n.DownSince), say("start the node, or remove it permanently: flowcli delete node ", "start it; if it will not come back: flowcli delete node ")+o.Name)
		return findings
	case o.Status == "up" && o.Message != "":
		add(Fail, o.Message, "")
	}
	if !o.Enabled {
		add(Warn, say("drained, so it accepts no work", "it is drained, and gets no work"), say("to return it to service: flowcli node undrain ", "when it is to work again: flowcli node undrain ")+o.Name)
	}
	if used := view.Ratio(n.Diskusage, n.Disksize); used > FullDisk {
		add(Warn, fmt.Sprintf(say("disk is %.0f%% full", "its disk is %.0f %% full"), 100*used), say("free some space, or retain fewer completed calls: flowcli update network --keep-calls", "make room, or keep fewer ended calls: flowcli update network --keep-calls"))
	}
	if n.Memused > 100*lowMemory {
		add(Warn, fmt.Sprintf(say("%.0f%% of memory is in use", "%.0f %% of its memory is used"), n.Memused), say("set a limit with flowcli update processor --memory; flowcli ls workers shows memory use", "bound what functions take: --memory of flowcli update processor; flowcli ls workers shows it"))
	}
	if n.Cpus > 0 && n.Cpuload > busyPerCPU*float64(n.Cpus) {
		add(Warn, fmt.Sprintf(say("load average is %.0f on %d CPUs", "its load is %.0f on %d CPUs"), n.Cpuload, n.Cpus), say("use top to check for other busy processes", "something beside flow may take them: top"))
	}
	if findings == nil {
		add(OK, fmt.Sprintf(say("%d CPUs, disk %.0f%% full, memory %.0f%% used", "%d CPUs, disk %.0f %% full, memory %.0f %% used"), n.Cpus, 100*view.Ratio(n.Diskusage, n.Disksize), n.Memused), "")
	}
	return findings
}

// examineIsolation reports the nodes of a closed network that cannot hide their files from functions. On
// an open network, anyone can read and change everything anyway.
func examineIsolation(nodes []*messages.Object, closed bool) (findings []Finding) {
	for _, o := range nodes {
		if n := o.GetNode(); closed && n.GetIsolation() == "admins" && n.Role != messages.RoleServer {
			secret := "the network secret"
			if o.IsWorkerNode() {
				secret = "its join token"
			}
			findings = append(findings, Finding{"isolation", Warn,
				"functions on " + o.Name + " can read the node's files, including " + secret,
				"allow user namespaces there and restart the node; if you trust all code, start it with --isolation none"})
		}
	}
	return findings
}

// examineFsync reports the nodes with slow disks. If there are none, it reports the highest latency.
func examineFsync(say view.Wording, nodes []*messages.NodeSlots) (findings []Finding) {
	var slowest time.Duration
	for _, n := range nodes {
		took := time.Duration(n.Fsync) * time.Microsecond
		if slowest = max(slowest, took); took > slowFsync {
			findings = append(findings, Finding{"fsync", Warn, fmt.Sprintf("the disk of %s is slow: %v", n.Node, took.Round(time.Millisecond)), "flowcli node drain " + n.Node + say(" until its disk is replaced", " until it has a faster one")})
		}
	}
	if findings == nil && slowest > 0 {
		return []Finding{{"fsync", OK, fmt.Sprintf("%.1f ms on the slowest disk", slowest.Seconds()*1000), ""}}
	}
	return findings
}

// examineProcessors reports the processors that are not running as requested.
func examineProcessors(say view.Wording, all []*messages.Object) (findings []Finding) {
	good := 0
	for _, o := range all {
		what, shortfall := "processor "+o.Name, o.GetProcessor().GetShortfall()
		switch {
		case o.RequestedStatus != "running":
			good++
		case strings.HasPrefix(o.Status, "fail") || o.Status == "error":
			fix := say("fix the code, then run: flowcli proc restart ", "mend the code and: flowcli proc restart ")
			if o.GetProcessor().GetUseContainer() { // the cause can also be in the image or the engine
				fix = "correct the cause, then run: flowcli proc restart "
			}
			findings = append(findings, Finding{what, Fail, cmp.Or(o.Message, o.Status), fix + o.Name})
		case o.Status != "running" && o.Message != "":
			findings = append(findings, Finding{what, Warn, o.Status + ": " + o.Message, "flowcli explain processor " + o.Name})
		case shortfall > 0 && !o.GetProcessor().GetAuto() && !o.GetProcessor().SharesProcesses(): // with auto, any burst can request more than the nodes have
			findings = append(findings, Finding{what, Warn, fmt.Sprintf(say("has %d of %d requested slots", "it gets %d of %d slots"), o.GetProcessor().RequestedSlots()-shortfall, o.GetProcessor().RequestedSlots()), "add a node, or request fewer slots: flowcli update processor " + o.Name + " -w NUMBER"})
		default:
			good++
		}
	}
	if good > 0 || len(all) == 0 {
		findings = append(findings, Finding{"processors", OK, fmt.Sprintf(say("%d healthy", "%d as they should be"), good), ""})
	}
	return findings
}
