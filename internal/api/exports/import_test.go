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

func TestImportPausesAfterEachSmallCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, actors := &slowCluster{began: time.Now()}, slices.Repeat([]*messages.ActorData{{}}, 70)
		class := &selection.Class{Processor: &messages.Object{Spec: &messages.Object_Processor{Processor: new(messages.Processor)}}}
		err := New(cluster, nil, nil, nil).write(t.Context(), class, new(messages.ImportRequest), actors, make([]*messages.ImportResult, len(actors)))
		if want := []string{"0s 32", "20ms 32", "40ms 6"}; err != nil || !slices.Equal(cluster.commands, want) {
			t.Errorf("got the commands %q and %v, want %q", cluster.commands, err, want)
		}
	})
}
