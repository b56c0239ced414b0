package formation

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/messages"
)

// fakeGroup has a letter for each member: v is a healthy voter, n a nonvoter, d is down, s has a stale
// configuration, b is behind, and u is unreachable. With an f, the request for the members fails.
type fakeGroup string

func (g fakeGroup) Servers(context.Context, messages.GroupID) (servers []cluster.Server, _ error) {
	for _, kind := range g {
		servers = append(servers, cluster.Server{Node: messages.NodeID(kind), Voter: kind != 'n', CaughtUp: kind != 'd'})
	}
	return servers, map[bool]error{true: errors.New("no leader")}[strings.Contains(string(g), "f")]
}

func (g fakeGroup) Hosted(_ context.Context, node messages.NodeID, _ messages.GroupID) (*messages.HostedResponse, error) {
	voters := len(g) - strings.Count(string(g), "n")
	switch node {
	case "d", "u":
		return nil, errors.New("no response")
	case "s":
		voters--
	}
	return &messages.HostedResponse{Open: true, Current: node != "b", Voters: uint32(voters)}, nil
}

func TestAGroupIsRedundantOnceAQuorumOfThreeVotersHasCaughtUp(t *testing.T) {
	for group, want := range map[fakeGroup]bool{
		"vvv": true, "vvd": true, "vvvnn": true, "vvvdd": true,
		"vnn": false, "vvn": false, "vdd": false, "vvdd": false, "vvs": false, "vvb": false, "vvu": false, "vvf": false,
	} {
		if got := isRedundant(t.Context(), group, 1); got != want {
			t.Errorf("%s: got %t", group, got)
		}
	}
}
