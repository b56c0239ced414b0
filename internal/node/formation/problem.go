package formation

import (
	"context"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/node/membership"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// startEmpty has a condition, because one server may have missed that the network has formed.
const startEmpty = "If a missing server is permanently lost and the network has never accepted a write, move all servers' data directories aside, and start them again"

// Problem returns what a forming network waits for and what an operator can do, or "".
func (g *Gate) Problem() string {
	if g.phase(false) != forming {
		return ""
	}
	const waiting = "the new network is forming, and accepts no writes until three servers can vote"
	placements, _ := g.Model.Placements() // without them, the text is less specific
	for _, p := range placements {
		if lost := g.Members.QuorumProblem(messages.GroupID(p.Group)); lost != "" {
			return waiting + "; " + lost + ". " + startEmpty
		}
	}
	if missing := g.missingServers(); len(missing) > 0 {
		return waiting + "; start " + strings.Join(missing, " and ") + " again, or a replacement with the same --name and --join"
	}
	return waiting
}

// missingServers includes those that were lost before the model registered them.
func (g *Gate) missingServers() (names []string) {
	alive, up := g.Members.Alive(), map[string]bool{}
	note := func(id, name string) { up[name] = up[name] || alive[messages.NodeID(id)] }
	servers, _ := replica.Read(g.Model, model.Servers) // gossip knows most of them too
	for _, o := range servers {
		note(o.Id, o.Name)
	}
	for _, m := range g.Members.Gossip.Members() {
		note(m.Info.GetId(), m.Info.GetName())
	}
	for name := range up {
		if !up[name] {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// problemWithoutModel is Problem for a server whose founder was lost before it shared the model.
func (g *Gate) problemWithoutModel(ctx context.Context) string {
	if g.Expect < minVoters || g.phase(false) != unknown {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, membership.StatusTimeout)
	defer cancel()
	if _, err := g.Router.ReadIndex(ctx, messages.Meta); err == nil {
		return ""
	}
	problem := "this server has not received the network's data, and finds no leader"
	if missing := g.missingServers(); len(missing) > 0 {
		problem += "; start " + strings.Join(missing, " and ") + " again"
	}
	return problem + ". " + startEmpty
}
