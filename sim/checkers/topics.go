package checkers

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/audit"
	"github.com/elasticcode/flow/sim/standin"
)

// These two are the reasons why topics keep their guarantees. A run breaks them far more often than it then loses a
// message or its order.
const (
	promiseBound  = "new code runs only after its topics know its subscriptions"
	promiseDirect = "a topic sends to the shard that has the actor, because a later message can overtake a relay"
)

// checkTopics checks the calls of standin.Market, which must be in the order of their ends.
func checkTopics(calls []*messages.Call, h History, at int64) (broken []Violation) {
	var published []audit.Message
	var deliveries []audit.Delivery
	for _, c := range calls {
		function, ok := strings.CutPrefix(c.Name, standin.Market().Socket(""))
		if !ok {
			continue
		}
		if function == standin.Announce {
			var result standin.Announced
			_ = json.Unmarshal(c.Result, &result) // a method that has failed has no messages
			for _, a := range result.Messages {
				published = append(published, audit.Message{Token: a.Token, Publisher: c.MailboxKey, Committed: true, Subscribers: a.Subscribers()})
			}
			continue
		}
		row := standin.Argument[standin.Row](c.Arguments, max(0, len(c.Arguments.GetPositional())-1))
		if detail := audit.WrongOutcome(c, row); function == standin.Index && detail != "" {
			broken = append(broken, Violation{audit.PromiseMembers, at, detail})
		}
		if len(c.Parent) == 0 {
			continue // a client has sent it
		}
		d := audit.Delivery{Token: row.Token, Subscriber: function}
		if function == standin.Notify {
			if len(c.RelayOf) > 0 {
				broken = append(broken, Violation{promiseDirect, at, fmt.Sprintf("%s was relayed to %s", row.Token, c.MailboxKey)})
			}
			if d.Actor = c.MailboxKey; d.Actor != row.Key {
				broken = append(broken, Violation{audit.PromiseMessages, at, fmt.Sprintf("%s has received %s, which names %s", d.Actor, row.Token, row.Key)})
			}
		}
		deliveries = append(deliveries, d)
	}
	published = append(published, clientMessages(h, deliveries)...)
	for _, p := range audit.Topic(published, deliveries) {
		broken = append(broken, Violation{p.Promise, at, p.Detail})
	}
	for _, d := range deliveries {
		if slices.ContainsFunc(published, func(m audit.Message) bool { return m.Token == d.Token && !slices.Contains(m.Subscribers, d.Subscriber) }) {
			broken = append(broken, Violation{audit.PromiseMessages, at, fmt.Sprintf("%s has received %s, which does not match its binding", d.Subscriber, d.Token)})
		}
	}
	return broken
}

// checkBindings checks that no commit of standin.Market starts a call before its new subscriber is bound.
func checkBindings(all []*replayed) (broken []Violation) {
	boundAt := map[string]int64{} // by the name of a socket
	for _, p := range all {
		for _, d := range p.done {
			packed, ok := d.command.(*messages.Deliver)
			if !ok {
				continue
			}
			for _, m := range unpack(packed) {
				bind, _ := m.(*messages.Bind)
				for _, b := range bind.GetBound() {
					boundAt[b.Name] = cmp.Or(boundAt[b.Name], d.at)
				}
			}
		}
	}
	for _, p := range all {
		for _, d := range p.done {
			for _, effect := range d.result.Effects {
				s, _ := effect.(*messages.Start)
				commit := standin.CommitNumber(s.GetCommit())
				if commit == 0 || !strings.HasPrefix(s.SocketName, standin.Market().Socket("")) {
					continue
				}
				added := standin.Market().Socket(standin.AddedIn(commit))
				if at, isBound := boundAt[added]; !isBound || d.at < at {
					broken = append(broken, Violation{promiseBound, d.at, fmt.Sprintf("call %s starts with the code that adds %s, which is not bound yet", messages.CallIDFrom(s.Call), added)})
				}
			}
		}
	}
	return broken
}

// clientMessages returns what clients have tried to publish. A message without a response counts as committed if any
// subscriber has it.
func clientMessages(h History, deliveries []audit.Delivery) (published []audit.Message) {
	committed := map[string]bool{}
	for _, d := range deliveries {
		committed[d.Token] = true
	}
	for _, e := range h {
		if token, ok := strings.CutPrefix(e.Line, "announced "); ok {
			committed[token] = true
		}
	}
	for _, e := range h {
		var a standin.Announcement
		if f := strings.SplitN(e.Line, " ", 3); f[0] == "announcing" && json.Unmarshal([]byte(f[2]), &a) == nil {
			published = append(published, audit.Message{Token: a.Token, Publisher: f[1], Committed: committed[a.Token], Subscribers: a.Subscribers()})
		}
	}
	return published
}
