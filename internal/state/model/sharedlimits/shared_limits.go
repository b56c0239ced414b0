package sharedlimits

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/apply"
	"github.com/elasticcode/flow/internal/state/model/auditlog"
	"github.com/elasticcode/flow/internal/state/model/deployed"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
	codesetting "github.com/elasticcode/flow/messages/setting"
)

// A processor keeps every shared limit that any of its code has declared, until a user prunes it, because
// pinned calls may still use it. The numbers follow the current code.

const (
	Prefix = "m/limits/" // from LevelSharedLimits on
	Field  = "socket.shared_limit"

	// MaxKeptLimits includes the limits that the current code does not declare.
	MaxKeptLimits = 4 * messages.MaxSharedLimits
)

func Enabled(view kv.View) bool { return store.FeatureLevel(view) >= messages.LevelSharedLimits }

// KnowsLimits returns an error below LevelSharedLimits.
func KnowsLimits(level uint32, op, subject string) *messages.Error {
	if level < messages.LevelSharedLimits {
		return messages.Errorf(store.LowLevelKind(level), op, subject, "upgrade required: the network is at feature level %d, but shared limits need level %d", level, messages.LevelSharedLimits).
			WithHint("flowcli upgrade check lists the nodes that need an upgrade")
	}
	return nil
}

// KnowsLimitsOf is KnowsLimits and KnowsCosts for code that may use limits or costs. State machines must not call it,
// because older replicas accept such code.
func KnowsLimitsOf(level uint32, m *messages.Manifest) error {
	uses := slices.ContainsFunc(m.Functions, func(f *messages.Function) bool { return slices.ContainsFunc(f.Settings, codesetting.IsOfLimit) }) ||
		slices.ContainsFunc(m.Sockets, func(s *messages.AppSocket) bool { return s.Socket.GetSharedLimit() != "" })
	if refusal := KnowsLimits(level, "deploy", "the code"); uses && refusal != nil {
		return refusal
	}
	if refusal := KnowsCosts(level, "deploy", "the code"); refusal != nil && usesCosts(m) {
		return refusal
	}
	return nil
}

// Limits returns a processor's shared limits, sorted by name.
func Limits(view kv.View, processor string) []*messages.DeclaredLimit {
	return store.ReadRecord(view, store.Path(Prefix, processor), new(messages.ConfigureLimits)).Limits
}

// LimitNames returns the names of limits.
func LimitNames(limits []*messages.DeclaredLimit) (names []string) {
	for _, d := range limits {
		names = append(names, d.Name)
	}
	return names
}

// mergeLimits sorts limits, and keeps the first of those with the same name.
func mergeLimits(lists ...[]*messages.DeclaredLimit) []*messages.DeclaredLimit {
	merged := slices.Concat(lists...)
	slices.SortStableFunc(merged, func(a, b *messages.DeclaredLimit) int { return cmp.Compare(a.Name, b.Name) })
	return slices.CompactFunc(merged, func(a, b *messages.DeclaredLimit) bool { return a.Name == b.Name })
}

// readLimits skips the functions whose settings only a worker can compute.
func readLimits(functions []*messages.Function) ([]*messages.DeclaredLimit, error) {
	return codesetting.Limits(slices.DeleteFunc(slices.Clone(functions), codesetting.IsComputed))
}

func limitsOf(functions []*messages.Function) []*messages.DeclaredLimit {
	declared, _ := readLimits(functions) // CheckManifest reports the error
	return declared
}

func markUndeclared(limits []*messages.DeclaredLimit) []*messages.DeclaredLimit {
	for _, d := range limits {
		d.Undeclared = true
	}
	return limits
}

// CheckDeclaredLimits rejects code whose declarations are invalid, or whose sockets name a limit that it
// does not declare.
func CheckDeclaredLimits(op string, m *messages.Manifest) *messages.Error {
	declared, err := readLimits(m.Functions)
	if refusal := new(messages.Error); errors.As(err, &refusal) {
		return refusal
	}
	for _, s := range m.Sockets {
		if refusal := checkLimitName(op, s.Name, s.Socket.GetSharedLimit(), declared); refusal != nil {
			return refusal
		}
	}
	return nil
}

// CheckManifest validates the limits of a processor's new code.
func CheckManifest(view kv.View, op string, processor *messages.Object, m *messages.Manifest) *messages.Error {
	if !Enabled(view) {
		return nil
	}
	if refusal := checkCostRates(view, m.Functions); refusal != nil {
		return refusal
	}
	if n := len(mergeLimits(Limits(view, processor.Id), limitsOf(m.Functions))); n > MaxKeptLimits {
		return messages.Errorf(messages.Exhausted, op, processor.Name, "too many shared limits, including those of earlier code: %d (limit %d)", n, MaxKeptLimits).
			WithHint("first deploy the current code with: flowcli spawn -n %s --prune", processor.Name)
	}
	return CheckDeclaredLimits(op, m)
}

func checkLimitName(op, socket, name string, declared []*messages.DeclaredLimit) *messages.Error {
	if name == "" || slices.Contains(LimitNames(declared), name) {
		return nil
	}
	refusal := messages.Errorf(messages.Invalid, op, socket, "shared limit %.80q is not declared", name)
	if len(declared) == 0 {
		return refusal.WithHint("declare the limit in the processor's code")
	}
	return refusal.WithHint("the code declares: %s", store.Listed(LimitNames(declared)))
}

// CheckSocket validates the shared limit of a new or changed socket. A socket can keep the name of
// a limit that was pruned.
func CheckSocket(view kv.View, op string, o *messages.Object) *messages.Error {
	switch s := o.GetSocket(); {
	case s.SharedLimit == "" || !Enabled(view):
		return nil
	case s.RunAhead:
		return messages.Errorf(messages.Invalid, op, o.Name, "shared_limit cannot be combined with run_ahead").
			WithHint("run_ahead is only for methods without effects outside Flow")
	case s.SharedLimit == store.Load(view, o.Kind, o.Id).GetSocket().GetSharedLimit():
		return nil
	default:
		return checkLimitName(op, o.Name, s.SharedLimit, mergeLimits(Limits(view, s.Processor), limitsOf(deployed.Staged(view, s.Processor))))
	}
}

// Follow applies the limits of the code that becomes a processor's current code.
func Follow(c apply.Context, o *messages.Object, functions []*messages.Function) {
	saveLimits(c, o, mergeLimits(limitsOf(functions), markUndeclared(Limits(c, o.Id))))
}

// Add adds the limits of a canary or of an arriving version.
func Add(c apply.Context, o *messages.Object, functions []*messages.Function) {
	if limits := mergeLimits(Limits(c, o.Id), markUndeclared(limitsOf(functions))); len(limits) <= MaxKeptLimits {
		saveLimits(c, o, limits)
	}
}

// saveLimits stores a processor's limits, and sends them to its partition if they have changed.
func saveLimits(c apply.Context, o *messages.Object, limits []*messages.DeclaredLimit) {
	same := func(a, b *messages.DeclaredLimit) bool { return proto.Equal(a, b) }
	if o.Status == store.Deleting || slices.EqualFunc(limits, Limits(c, o.Id), same) || !Enabled(c) {
		return
	}
	if key := store.Path(Prefix, o.Id); len(limits) > 0 {
		c.Set(key, store.Encode(&messages.ConfigureLimits{Limits: limits}))
	} else {
		c.Delete(key)
	}
	Send(c, o)
	c.Reroute(o)
}

func Send(c apply.Context, o *messages.Object) {
	if Enabled(c) && o.Status != store.Deleting {
		for _, to := range shard.All(o.GetProcessor()) {
			c.Send(to, Configuration(c, o, to))
		}
	}
}

// SpanShards reports whether a processor's home counts the limits for all its shards. Below Level080, each shard
// counts its own calls, so all code that can use a limit stays at home.
func SpanShards(view kv.View) bool { return store.FeatureLevel(view) >= messages.Level080 }

// Configuration returns a processor's limits for one of its shards.
func Configuration(view kv.View, o *messages.Object, to messages.GroupID) *messages.ConfigureLimits {
	m := &messages.ConfigureLimits{Processor: o.Id, Limits: Limits(view, o.Id)}
	if home := shard.Home(o.GetProcessor(), shard.SharedLimits); to != home && SpanShards(view) {
		m.Home = uint32(home)
	}
	return m
}

// StartSpanning makes the homes count the limits of all processors with shards, and lets their durable functions
// and classes spread. It follows the raise to Level080.
func StartSpanning(c apply.Context) {
	for _, o := range store.All(c, messages.Kind_KIND_PROCESSOR) {
		if shard.IsSharded(o.GetProcessor()) && o.Status != store.Deleting {
			if len(Limits(c, o.Id)) > 0 {
				Send(c, o)
			}
			c.Reroute(o)
		}
	}
}

// UnusedLimits returns the names of the limits that none of a processor's current, pending or running
// versions declares.
func UnusedLimits(view kv.View, o *messages.Object) []string {
	var used []string
	for _, functions := range deployed.OtherCode(view, o) {
		used = append(used, LimitNames(limitsOf(functions))...)
	}
	return LimitNames(slices.DeleteFunc(Limits(view, o.Id), func(d *messages.DeclaredLimit) bool { return !d.Undeclared || slices.Contains(used, d.Name) }))
}

func Prune(c apply.Context, m *messages.PruneLimits) *messages.Error {
	o := store.Find(c, messages.Kind_KIND_PROCESSOR, m.Processor)
	if o == nil {
		return store.Missing(c, "prune limits of", m.Processor, messages.Kind_KIND_PROCESSOR, m.Processor)
	}
	if unused := UnusedLimits(c, o); len(unused) > 0 {
		saveLimits(c, o, slices.DeleteFunc(Limits(c, o.Id), func(d *messages.DeclaredLimit) bool { return slices.Contains(unused, d.Name) }))
		auditlog.Record(c, m.By, &messages.Audited{Verb: "update", Kind: o.Kind, Name: o.Name, Id: o.Id, Fields: []string{"limits"}})
	}
	return nil
}

// Check checks that limits belong to a processor that is not being deleted.
func Check(view kv.View) error {
	for _, id := range store.KeysBelow(view, []byte(Prefix)) {
		if o := store.Load(view, messages.Kind_KIND_PROCESSOR, id); o == nil || o.Status == store.Deleting {
			return fmt.Errorf("the deleted processor %s has shared limits", id)
		}
	}
	return nil
}
