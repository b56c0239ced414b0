package mailboxes

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/apply"
	"github.com/elasticcode/flow/internal/state/model/capacity"
	"github.com/elasticcode/flow/internal/state/model/sharedlimits"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/setting"
)

// mailboxFields are the settable fields of a socket that need LevelDurable.
var mailboxFields = []string{"socket.per", "socket.key_concurrency", "socket.key_rate", "socket.max_waiting", "socket.busy",
	"socket.debounce", "socket.max_wait", "socket.cache", expireField}

const expireField = "socket.expire"

// UsesDurable reports whether a socket has a field that needs LevelDurable.
func UsesDurable(s *messages.Socket) bool {
	return s != nil && (s.Keyed() || s.Busy != "" || s.MaxWait != 0 || s.Expire != 0 || s.Kind != messages.FunctionKind_FUNCTION_PLAIN)
}

// CheckMailbox validates a socket's key settings. Below LevelDurable they are stored but ignored.
func CheckMailbox(c apply.Context, op string, o *messages.Object) *messages.Error {
	if store.FeatureLevel(c) < messages.LevelDurable {
		return nil
	}
	s := o.GetSocket()
	if refusal := store.CheckRate(op, o.Name, &s.KeyRate); refusal != nil {
		return refusal
	}
	if refusal := store.Within(op, o.Name, []store.Amount{
		{Name: "key_concurrency", Value: int64(s.KeyConcurrency), Limit: store.MaxAmount}, {Name: "max_waiting", Value: s.MaxWaiting, Limit: store.MaxAmount},
		{Name: "debounce", Value: s.Debounce, Limit: store.MaxMillis}, {Name: "max_wait", Value: s.MaxWait, Limit: store.MaxMillis}, {Name: "cache", Value: s.Cache, Limit: store.MaxMillis}, {Name: "expire", Value: s.Expire, Limit: store.MaxMillis},
	}); refusal != nil {
		return refusal
	}
	if s.RunAhead && !s.Kind.Method() && KnowsRunAhead(c) {
		return messages.Errorf(messages.Invalid, op, o.Name, "run_ahead applies only to the methods of an actor")
	}
	if s.Kind.Method() && s.MaxWaiting != 0 && !store.TracksMethods(c) { // older replicas refuse it as they refuse ordered
		s = proto.CloneOf(s)
		s.Ordered = true
	}
	return cmp.Or(s.CheckKeySettings(op, o.Name), sharedlimits.CheckSocket(c, op, o), sharedlimits.CheckCost(c, op, o))
}

// CheckMailboxUpdate validates the key settings that an update names.
func CheckMailboxUpdate(c apply.Context, op string, o *messages.Object, fields []string) *messages.Error {
	if refusal := checkPauseUpdate(c, op, o.Name, fields); refusal != nil {
		return refusal
	}
	if slices.Contains(fields, sharedlimits.Field) && !sharedlimits.Enabled(c) {
		return sharedlimits.KnowsLimits(store.FeatureLevel(c), op, o.Name)
	}
	if slices.Contains(fields, sharedlimits.CostField) && !sharedlimits.HasCosts(c) {
		return sharedlimits.KnowsCosts(store.FeatureLevel(c), op, o.Name)
	}
	if refusal := checkRunAheadUpdate(c, op, o.Name, fields); refusal != nil {
		return refusal
	}
	if refusal := capacity.CheckAloneUpdate(c, op, o.Name, fields); refusal != nil {
		return refusal
	}
	if !slices.ContainsFunc(fields, func(field string) bool { return slices.Contains(mailboxFields, field) }) {
		return nil
	}
	if refusal := store.KnowsDurable(store.FeatureLevel(c), op, o.Name, "settings per key"); refusal != nil || !slices.Contains(fields, "socket.per") {
		return refusal
	}
	return CheckPer(c, op, o)
}

// CheckPer rejects a mailbox key that no call of the socket's function could have.
func CheckPer(c apply.Context, op string, o *messages.Object) *messages.Error {
	s := o.GetSocket()
	if s.Per == "" || s.Batch > 0 || store.FeatureLevel(c) < messages.LevelDurable { // with batch, it names a field
		return nil
	}
	if subscribes(c, s) { // the same
		return nil
	}
	wanted, _, _ := strings.Cut(s.Per, ".")
	var names []string
	for _, a := range store.Fillable(c, s.Task) {
		switch kind := a.GetArgument().Kind; {
		case kind == messages.ArgumentKind_VAR_POSITIONAL:
		case kind == messages.ArgumentKind_VAR_KEYWORD, a.Name == wanted:
			return nil
		default:
			names = append(names, a.Name)
		}
	}
	return messages.Errorf(messages.Invalid, op, o.Name, "per: function %s has no argument %q", s.Function, wanted).
		WithHint("its arguments are: %s", store.Listed(names))
}

// ConfigureMailbox adds a socket's kind, its key settings, its shared limit and alone to its partition configuration.
func ConfigureMailbox(view kv.View, s *messages.Socket, m *messages.ConfigureSocket) {
	m.Alone = s.Alone && capacity.KnowsNodeConcurrency(view)
	if s.SharedLimit != "" && sharedlimits.Enabled(view) {
		m.SharedLimit = s.SharedLimit
	}
	if s.Cost != 0 && sharedlimits.HasCosts(view) {
		m.Cost = s.Cost
	}
	if s.Batches() && s.Kind == messages.FunctionKind_FUNCTION_PLAIN && store.FeatureLevel(view) >= messages.Level080 {
		configureBatches(view, s, m)
		return
	}
	if !UsesDurable(s) || store.FeatureLevel(view) < messages.LevelDurable {
		return
	}
	m.Kind = s.Kind
	switch {
	case s.Kind.Method():
		m.Expire, m.RunAhead = s.Expire, s.RunAhead && KnowsRunAhead(view)
		if store.TracksMethods(view) {
			m.MaxWaiting = s.MaxWaiting
		}
	case s.Keyed():
		m.Keys = keyRules(view, s)
	case s.Ordered && s.Kind.Durable(): // a permit lasts across suspensions
		m.Ordered, m.Keys = false, &messages.KeyRules{Concurrency: 1}
	}
}

// DebouncesSerially reports whether a debounced socket runs one call at a time for each key by default.
// Otherwise an older call could finish last, and overwrite newer work.
func DebouncesSerially(view kv.View, s *messages.Socket) bool {
	return s.Debounce > 0 && s.KeyConcurrency == 0 && store.FeatureLevel(view) >= messages.Level080
}

func keyRules(view kv.View, s *messages.Socket) *messages.KeyRules {
	rules := &messages.KeyRules{Per: s.Per, Concurrency: s.KeyConcurrency, Rate: s.KeyRate, MaxWaiting: s.MaxWaiting,
		Busy: s.Busy, Debounce: s.Debounce, MaxWait: s.MaxWait, Cache: s.Cache}
	if DebouncesSerially(view, s) {
		rules.Concurrency = 1
	}
	if s.Per != "" && subscribes(view, s) {
		rules.OfMessage = true
		if all := store.Fillable(view, s.Task); len(all) > 0 && all[0].GetArgument().Kind == messages.ArgumentKind_POSITIONAL_OR_KEYWORD {
			rules.Parameter = all[0].Name
		}
		return rules
	}
	name, _, nested := strings.Cut(s.Per, ".")
	for i, o := range store.Fillable(view, s.Task) {
		a := o.GetArgument()
		if o.Name != name || a.Kind == messages.ArgumentKind_VAR_POSITIONAL || a.Kind == messages.ArgumentKind_VAR_KEYWORD {
			continue
		}
		if a.Kind != messages.ArgumentKind_KEYWORD_ONLY {
			rules.Position = uint32(i + 1)
		}
		if !nested {
			rules.DefaultKey = defaultKey(a.DefaultText)
		}
	}
	return rules
}

// subscribes reports whether a socket's function subscribes to a topic.
func subscribes(view kv.View, s *messages.Socket) bool {
	return store.FeatureLevel(view) >= messages.Level080 && setting.HasSubscriptions(store.Load(view, messages.Kind_KIND_TASK, s.Task).GetTask().GetSettings())
}

// defaultKey returns the key that a parameter's default value stands for. It returns nil unless the
// source text is an integer or a string literal without escapes.
func defaultKey(text string) *string {
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		key := strconv.FormatInt(n, 10)
		return &key
	}
	if len(text) < 2 || text[0] != '"' && text[0] != '\'' || text[len(text)-1] != text[0] {
		return nil
	}
	key := text[1 : len(text)-1]
	if strings.ContainsAny(key, `\`+text[:1]) || len(key) > messages.MaxMailboxKey {
		return nil
	}
	return &key
}
