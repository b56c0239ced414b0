package doctor

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// examineZones reports the zones whose loss would leave a group without a quorum. It reports nothing
// if all servers are in one zone.
func examineZones(info *messages.NetworkInfo) (findings []Finding) {
	zoneOf := map[string]string{}
	for _, o := range view.Servers(info) {
		zoneOf[o.Name] = o.GetNode().GetZone()
	}
	zones := slices.Compact(slices.Sorted(maps.Values(zoneOf)))
	if len(zones) < 2 {
		return nil
	}
	fix := "replicas move automatically once all servers have been up for 5 minutes; if this warning stays, add servers to the other zones"
	if len(zones) == 2 {
		fix = "start a server in a third zone, because one of two zones always holds a quorum"
	}
	for _, zone := range zones {
		var groups []string
		for _, g := range info.Groups {
			inZone := 0
			for _, name := range g.Voters {
				if z, known := zoneOf[name]; known && z == zone {
					inZone++
				}
			}
			if 2*inZone > len(g.Voters) {
				groups = append(groups, view.GroupName(g.Group))
			}
		}
		switch list := strings.Join(groups, ", "); {
		case list == "":
		case zone == "":
			findings = append(findings, Finding{"zones", Warn, "servers without a zone hold the quorum of: " + list, "restart those servers with --zone, one at a time"})
		default:
			findings = append(findings, Finding{"zones", Warn, fmt.Sprintf("losing zone %s would stop these groups: %s", zone, list), fix})
		}
	}
	if findings == nil {
		return []Finding{{"zones", OK, fmt.Sprintf("no group has a quorum in just one of the %d zones", len(zones)), ""}}
	}
	return findings
}
