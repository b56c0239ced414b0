package shards_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/apply"
	"github.com/elasticcode/flow/internal/state/model/shards"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/setting"
)

// A rule says how a field or setting works with shards.
type rule string

const (
	same      rule = "it is the same in each shard"
	homeOnly  rule = "only home gets it"
	divided   rule = "each shard gets a share"
	keepsHome rule = "it keeps the socket at home"
	refused   rule = "a processor with shards cannot have it"

	// The code treats these like same.
	perShard   rule = "it limits each shard separately"
	whole      rule = "it applies to the whole processor, and nodes or the model act on it"
	needsHome  rule = "it acts only on sockets that stay at home for another reason"
	byKey      rule = "it applies to each mailbox key, which has one owner"
	ofSchedule rule = "it belongs to the schedule, which only home fires"
)

// rules lists the fields of one message by their rule.
type rules map[rule]string

var (
	configureSocketRules = rules{
		same: `socket name processor function retries retrydelay timelimit message_ttl plugs no_retry after_retries deadline sinks kind
			paused alone abandoned route latest_key drained webhook on renamed_to`,
		perShard:  "retention",
		byKey:     "keys",
		needsHome: "ordered ratelimit expire run_ahead max_waiting shared_limit cost correlate gate_timeout overflow",
		homeOnly:  "schedule incoming parameters wait max_length max_length_bytes queue queue_partition topics gate_at_home", // the last one is derived for the other shards
	}
	configureProcessorRules = rules{
		same: `processor name commit status message retries retrydelay timelimit builtin_echo module no_retry after_retries deadline on_stall
			code since strict canary rolled_back versions missing routing missing_methods shards lenders periods
			ratelimit`, // the setting is refused, so it is empty
		divided: "concurrency call_limit",
	}
	socketSettingRules = rules{
		same:       "processor function queue binding retries retrydelay no_retry after_retries timelimit deadline alone description",
		keepsHome:  "home wait ordered ratelimit shared_limit key_concurrency key_rate max_waiting busy debounce", // the last five only without per
		byKey:      "per cache",
		needsHome:  "correlate overflow gate_timeout max_wait expire run_ahead cost",
		ofSchedule: "cron timezone interval schedule_type schedule_data missed overlap scheduled schedule_paused",
		perShard:   "keep_age keep_calls keep_bytes dead_age dead_calls",
	}
	processorSettingRules = rules{
		same: "retries retrydelay no_retry after_retries on_stall timelimit deadline builtin_echo",
		whole: `gitrepo branch gittag commit module modulepath edition overrides app app_options app_prefix app_queue prune manage_sockets public_hooks
			canary external wait_for_code mixed_methods requirements build python env secrets secret_files build_secrets privileges apart
			min_slots force_min weight call_cpus idle memory cputime max_calls lost_after hostname requested_partition shards needs resources
			scheduler strategy prefer lock description icon endpoint hasapi password uistate perworker ignoreresult use_container
			container_image container_command container_version detached`,
		ofSchedule: "beat cron",
		divided:    "concurrency",
		refused:    "ratelimit",
	}
)

// subject is a message whose fields need rules.
type subject struct {
	name   string
	rules  rules
	fields []protoreflect.FieldDescriptor
	// observe returns how the code treats a field.
	observe func(protoreflect.FieldDescriptor) rule
}

// breaches returns the fields that lack a rule, or that the code treats differently.
func (s subject) breaches() (found []string) {
	declared := map[protoreflect.Name]rule{}
	for r, names := range s.rules {
		for name := range strings.FieldsSeq(names) {
			declared[protoreflect.Name(name)] = r
		}
	}
	for _, field := range s.fields {
		r, observed := declared[field.Name()], s.observe(field)
		delete(declared, field.Name())
		isLikeSame := slices.Contains([]rule{perShard, whole, needsHome, byKey, ofSchedule}, r)
		if r == "" {
			found = append(found, fmt.Sprintf("%s %s needs a rule for shards in rules_test.go; at present, %s", s.name, field.Name(), observed))
		} else if r != observed && (observed != same || !isLikeSame) {
			found = append(found, fmt.Sprintf("%s %s has the rule %q, but %s", s.name, field.Name(), r, observed))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(declared)) {
		found = append(found, fmt.Sprintf("%s %s has a rule, but does not exist", s.name, name))
	}
	return found
}

func fieldsOf(m proto.Message) (all []protoreflect.FieldDescriptor) {
	fields := m.ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		all = append(all, fields.Get(i))
	}
	return all
}

func settingsOf(m proto.Message, prefix string, settings []setting.Setting) []protoreflect.FieldDescriptor {
	return slices.DeleteFunc(fieldsOf(m), func(field protoreflect.FieldDescriptor) bool {
		return !slices.ContainsFunc(settings, func(s setting.Setting) bool { return s.Field == prefix+string(field.Name()) })
	})
}

// with sets a field to a value other than its default.
func with[M proto.Message](m M, field protoreflect.FieldDescriptor) M {
	message := m.ProtoReflect()
	switch {
	case field.IsList():
		list := message.Mutable(field).List()
		list.Append(list.NewElement())
	case field.IsMap():
		message.Mutable(field).Map().Set(protoreflect.ValueOfString("a").MapKey(), message.Mutable(field).Map().NewValue())
	case field.Message() != nil:
		message.Mutable(field)
	default:
		samples := map[string]any{"bool": true, "string": "join", "[]uint8": []byte("a"), "protoreflect.EnumNumber": protoreflect.EnumNumber(1),
			"int32": int32(6), "int64": int64(6), "uint32": uint32(6), "uint64": uint64(6), "float64": 6.0}
		message.Set(field, protoreflect.ValueOf(samples[fmt.Sprintf("%T", message.Get(field).Interface())]))
	}
	return m
}

// outbox records what the model sends.
type outbox struct {
	apply.Context
	sent []proto.Message
}

func (o *outbox) Send(_ messages.GroupID, m proto.Message) uint64 {
	o.sent = append(o.sent, m)
	return uint64(len(o.sent))
}

// treatment returns the rule by which a field has reached two shards.
func (o *outbox) treatment(field protoreflect.FieldDescriptor, original proto.Message) rule {
	home, other := o.sent[0].ProtoReflect(), o.sent[1].ProtoReflect()
	switch want := original.ProtoReflect().Get(field); {
	case !home.Get(field).Equal(want):
		return divided
	case other.Has(field) && other.Get(field).Equal(want):
		return same
	case other.Has(field):
		return "it differs between shards"
	}
	return homeOnly
}

func subjects(t *testing.T) []subject {
	t.Helper()
	view := kv.NewMap()
	founder := &messages.NodeInfo{Id: "node-a", Name: "a", Boot: 1, Cpus: 4, FeatureLevel: messages.FeatureLevel}
	for i, m := range []proto.Message{&messages.Found{NetworkId: "net", Name: "net", Partitions: 8, Founder: founder}, &messages.RaiseFeatureLevel{Level: messages.FeatureLevel}} {
		command, err := messages.NewCommand(m)
		if err != nil {
			t.Fatal(err)
		}
		tx := kv.NewOverlay(view)
		result, err := model.Machine{Supports: messages.FeatureLevel}.Apply(tx, uint64(i+1), int64(i+1), command)
		if err != nil || result.Reply.GetError() != nil {
			t.Fatalf("%T: %v, %v", m, result.Reply.GetError(), err)
		}
		view.Commit(tx)
	}
	partitions := []uint32{1, 2}
	socket := func(s *messages.Socket) *messages.Object {
		return &messages.Object{Spec: &messages.Object_Socket{Socket: s}}
	}
	processor := func(p *messages.Processor) *messages.Object {
		return &messages.Object{Spec: &messages.Object_Processor{Processor: p}}
	}
	sendProcessor := func(field protoreflect.FieldDescriptor) rule {
		m, out := with(&messages.ConfigureProcessor{Shards: 2}, field), new(outbox)
		shards.SendProcessor(out, processor(&messages.Processor{ShardPartitions: partitions}), proto.CloneOf(m))
		return out.treatment(field, m)
	}
	return []subject{
		{"ConfigureSocket's field", configureSocketRules, fieldsOf(new(messages.ConfigureSocket)), func(field protoreflect.FieldDescriptor) rule {
			m, out := with(new(messages.ConfigureSocket), field), new(outbox)
			shards.SendSocket(out, socket(&messages.Socket{ShardPartitions: partitions}), proto.CloneOf(m))
			return out.treatment(field, m)
		}},
		{"ConfigureProcessor's field", configureProcessorRules, fieldsOf(new(messages.ConfigureProcessor)), sendProcessor},
		{"the socket's setting", socketSettingRules, settingsOf(new(messages.Socket), "socket.", setting.Socket), func(field protoreflect.FieldDescriptor) rule {
			if shards.WhyHome(view, socket(with(new(messages.Socket), field)), new(messages.ConfigureSocket)) != "" {
				return keepsHome
			}
			return same
		}},
		{"the processor's setting", processorSettingRules, settingsOf(new(messages.Processor), "processor.", setting.Processor), func(field protoreflect.FieldDescriptor) rule {
			if shards.CheckProcessor(view, "update", processor(with(&messages.Processor{Shards: 2, Concurrency: 6}, field))) != nil {
				return refused
			}
			if sent := new(messages.ConfigureProcessor).ProtoReflect().Descriptor().Fields().ByName(field.Name()); sent != nil {
				return sendProcessor(sent)
			}
			return same
		}},
	}
}

func TestEachFieldAndSettingFollowsItsRuleForShards(t *testing.T) {
	for _, s := range subjects(t) {
		for _, breach := range s.breaches() {
			t.Error(breach)
		}
	}
}

func TestAMissingOrWrongRuleIsFound(t *testing.T) {
	all := subjects(t)
	for _, test := range []struct {
		subject  int
		field    string
		from, to rule
	}{
		{0, "schedule", homeOnly, ""}, {0, "schedule", homeOnly, same}, {0, "sinks", same, homeOnly}, {1, "concurrency", divided, perShard},
		{2, "ordered", keepsHome, needsHome}, {2, "alone", same, keepsHome}, {3, "ratelimit", refused, same}, {3, "weight", whole, ""},
	} {
		s := all[test.subject]
		s.rules = maps.Clone(s.rules)
		s.rules[test.from] = strings.Replace(s.rules[test.from], test.field, "", 1)
		s.rules[test.to] += " " + test.field
		if found := s.breaches(); len(found) != 1 || !strings.Contains(found[0], test.field) {
			t.Errorf("%s as %q: found %q", test.field, test.to, found)
		}
	}
}
