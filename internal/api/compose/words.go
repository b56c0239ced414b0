package compose

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/nearest"
	"github.com/elasticcode/flow/messages/setting"
)

// word is a key of an object in a document, and the field that stores it.
type word struct {
	name         string
	aliases      []string
	field        string // "queue.max_length", "requested_status"
	form         form
	defaultValue string // default value
	none         string // value that is equivalent to omitting the key
	stays        bool   // if omitted, the current value is kept; the default applies only to new objects
	code         bool   // selects the code, so a change requires reading the repository
	fixed        bool   // immutable
	secret       bool   // may hold credentials, which are never exported
	grants       bool   // holds a list of privileges
}

// section is a part of a document that lists the objects of a kind.
type section struct {
	name  string
	kind  messages.Kind
	words []word
}

// sections is ordered so that objects refer only to earlier sections.
var sections = []section{
	{"retention", messages.Kind_KIND_NETWORK, append(retentionWords("network"), word{name: "keep_bytes", field: "network.keep_bytes", form: asSize, defaultValue: "0"})},
	{"schedulers", messages.Kind_KIND_SCHEDULER, []word{{name: "strategy", field: "scheduler.strategy", form: asCapitals, defaultValue: "BALANCED"},
		{name: "restricted", field: "scheduler.restricted", form: asBoolean, defaultValue: "false"}}},
	{"quotas", messages.Kind_KIND_QUOTA, []word{
		{name: "processors", field: "quota.processors", form: asList},
		{name: "cpus", field: "quota.cpus", form: asDecimal, defaultValue: "0"},
		{name: "resources", field: "quota.resources", form: asResources},
	}},
	{"queues", messages.Kind_KIND_QUEUE, append([]word{
		{name: "type", field: "queue.qtype", defaultValue: "direct"},
		{name: "max_length", field: "queue.max_length", form: asNumber, defaultValue: "0"},
		{name: "max_length_bytes", field: "queue.max_length_bytes", form: asSize, defaultValue: "0"},
		{name: "message_ttl", field: "queue.message_ttl", form: asMillis, defaultValue: "0"},
		{name: "expires", field: "queue.expires", form: asMillis, defaultValue: "0"},
		{name: "auto_delete", field: "queue.auto_delete", form: asBoolean, defaultValue: "false"},
		{name: "durable", field: "queue.durable", form: asBoolean, defaultValue: "true"},
		{name: "reliable", field: "queue.reliable", form: asBoolean, defaultValue: "true"},
	}, retentionWords("queue")...)},
	{"processors", messages.Kind_KIND_PROCESSOR, wordsOf(setting.Processor)},
	{"sockets", messages.Kind_KIND_SOCKET, wordsOf(setting.Socket)},
	{"plugs", messages.Kind_KIND_PLUG, []word{
		{name: "from", field: "plug.source"},
		{name: "to", field: "plug.target"},
		{name: "argument", field: "plug.argument"},
		{name: "type", field: "plug.type", form: asCapitals, defaultValue: messages.ResultPlug},
		{name: "queue", field: "plug.queue"},
		{name: "description", field: "plug.description"},
	}},
	{"sources", messages.Kind_KIND_SOURCE, []word{
		{name: "from", field: "source.from", fixed: true},
		{name: "to", field: "source.to", fixed: true},
		{name: "format", field: "source.format", defaultValue: messages.FormatJSON},
		{name: "start", field: "source.start", defaultValue: messages.StartEarliest, stays: true},
		{name: "paused", field: "source.paused", form: asBoolean, defaultValue: "false", stays: true},
		{name: "description", field: "source.description"},
	}},
	{"sinks", messages.Kind_KIND_SINK, []word{
		{name: "to", field: "sink.to", form: asSink},
		{name: "sockets", field: "sink.sockets", form: asList},
		{name: "states", field: "sink.states", form: asList},
		{name: "with_blobs", field: "sink.with_blobs", form: asBoolean, defaultValue: "false"},
		{name: "secret", field: "sink.secret"},
		{name: "description", field: "sink.description"},
	}},
	{"roles", messages.Kind_KIND_ROLE, []word{{name: "privileges", field: "role.privileges", form: asList, grants: true}}},
	{"users", messages.Kind_KIND_USER, []word{
		{name: "email", field: "user.email"},
		{name: "roles", field: "user.roles", form: asList},
		{name: "privileges", field: "user.privileges", form: asList, grants: true},
		{name: "revoked", field: "user.revoked", form: asList, grants: true, stays: true},
		{name: "service", field: "user.service", form: asBoolean, defaultValue: "false", fixed: true},
		{name: "enabled", field: "enabled", form: asBoolean, defaultValue: "true", stays: true},
	}},
}

// gitrepo is the key that may hold credentials.
const gitrepo = "gitrepo"

// retentionWords are the keys for the retention of completed calls.
func retentionWords(spec string) []word {
	return []word{
		{name: "keep_age", field: spec + ".keep_age", form: asMillis, defaultValue: "0"},
		{name: "keep_calls", field: spec + ".keep_calls", form: asNumber, defaultValue: "0"},
		{name: "dead_age", field: spec + ".dead_age", form: asMillis, defaultValue: "0"},
		{name: "dead_calls", field: spec + ".dead_calls", form: asNumber, defaultValue: "0"},
	}
}

func sectionOf(kind messages.Kind) section {
	return sections[slices.IndexFunc(sections, func(s section) bool { return s.kind == kind })]
}

// find looks up a key by its name or an alias. It ignores letter case, dashes and underscores.
func (s section) find(written string) (word, bool) {
	key := squeezed(written)
	matches := func(spelling string) bool { return squeezed(spelling) == key }
	at := slices.IndexFunc(s.words, func(w word) bool { return matches(w.name) || slices.ContainsFunc(w.aliases, matches) })
	if at < 0 {
		return word{}, false
	}
	return s.words[at], true
}

var squeeze = strings.NewReplacer("_", "", "-", "")

func squeezed(written string) string { return strings.ToLower(squeeze.Replace(written)) }

// leads reports whether a key names something that a socket refers to.
func (w word) leads() bool {
	return slices.Contains([]string{"socket.processor", "socket.function", "socket.queue"}, w.field)
}

func (s section) names() (names []string) {
	for _, w := range s.words {
		names = append(names, w.name)
	}
	return names
}

// keyHint returns a hint with the closest key, or with all valid keys.
func keyHint(written string, words []string) string {
	if meant := nearest.Name(written, slices.Clone(words)); meant != "" {
		return "did you mean " + meant + "?"
	}
	return "valid keys are: " + strings.Join(words, ", ")
}
