package twin

import (
	"bytes"
	"context"
	"math/rand/v2"
	"time"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

const (
	repeatOneIn = 3 // commands
	// repeatDelay is the longest delay. A hub corrects the visits of an actor for two seconds after its last page.
	repeatDelay = 6 * time.Second
	replayedAge = time.Second // a replica that applies an older entry is catching up
)

var faultsEnd = FaultsEnd()

// repeatVisits lets the group's leader propose some of an entry's ChangeVisits again a little later. That stands
// for a request that its sender has repeated, and whose first copy arrives last. The simulated network could
// cause it only with two elections during one stalled link.
func repeatVisits(group messages.GroupID, entry messages.Entry) {
	for _, c := range entry.Commands {
		if c.Type != messages.CommandChangeVisits {
			continue
		}
		isReplayed := time.Since(time.UnixMicro(entry.Time)) > replayedAge
		if isReplayed || time.Until(faultsEnd) < 0 || rand.IntN(repeatOneIn) > 0 {
			continue
		}
		c.Body = bytes.Clone(c.Body)
		time.AfterFunc(rand.N(repeatDelay), func() {
			ctx, cancel := context.WithTimeout(context.Background(), repeatDelay)
			defer cancel()
			if g, ok := groups.Load(group); ok && g.(*raftstore.Group).IsLeader() {
				if _, _, err := g.(*raftstore.Group).Propose(ctx, c); err == nil {
					Note("repeated-visits")
				}
			}
		})
	}
}
