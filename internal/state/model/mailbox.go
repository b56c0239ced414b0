package model

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// mailboxFields are the settable fields of a socket that need LevelDurable.
var mailboxFields = []string{"socket.per", "socket.key_concurrency", "socket.key_rate", "socket.max_waiting", "socket.busy",
	"socket.debounce", "socket.max_wait", "socket.cache", expireField}

const expireField = "socket.expire"

// KnowsDurable returns an error while the network can have nodes that do not support delayed calls,
// keyed mailboxes, actors, durable functions or generators.
func KnowsDurable(level uint32, op, subject, feature string) *messages.Error {
	if level < messages.LevelDurable {
		return messages.Errorf(LowLevelKind(level), op, subject, "the network is at feature level %d, but %s need level %d", level, feature, messages.LevelDurable).
			WithHint("flowcli upgrade check lists the nodes that need an upgrade")
	}
	return nil
}

// UsesDurable reports whether a socket has a field that needs LevelDurable.
func UsesDurable(s *messages.Socket) bool {
	return s != nil && (s.Keyed() || s.Busy != "" || s.MaxWait != 0 || s.Expire != 0 || s.Kind != messages.FunctionKind_FUNCTION_PLAIN)
}

// checkMailbox validates a socket's key settings. Below LevelDurable they are stored but ignored.
func (c *change) checkMailbox(op string, o *messages.Object) *messages.Error {
	if FeatureLevel(c) < messages.LevelDurable {
		return nil
	}
	s := o.GetSocket()
	if refusal := checkRate(op, o.Name, &s.KeyRate); refusal != nil {
		return refusal
	}
	if refusal := within(op, o.Name, []amount{
		{"key_concurrency", int64(s.KeyConcurrency), maxAmount}, {"max_waiting", s.MaxWaiting, maxAmount},
		{"debounce", s.Debounce, maxMillis}, {"max_wait", s.MaxWait, maxMillis}, {"cache", s.Cache, maxMillis}, {"expire", s.Expire, maxMillis},
	}); refusal != nil {
		return refusal
	}
	if s.RunAhead && !s.Kind.Method() && knowsRunAhead(c) {
		return messages.Errorf(messages.Invalid, op, o.Name, "run_ahead applies only to the methods of an actor")
	}
	if s.Kind.Method() && s.MaxWaiting != 0 && !tracksMethods(c) { // older replicas refuse it as they refuse ordered
		s = proto.CloneOf(s)
		s.Ordered = true
	}
	return cmp.Or(s.CheckKeySettings(op, o.Name), checkSocketLimit(c, op, o))
}

// checkMailboxUpdate validates the key settings that an update names.
func (c *change) checkMailboxUpdate(op string, o *messages.Object, fields []string) *messages.Error {
	if refusal := checkPauseUpdate(c, op, o.Name, fields); refusal != nil {
		return refusal
	}
	if slices.Contains(fields, sharedLimitField) && !hasSharedLimits(c) {
		return KnowsLimits(FeatureLevel(c), op, o.Name)
	}
	if refusal := checkRunAheadUpdate(c, op, o.Name, fields); refusal != nil {
		return refusal
	}
	if refusal := checkAloneUpdate(c, op, o.Name, fields); refusal != nil {
		return refusal
	}
	if !slices.ContainsFunc(fields, func(field string) bool { return slices.Contains(mailboxFields, field) }) {
		return nil
	}
	if refusal := KnowsDurable(FeatureLevel(c), op, o.Name, "settings per key"); refusal != nil || !slices.Contains(fields, "socket.per") {
		return refusal
	}
	return c.checkPer(op, o)
}

// checkPer rejects a mailbox key that no call of the socket's function could have.
func (c *change) checkPer(op string, o *messages.Object) *messages.Error {
	s := o.GetSocket()
	if s.Per == "" || FeatureLevel(c) < messages.LevelDurable {
		return nil
	}
	wanted, _, _ := strings.Cut(s.Per, ".")
	var names []string
	for _, a := range fillable(c, s.Task) {
		switch kind := a.GetArgument().Kind; {
		case kind == messages.ArgumentKind_VAR_POSITIONAL:
		case kind == messages.ArgumentKind_VAR_KEYWORD, a.Name == wanted:
			return nil
		default:
			names = append(names, a.Name)
		}
	}
	return messages.Errorf(messages.Invalid, op, o.Name, "per: function %s has no argument %q", s.Function, wanted).
		WithHint("its arguments are: %s", listed(names))
}

// configureMailbox adds a socket's kind, its key settings, its shared limit and alone to its partition configuration.
func configureMailbox(view kv.View, s *messages.Socket, m *messages.ConfigureSocket) {
	m.Alone = s.Alone && knowsNodeConcurrency(view)
	if s.SharedLimit != "" && hasSharedLimits(view) {
		m.SharedLimit = s.SharedLimit
	}
	if !UsesDurable(s) || FeatureLevel(view) < messages.LevelDurable {
		return
	}
	m.Kind = s.Kind
	switch {
	case s.Kind.Method():
		m.Expire, m.RunAhead = s.Expire, s.RunAhead && knowsRunAhead(view)
		if tracksMethods(view) {
			m.MaxWaiting = s.MaxWaiting
		}
	case s.Keyed():
		m.Keys = keyRules(view, s)
	case s.Ordered && s.Kind.Durable(): // a permit lasts across suspensions
		m.Ordered, m.Keys = false, &messages.KeyRules{Concurrency: 1}
	}
}

func keyRules(view kv.View, s *messages.Socket) *messages.KeyRules {
	rules := &messages.KeyRules{Per: s.Per, Concurrency: s.KeyConcurrency, Rate: s.KeyRate, MaxWaiting: s.MaxWaiting,
		Busy: s.Busy, Debounce: s.Debounce, MaxWait: s.MaxWait, Cache: s.Cache}
	name, _, nested := strings.Cut(s.Per, ".")
	for i, o := range fillable(view, s.Task) {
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
