package query

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/messages"
)

// A rule says how a kind of query works with shards.
type rule string

const (
	byID      rule = "it names a call or a value, which is in one partition"
	whole     rule = "it describes a whole partition, and its sender asks all that it needs"
	homeOnly  rule = "home has everything that it reads"
	merged    rule = "shardquery.Merge combines the shards' responses"
	combined  rule = "its sender asks all shards, and combines their responses"
	aboutCall rule = "it names a processor only to describe one call"
	followed  rule = "its sender asks the actor's owner, and follows it during a move"
	routed    rule = "it has the version of a socket's route"
)

var queryRules = map[rule]string{
	byID:      "call calls chunks explain logs redrive workflow key items journal call_blobs lease",
	whole:     "resolve release blobs backlogs sources demand erasable applied_from changes",
	homeOnly:  "gates schedules named_schedules limits code",
	merged:    "stats pins canary metrics busiest activity waiting standings sinks",
	combined:  "list find dead answers pressure workflow_pins recording actors mailboxes actor_data move",
	followed:  "map notifications actor_version",
	routed:    "former_owner read",
	aboutCall: "repair",
}

// withShards returns a shard of the processor P and its socket S.
func withShards(t *testing.T, shards uint32) kv.View {
	t.Helper()
	var route *messages.Route
	if shards > 1 {
		route = &messages.Route{Partitions: []uint32{1, 2, 3}, Widths: []uint32{shards}}
	}
	state, machine := kv.NewMap(), &partition.Machine{Group: 1, Supports: messages.FeatureLevel}
	for i, m := range []protoreflect.ProtoMessage{
		&messages.SetFeatureLevel{Level: messages.FeatureLevel},
		&messages.ConfigureProcessor{Processor: "P", Name: "shop", Shards: shards},
		&messages.ConfigureSocket{Socket: "S", Name: "shop.f", Processor: "P", Function: "f", Route: route},
	} {
		command, err := messages.NewCommand(m)
		if err != nil {
			t.Fatal(err)
		}
		tx := kv.NewOverlay(state)
		if result, err := machine.Apply(tx, uint64(i+1), int64(i+1), command); err != nil || result.Reply.GetError() != nil {
			t.Fatalf("%T: %v, %v", m, result.Reply.GetError(), err)
		}
		state.Commit(tx)
	}
	return state
}

// name sets the fields of a query that name a socket or a processor, and reports whether it has any.
func name(m protoreflect.Message) (names bool) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		switch field := fields.Get(i); field.Name() {
		case "socket":
			m.Set(field, protoreflect.ValueOfString("S"))
		case "sockets":
			m.Mutable(field).List().Append(protoreflect.ValueOfString("S"))
		case "processor":
			m.Set(field, protoreflect.ValueOfString("P"))
		case "list":
			name(m.Mutable(field).Message())
		default:
			continue
		}
		names = true
	}
	return names
}

// breaches returns the kinds of queries that lack a rule, or that the code treats differently.
func breaches(view kv.View, rules map[rule]string) (found []string) {
	declared := map[protoreflect.Name]rule{}
	for r, kinds := range rules {
		for kind := range strings.FieldsSeq(kinds) {
			declared[protoreflect.Name(kind)] = r
		}
	}
	kinds := new(messages.QueryRequest).ProtoReflect().Descriptor().Oneofs().ByName("query").Fields()
	for i := range kinds.Len() {
		kind, q := kinds.Get(i), new(messages.QueryRequest)
		names, r := name(q.ProtoReflect().Mutable(kind).Message()), declared[kind.Name()]
		delete(declared, kind.Name())
		_, unmerged := shardquery.Merge(q, []*messages.QueryResponse{{}, {}})
		refused := checkStamp(view, q) != nil
		switch {
		case r == "":
			found = append(found, fmt.Sprintf("the query %s needs a rule for shards in queryRules", kind.Name()))
		case names && (r == byID || r == whole):
			found = append(found, fmt.Sprintf("the query %s names a socket or processor, so its rule cannot be: %s", kind.Name(), r))
		case (unmerged == nil) != (r == merged):
			found = append(found, fmt.Sprintf("shardquery.Merge disagrees with the rule of the query %s: %s", kind.Name(), r))
		case refused != (names && (r == merged || r == combined || r == followed)):
			found = append(found, fmt.Sprintf("subjectsOf disagrees with the rule of the query %s: %s", kind.Name(), r))
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(declared)) {
		found = append(found, fmt.Sprintf("the query %s has a rule, but does not exist", kind))
	}
	return found
}

func TestEachQueryFollowsItsRuleForShards(t *testing.T) {
	for _, breach := range breaches(withShards(t, 3), queryRules) {
		t.Error(breach)
	}
}

func TestAMissingOrWrongRuleOfAQueryIsFound(t *testing.T) {
	for _, test := range []struct {
		kind     string
		from, to rule
	}{{"stats", merged, ""}, {"list", combined, homeOnly}, {"actors", combined, homeOnly}, {"limits", homeOnly, followed}, {"dead", combined, merged}, {"gates", homeOnly, byID}} {
		rules := maps.Clone(queryRules)
		rules[test.from] = strings.Replace(rules[test.from], test.kind+" ", "", 1)
		rules[test.to] += " " + test.kind
		if found := breaches(withShards(t, 3), rules); len(found) != 1 || !strings.Contains(found[0], "query "+test.kind) {
			t.Errorf("%s as %q: found %q", test.kind, test.to, found)
		}
	}
}

func TestAShardRefusesASenderThatKnowsTooFewShards(t *testing.T) {
	for _, test := range []struct {
		shards, stamp uint32
		want          error
	}{
		{0, 0, nil}, {1, 0, nil}, {3, 3, nil}, {3, shardquery.EveryPartition, nil},
		{2, 2, nil}, // the third shard is not open yet
		{3, 0, messages.Invalid}, {3, 1, messages.Unavailable}, {3, 2, messages.Unavailable},
	} {
		for _, q := range []*messages.QueryRequest{
			{Query: &messages.QueryRequest_Stats{Stats: &messages.StatsQuery{Socket: "S"}}},
			{Query: &messages.QueryRequest_Pins{Pins: &messages.PinsQuery{Processor: "P"}}},
		} {
			q.Shards = test.stamp
			if err := Dispatch(withShards(t, test.shards), q, new(messages.QueryResponse), 10); !errors.Is(err, test.want) || shardquery.IsOutdated(err) != errors.Is(err, messages.Unavailable) {
				t.Errorf("{%v} with %d shards: got %v, want %v", q, test.shards, err, test.want)
			}
		}
	}
}
