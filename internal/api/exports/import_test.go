package exports

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/node/query/selection"
	"github.com/elasticcode/flow/messages"
)

// slowCluster takes 10 ms for each command, and records its start and size.
type slowCluster struct {
	backend.Cluster
	began    time.Time
	commands []string
}

func (c *slowCluster) Propose(_ context.Context, _ messages.GroupID, m proto.Message) (*messages.Reply, *messages.Position, error) {
	c.commands = append(c.commands, fmt.Sprint(time.Since(c.began), len(m.(*messages.ImportActors).Actors)))
	time.Sleep(10 * time.Millisecond)
	return new(messages.Reply), nil, nil
}

func changesOf(actors []*messages.ActorData) (changes []change) {
	for _, a := range actors {
		changes = append(changes, change{actor: a})
	}
	return changes
}

func TestImportPausesAfterEachSmallCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, actors := &slowCluster{began: time.Now()}, slices.Repeat([]*messages.ActorData{{}}, 70)
		class := &selection.Class{Processor: &messages.Object{Spec: &messages.Object_Processor{Processor: new(messages.Processor)}}}
		_, err := New(cluster, nil, nil, nil).write(t.Context(), class, 1, new(messages.ImportRequest), changesOf(actors), nil)
		if want := []string{"0s 32", "20ms 32", "40ms 6"}; err != nil || !slices.Equal(cluster.commands, want) {
			t.Errorf("got the commands %q and %v, want %q", cluster.commands, err, want)
		}
	})
}

func TestCommandsHaveAsManyActorsAsFit(t *testing.T) {
	entries := func(n int) []*messages.MapWrites {
		return []*messages.MapWrites{{Entries: slices.Repeat([]*messages.MapEntry{{}}, n)}}
	}
	for i, c := range []struct {
		actor    *messages.ActorData
		together bool
		want     int
	}{
		{&messages.ActorData{Maps: entries(7)}, false, 4},
		{&messages.ActorData{Maps: entries(100)}, false, 1},
		{&messages.ActorData{Maps: entries(100)}, true, 10},
		{&messages.ActorData{Reminders: []*messages.DueReminder{{}}}, false, 3},
		{&messages.ActorData{State: make([]byte, commandBytes/4-3)}, false, 4}, // the field's header has 3 bytes
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster, actors := &slowCluster{began: time.Now()}, slices.Repeat([]*messages.ActorData{c.actor}, 10)
			class := &selection.Class{Processor: &messages.Object{Spec: &messages.Object_Processor{Processor: new(messages.Processor)}}}
			ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond) // the client leaves during the first command
			defer cancel()
			_, err := New(cluster, nil, nil, nil).write(ctx, class, 1, &messages.ImportRequest{Together: c.together}, changesOf(actors), nil)
			if (err == nil) != c.together || !slices.Equal(cluster.commands, []string{fmt.Sprint("0s ", c.want)}) {
				t.Errorf("case %d: got %q and %v, want one command with %d actors", i, cluster.commands, err, c.want)
			}
		})
	}
}
