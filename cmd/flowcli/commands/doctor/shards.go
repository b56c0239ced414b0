package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// shardLister returns a processor's shards, or nil if they are unknown.
type shardLister func(processor *messages.Object) *messages.ListShardsResponse

func listerOf(ctx context.Context, network *client.Client) shardLister {
	return func(o *messages.Object) *messages.ListShardsResponse {
		found, _ := rpc.ListShards(ctx, network, &messages.ListShardsRequest{Processor: o.Id}) // the user may lack the permission
		return found
	}
}

// examineShards reports the shards that are not open, deadlocks, and the partitions that need shards.
func examineShards(ctx context.Context, network *client.Client, info *messages.NetworkInfo, processors []*messages.Object) []Finding {
	list := listerOf(ctx, network)
	return slices.Concat(examineUnopenedShards(processors), examineDeadlocks(ctx, network, processors, list),
		examineCeilings(info, processors, list))
}

// examineShardsInOutage is examineShards for a network in which some group is unavailable. That is the usual
// reason why a shard does not open.
func examineShardsInOutage(ctx context.Context, network *client.Client, info *messages.NetworkInfo) []Finding {
	isMetaDown := func(g *messages.GroupInfo) bool { return messages.GroupID(g.Group) == messages.Meta && g.Problem != "" }
	var listed *messages.ListResponse
	if len(info.StalledDisks) == 0 && !slices.ContainsFunc(info.Groups, isMetaDown) {
		listed, _ = network.List(ctx, &messages.ListRequest{Kind: messages.Kind_KIND_PROCESSOR, Rows: messages.MaxPageRows}) // the outage is already a finding
	}
	return slices.Concat(examineUnopenedShards(listed.GetObjects()), examineMoves(listed.GetObjects(), listerOf(ctx, network)), examineCeilings(info, nil, nil))
}

// examineMoves reports the moves that wait for disk space, do not advance, are held back or have not been started.
func examineMoves(processors []*messages.Object, list shardLister) (findings []Finding) {
	for _, o := range processors {
		if !shard.IsSharded(o.GetProcessor()) {
			continue
		}
		found := list(o)
		if i := slices.IndexFunc(found.GetSockets(), (*messages.SocketShards).GetAwaitsRepeat); i >= 0 {
			findings = append(findings, Finding{"processor " + o.Name, Warn, "sockets with per or cache, such as " + found.Sockets[i].Socket + ", can now use all shards, but are still at home",
				fmt.Sprintf("to spread their keys, run: flowcli update processor %s --shards %d", o.Name, len(shard.All(o.GetProcessor())))})
		}
		for _, class := range view.Moves(found) {
			subject, members := view.Movers(class)
			if class.Socket == "" && !strings.Contains(class.Class, ".") { // the class of an app has its full name
				subject = "class " + o.Name + "." + class.Class
			}
			if len(class.LowSpace) > 0 {
				findings = append(findings, Finding{subject, Warn, "the move of its actors is " + view.MoveText(class),
					"free space on the servers that store it, and the move continues; to see them, run: flowcli ls shards " + o.Name})
			} else if view.IsStuck(class) {
				findings = append(findings, Finding{subject, Warn,
					fmt.Sprintf("its %s are %s, but the move has not advanced for %d seconds, so their calls wait", members, view.MoveText(class), class.Idle/1000),
					"a move needs a quorum in every partition; to see which one lacks it, run: flowcli network"})
			} else if view.IsHeldBackLong(class) {
				findings = append(findings, Finding{subject, Warn,
					fmt.Sprintf("unfinished calls have kept %s from moving for up to %v, so their new calls wait", members, time.Duration(class.HeldBackFor/1000)*time.Second),
					"they move when those calls end or are cancelled; to see them, run: flowcli ls shards " + o.Name})
			}
		}
	}
	return findings
}

func examineUnopenedShards(processors []*messages.Object) (findings []Finding) {
	for _, o := range processors {
		if unopened := view.UnopenedShards(o.GetProcessor()); len(unopened) > 0 {
			findings = append(findings, Finding{"processor " + o.Name, Warn, "its new shards in " + view.Partitions(unopened) + " are not open, and get no calls",
				"they open once all of them have a quorum; to see which one lacks it, run: flowcli ls shards " + o.Name})
		}
	}
	return findings
}

// examineCeilings reports the partitions whose apply loop is half busy, or that fill half a disk. It names the
// processor that contributes most, and says how to shard it.
func examineCeilings(info *messages.NetworkInfo, processors []*messages.Object, list shardLister) (findings []Finding) {
	for _, g := range info.Groups {
		if busy := g.Load.GetApplyBusy(); busy > 0.5 {
			f := Finding{view.GroupName(g.Group), Warn, fmt.Sprintf("applying its log took %.0f%% of the last minute", 100*busy),
				"more nodes do not raise this ceiling; use faster servers, or split the work over processors in different partitions"}
			if top := largestUser(g, processors, list, (*messages.ShardInfo).GetCompleted); top.amount > 0 {
				f.Details += "; processor " + top.processor.Name + " has the most calls"
				f.Fix = shardAdvice(info, top)
			}
			findings = append(findings, f)
		}
		size := int64(g.Load.GetStateBytes())
		if server, disk := smallestDisk(info, g); view.Ratio(size, disk) > 0.5 {
			f := Finding{view.GroupName(g.Group), Warn, fmt.Sprintf("its %s fill %.0f%% of the disk of %s", view.Bytes(size), 100*view.Ratio(size, disk), server),
				"enlarge the disk, or store less"}
			if top := largestUser(g, processors, list, (*messages.ShardInfo).GetBytes); top.amount > size/10 { // otherwise, calls are not the cause
				f.Details += fmt.Sprintf("; the calls of processor %s have %s", top.processor.Name, view.Bytes(top.amount))
				f.Fix = shardAdvice(info, top)
			}
			findings = append(findings, f)
		}
	}
	return findings
}

// smallestDisk returns the voter of a group that has the smallest disk, and that disk's size. It is 0 if unknown.
func smallestDisk(info *messages.NetworkInfo, g *messages.GroupInfo) (server string, size int64) {
	for _, o := range info.Nodes {
		if disk := o.GetNode().GetDisksize(); disk > 0 && slices.Contains(g.Voters, o.Name) && (size == 0 || disk < size) {
			server, size = o.Name, disk
		}
	}
	return server, size
}

// partitionUser is a processor with its part of a partition's load or size.
type partitionUser struct {
	processor *messages.Object
	shards    *messages.ListShardsResponse
	amount    int64
}

func largestUser(g *messages.GroupInfo, processors []*messages.Object, list shardLister, measure func(*messages.ShardInfo) int64) (top partitionUser) {
	for _, o := range processors {
		if messages.GroupID(g.Group) == messages.Meta || !shard.Has(o.GetProcessor(), messages.GroupID(g.Group)) {
			continue
		}
		found := list(o)
		for _, s := range found.GetShards() {
			if s.Partition == g.Group && measure(s) > top.amount {
				top = partitionUser{o, found, measure(s)}
			}
		}
	}
	return top
}

// shardAdvice returns the commands that give a processor more shards, or says why they would not help.
func shardAdvice(info *messages.NetworkInfo, user partitionUser) string {
	name, p := user.processor.Name, user.processor.GetProcessor()
	servers, replicas := len(view.Servers(info)), int(view.Replicas(info))
	want := min(max(len(shard.All(p))+1, servers/replicas), messages.MaxPartitions)
	switch {
	case len(view.UnopenedShards(p)) > 0:
		return "wait until its new shards are open: flowcli ls shards " + name
	case !view.AnySpreads(user.shards):
		return "shards would not help, because all its sockets stay at home; to see why, run: flowcli ls shards " + name
	case p.Ratelimit != "":
		return "shards would help, but a processor with a rate limit cannot have them; move the limit to the sockets that need it"
	case want == len(shard.All(p)):
		return "it has the highest number of shards; use larger servers"
	}
	var commands []string
	if partitions := len(info.Groups) - 1; partitions < want {
		commands = append(commands, fmt.Sprintf("flowcli update network --partitions %d", max(want, partitions+int(info.PendingPartitions))))
	}
	raise := fmt.Sprintf("flowcli update processor %s --shards %d", name, want)
	if tooFewSlots := int(p.Concurrency) < want; tooFewSlots && p.Auto {
		raise += fmt.Sprintf(" -w auto:%d", want)
	} else if tooFewSlots {
		raise += fmt.Sprintf(" -w %d", want)
	}
	advice := "spread its new calls: run `" + strings.Join(append(commands, raise+" --dry-run", raise), "`, then `") + "`"
	if servers < want*replicas {
		advice += fmt.Sprintf("; the shards share servers and disks until there are %d servers", want*replicas)
	}
	return advice
}
