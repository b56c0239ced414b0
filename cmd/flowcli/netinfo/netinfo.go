// Package netinfo describes a network's nodes, groups and continuous backup.
package netinfo

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// PendingHint explains what to do about partitions that are not ready.
const PendingHint = "a new partition is ready once it has all its replicas; start or delete the servers that are down"

// Servers returns the nodes that hold data and serve the API, which are all but the worker nodes.
func Servers(info *messages.NetworkInfo) []*messages.Object {
	return slices.DeleteFunc(slices.Clone(info.Nodes), (*messages.Object).IsWorkerNode)
}

// GroupName returns a Raft group's name, such as "meta" or "partition 1".
func GroupName(group uint32) string {
	if messages.GroupID(group) == messages.Meta {
		return "meta"
	}
	return "partition " + strconv.FormatUint(uint64(group), 10)
}

// FeatureLevel returns the network's feature level, with the nodes that prevent a higher one.
func FeatureLevel(info *messages.NetworkInfo) string {
	most := info.FeatureLevel
	for _, o := range info.Nodes {
		most = max(most, o.GetNode().GetFeatureLevel())
	}
	var behind []string
	for _, o := range info.Nodes {
		if o.GetNode().GetFeatureLevel() < most {
			behind = append(behind, o.Name)
		}
	}
	level := strconv.FormatUint(uint64(info.FeatureLevel), 10)
	if len(behind) == 0 || most == info.FeatureLevel {
		return level
	}
	return fmt.Sprintf("%s (%d waits for %s)", level, most, strings.Join(behind, ", "))
}

// PendingText describes the progress of adding partitions.
func PendingText(info *messages.NetworkInfo) string {
	ready := len(info.Groups) - 1
	return fmt.Sprintf("%d of %d partitions are ready", ready, ready+int(info.PendingPartitions))
}

// Ratio returns the used fraction of a node's resource, or 0 if its size is unknown.
func Ratio(part, whole int64) float64 {
	if whole <= 0 {
		return 0
	}
	return float64(part) / float64(whole)
}
