package scenario

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/internal/state/partition/lineage"
	"github.com/elasticcode/flow/messages"
)

// relayRule says what a relay does with a field of Call.
type relayRule string

const (
	carried  relayRule = "the leader has the follower's value"
	own      relayRule = "each call has its own, or the leader's shard derives it again"
	later    relayRule = "a call is relayed before it has this field, except by calls.RelayReturned"
	excluded relayRule = "a call with this field is not relayed"
)

// relayRules classifies the fields of Call. If a sender sets a new field, sendLeader must carry it.
var relayRules = map[relayRule]string{
	carried: "socket name owner size tracking parent taskparent flowparent trace step replaces hops priority policy tags run_tags arguments mailbox_key " +
		"plug routing_key tick catch_up resumption",
	own: `id received seq content relay_of asked blocking kind not_before deadline_at scope shares_deadline hides_tags keyed_by_run_tags
		lastupdated events state large held leader waiting cause awaits input max_retries written batch_limit`,
	later: `paused permit retry_at ticket group needed_version unprepared_on shared_limit limit_key limit_queue started session slot commit node
		attempt affinity charge after limit_attempt run_ahead appended left_home turn_offered claim_refused cost_ignored has_log has_artifacts
		items set_tags progress workflow tries crashes lost snoozes last_error stalled misfit misfit_tag tried_version stalls method_missing
		overdue has_result has_output finished error resolve_key seen_state seen_entries retained_bytes result output log artifacts
		shareable joined rerun again repaired_as paused_by_parent batch batch_seq leased_batch`,
	excluded: "parents arrivals reminder same_commit plugs_of",
}

// comparedElsewhere lists the carried fields that the calls of this test lack. relays.txt has hops, and twins compare
// the origins in their exports. The API's tests of reruns with shards have resumption.
var comparedElsewhere = []protoreflect.Name{"hops", "plug", "routing_key", "catch_up", "resumption"}

func TestEachFieldOfACallDeclaresWhetherARelayCarriesIt(t *testing.T) {
	fields := new(messages.Call).ProtoReflect().Descriptor().Fields()
	declared := map[protoreflect.Name]relayRule{}
	for rule, names := range relayRules {
		for name := range strings.FieldsSeq(names) {
			if fields.ByName(protoreflect.Name(name)) == nil || declared[protoreflect.Name(name)] != "" {
				t.Errorf("%s is not a field of Call, or has two rules", name)
			}
			declared[protoreflect.Name(name)] = rule
		}
	}

	s := newStory(t, "submit Cart.checkout as=sender args=joe", "submit Cart.add as=a args=ben delay=1h priority=3 tags=(k=v) run_tags.pairs=(r=1) "+
		"policy.retries=7 parent=@sender taskparent=@sender flowparent=@sender tracking=@sender replaces=@sender trace=0123456789abcdef01234567",
		"suspend sender", "call Cart.add args=ben delay=1h", "set-schedule Cart.add nightly interval=1m args=ben",
		"advance 1s", "update processor shop shards=3", "advance 61s")
	all, isCompared := s.calls(), map[protoreflect.Name]bool{}
	for _, leader := range all {
		i := slices.IndexFunc(all, func(c *messages.Call) bool { return slices.Equal(c.Id, leader.RelayOf) })
		if i < 0 {
			continue
		}
		for f, value := range all[i].ProtoReflect().Range {
			isEqual := value.Equal(leader.ProtoReflect().Get(f))
			if rule := declared[f.Name()]; rule == carried && !isEqual && f.Name() != "step" || rule == excluded {
				t.Errorf("%s is %v in a follower and %v in its leader, but its rule is: %s", f.Name(), value, leader.ProtoReflect().Get(f), rule)
			}
			isCompared[f.Name()] = true
		}
		if got, want := lineage.Written(leader), lineage.Written(all[i]); got != want {
			t.Errorf("a leader's arguments were written at %d, but its follower's at %d", got, want)
		}
		if got, want := leader.Step.GetRequest(), all[i].Step.GetRequest(); got != want { // only the leader has the step's commit
			t.Errorf("a leader is request %d, but its follower is request %d", got, want)
		}
	}
	for i := range fields.Len() {
		switch name := fields.Get(i).Name(); {
		case declared[name] == "":
			t.Errorf("the field %s of Call needs a rule in relayRules", name)
		case declared[name] == carried && !isCompared[name] && !slices.Contains(comparedElsewhere, name):
			t.Errorf("no relayed call of this test has the field %s", name)
		}
	}
}
