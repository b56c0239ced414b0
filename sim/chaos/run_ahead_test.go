//go:build e2e

package chaos

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// Each result depends on all earlier commits, and on their order.
const digestCode = `
from elasticcode import Socket, actor, this_call

@actor(run_ahead=True, retries=3, retry_delay="5ms", no_retry=["ValueError"])
class Digest:
    value: int = 0

    def add(self, n):
        self.value = (self.value * 31 + n) % 1000000007
        if n % 97 == 0:
            raise ValueError(self.value)
        if n % 307 == 0:
            Socket("digest.missing").submit()  # the method returns, and only the node rejects it
        if n % 211 == 0 and this_call().attempt == 1:
            raise RuntimeError("retry")
        if n % 503 == 0:
            this_call().delete_state()
        return [self.value, this_call().attempt]
`

// The test sends 100,000 calls to one actor on three nodes, or 3,000 with -short. Meanwhile it cancels
// calls, and kills workers and nodes.
func TestRunningAheadGivesSerialResultsDespiteKills(t *testing.T) {
	Long(t)
	const batchSize = 1000
	rounds, killEvery := 100, 16
	s := &storm{lab: newLab(t, 3, "--cpus", "2"), random: rand.New(rand.NewPCG(9, 0))}
	s.commit(s.repository, "digest.py", digestCode)
	s.cli("spawn", "-g", s.repository, "-m", "digest", "-n", "digest", "-w", "3", spread(0))
	value, counts := 0, map[string]int{}
	for round := range rounds {
		m := &messages.SubmitBatchRequest{Socket: "digest.Digest.add"}
		for i := range batchSize {
			m.Data = append(m.Data, fmt.Sprintf(`["a", %d]`, round*batchSize+i+1))
		}
		batch, err := s.c.SubmitBatch(t.Context(), m)
		if err != nil {
			t.Fatal(err)
		}
		first, err := messages.ParseCallID(batch.First)
		if err != nil {
			t.Fatal(err)
		}
		var cancels []string
		for range 20 {
			cancels = append(cancels, first.At(s.random.IntN(batchSize)).String())
		}
		s.until("the batch to start", 3*soon, func() bool { return s.call(first.At(10).String()).GetAttempts() > 0 })
		if _, err := s.c.CancelCalls(t.Context(), cancels, "drill"); err != nil {
			t.Fatal(err)
		}
		switch round % killEvery {
		case 1:
			s.w.Nodes[counts["killed nodes"]%3].Kill()
			counts["killed nodes"]++
			if err := s.w.Start(); err != nil {
				t.Fatal(err)
			}
			ready(s.lab)
		default:
			counts["killed workers"] += s.killWorker()
		}
		ended := map[string]*messages.CallInfo{}
		for call, err := range s.c.Results(t.Context(), batch) {
			if err != nil {
				t.Fatal(err)
			}
			ended[call.Id] = call
		}
		for i := range batchSize {
			value = checkDigest(t, ended[first.At(i).String()], round*batchSize+i+1, value, counts)
		}
	}
	if t.Log(counts); counts["repeated"] == 0 {
		t.Error("no call ran again")
	}
}

// checkDigest compares call n with a serial run, and returns the actor's value after it.
func checkDigest(t *testing.T, call *messages.CallInfo, n, before int, counts map[string]int) int {
	want, got, attempt := (before*31+n)%1000000007, 0, 0
	counts[call.GetState()]++
	switch failure := call.GetError(); {
	case call.GetState() == "cancelled", n%97 == 0 && failure.GetMessage() == fmt.Sprint(want), n%307 == 0 && failure.GetType() == messages.FailureNoSocket:
		return before
	}
	if _, err := fmt.Sscanf(call.GetResult(), "[%d,%d]", &got, &attempt); err != nil || got != want || n%97 == 0 || n%307 == 0 {
		t.Fatalf("call %d should have computed %d: %v", n, want, call)
	}
	if attempt > 1 {
		counts["repeated"]++
	}
	if n%503 == 0 {
		return 0
	}
	return want
}
