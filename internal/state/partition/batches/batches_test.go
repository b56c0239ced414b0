package batches_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition/erasure"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

func world(t *testing.T, size uint32) *World {
	w := NewWorld(t)
	w.Grant("n/1", "0", 16)
	w.Socket("B", func(c *messages.ConfigureSocket) {
		c.Kind, c.Keys = messages.FunctionKind_FUNCTION_BATCH_MEMBER, &messages.KeyRules{Batch: size, MaxWait: 1000}
	})
	return w
}

func finish(w *World, s *messages.Start, log string, results ...[]byte) {
	w.T.Helper()
	c := &messages.Complete{Session: s.Session, Slot: s.Slot, Call: s.Call, Attempt: s.Attempt, Outcome: messages.Outcome_OK, Log: []byte(log)}
	for _, result := range results {
		c.Members = append(c.Members, &messages.MemberOutcome{Outcome: messages.Outcome_OK, Result: result})
	}
	w.Do(c)
}

func keysWith(w *World, text string) (keys []string) {
	for key, value := range w.State.Scan([]byte{0}, []byte{0xff}) {
		if bytes.Contains(value, []byte(text)) {
			keys = append(keys, string(key))
		}
	}
	return keys
}

func TestErasingAMemberErasesItsBatchButNoOtherMember(t *testing.T) {
	w, member := world(t, 2), [][]byte{ID("secret").Bytes()}
	batch := w.Send("B", "secret", "other")[0]
	w.Cancel("secret")
	if w.Do(&messages.EraseCalls{Ids: member}).Reply.GetCall() == nil {
		t.Fatal("a member was erased while its batch was running")
	}
	finish(w, batch, "printed secret", []byte("1"), []byte("2"))
	found := erasure.Search(w.State, &messages.ErasableQuery{Parents: member}).Calls
	if len(found) != 1 || !bytes.Equal(found[0].Id, batch.Call) {
		t.Fatalf("the member's descendants are %v, want only its batch", found)
	}
	if found := erasure.Search(w.State, &messages.ErasableQuery{Parents: [][]byte{batch.Call}}).Calls; len(found) > 0 {
		t.Fatalf("erasing the batch would erase %v", found)
	}
	w.Do(&messages.EraseCalls{Ids: append(member, batch.Call)})
	if keys := keysWith(w, "secret"); len(keys) > 0 {
		t.Errorf("the secret is still under the keys %q", keys)
	}
	w.Is("other", IsFinished)
}

func TestABatchIsDueWhenItHasFourMebibytes(t *testing.T) {
	w := world(t, 100)
	var started []*messages.Start
	for i := range 3 {
		e := EnqueueOf("B", fmt.Sprint(i))
		e.Arguments = messages.Only(w.Put(fmt.Appendf(nil, `"%d%s"`, i, strings.Repeat("x", messages.FullBatchBytes/2))))
		started = append(started, Starts(w.Do(e))...)
	}
	if len(started) != 1 || len(started[0].Arguments.Positional) != 2 {
		t.Fatalf("%d batches have started, want one with two values", len(started))
	}
	large := LargeText("result")
	finish(w, started[0], "", w.Put(large), []byte("2"))
	if w.After(600 * Second); !w.HasValue(large) {
		t.Error("a member's large result was dropped")
	}
}

func TestTheLargestBatchEndsEachMember(t *testing.T) {
	w := world(t, messages.MaxBatchMembers)
	started := Starts(w.Do(BatchOf("B", "all", messages.MaxBatchMembers)))
	results := make([][]byte, messages.MaxBatchMembers)
	for i := range results {
		results[i] = fmt.Append(nil, i)
	}
	finish(w, started[0], "", results...)
	if last := w.GetID(ID("all").At(len(results) - 1)); len(started) != 1 || string(last.Result) != "999" {
		t.Errorf("%d batches have started, and the last member is %v", len(started), last)
	}
}
