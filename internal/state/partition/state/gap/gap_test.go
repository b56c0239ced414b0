package gap

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
)

func TestMergingNeverMakesDataDueEarlier(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	var exact, merged List
	now := int64(0)
	for range 5 * Max {
		length := 1 + rng.Int64N(1<<rng.IntN(30))
		now += length + rng.Int64N(1000)
		exact, merged = append(exact, Gap{now, length}), merged.Add(Gap{now, length})
		if len(merged) > Max || merged.After(0) != exact.After(0) || merged.After(now) != 0 {
			t.Fatalf("%d gaps were merged into %v", len(exact), merged)
		}
		for _, g := range exact {
			if merged.Due(g.End, 1) < exact.Due(g.End, 1) || merged.Due(g.End-1, 1) < exact.Due(g.End-1, 1) {
				t.Fatalf("data from around %d is due early", g.End)
			}
		}
	}
	tx := kv.NewOverlay(kv.NewMap())
	if merged.Save(tx); !slices.Equal(Load(tx), merged) {
		t.Errorf("stored %v, loaded %v", merged, Load(tx))
	}
	if least := minLength.Microseconds(); (List{}).Unrecorded(0, least, least) != least || (List{}).Unrecorded(0, least, least-1) != 0 {
		t.Errorf("gaps must be recorded from %v on", minLength)
	}
	jump := List{{End: 100, Length: 30}}
	if within := 30 + 10*time.Second.Microseconds(); jump.JumpedAt(within) != 70 || jump.JumpedAt(within+1) != 0 {
		t.Error("a gap must explain a lead of up to 10 seconds more than its length")
	}
}
