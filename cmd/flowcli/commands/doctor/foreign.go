package doctor

import (
	"fmt"

	"github.com/elasticcode/flow/messages"
)

// examineForeignServers reports the servers of other networks. It only warns about an address that no
// member has, which may have been reused, and about a knock, which anyone can send.
func examineForeignServers(info *messages.NetworkInfo) (findings []Finding) {
	const rejoin = `run "flow-node repair --data DIR --join INVITE" there, with an invitation from "flowcli node invite"`
	for _, s := range info.ForeignServers {
		f := Finding{What: "second network", State: Warn}
		server := "a server of another network"
		if s.Parked {
			server = "a parked server of another network"
		}
		switch s.FoundBy {
		case "member":
			member := "a missing member"
			if s.Node != "" {
				member = "node " + s.Node
			}
			f.State, f.Details = Fail, fmt.Sprintf("%s responds at %s, the address of %s", server, s.Address, member)
			f.Fix = "if it belongs in this network, " + rejoin + "; otherwise move it to another address"
		case "former":
			f.State, f.Details = Fail, fmt.Sprintf("server %s at %s still runs the network that this one was created from, so calls can run twice", s.Node, s.Address)
			f.Fix = "stop it, or " + rejoin
		case "join":
			f.Details = fmt.Sprintf("%s responds at %s, which %s has in --join", server, s.Address, info.SeenBy)
			f.Fix = "if it belongs in this network, " + rejoin + "; otherwise remove it from --join"
		case "knock":
			f.Details = fmt.Sprintf("a server of another network at %s expects one of its members at the address of %s", s.Address, info.SeenBy)
			f.Fix = "run flowcli doctor on that network; if it should not have a member here, delete that node from it"
		default:
			continue
		}
		findings = append(findings, f)
	}
	return findings
}
