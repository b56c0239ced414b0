package flow

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// An Option configures a handler, a call, a step or a wait. Each option's documentation says where it
// applies. Anywhere else, it fails the deployment or the call. The zero Option has no effect.
type Option struct {
	function string // the one that created it, for errors
	name     string
	value    any
	applies  scope
}

// A scope is a set of the places where options are passed.
type scope uint16

const (
	onTask scope = 1 << iota
	onDurable
	onMethod
	onDurableMethod
	onClientCall
	onChild
	onStep
	onAnswer
	onWait
	onAll // ForAll
	onLimit
	onSnooze
	onTopic
	onSubscription
	onMessage

	onHandler = onTask | onDurable | onMethod | onDurableMethod
	onCall    = onClientCall | onChild
)

// ReadOnly declares that a method changes nothing, so that it does not wait for the actor's other
// calls. It applies to [HandleMethod].
func ReadOnly() Option { return Option{"ReadOnly", "readonly", true, onMethod} }

// Pure declares that a function has no effects outside Flow, so that "flowcli check" and "flowcli
// reproduce" run it without asking. Nothing verifies that. It applies to [HandleTask] and [HandleMethod].
func Pure() Option { return Option{"Pure", "pure", true, onTask | onMethod} }

// IgnoreUnknownFields accepts calls with members that the input struct lacks, as [encoding/json] does.
// By default, a node refuses them. It applies to all handlers and to [ForAll].
func IgnoreUnknownFields() Option {
	return Option{"IgnoreUnknownFields", "ignore_unknown_fields", true, onHandler | onAll}
}

// Concurrency lets each node run up to n calls of the program concurrently in one process, where n is
// from 1 to 50,000. Without it, a node runs one call for each CPU. It applies to [ForAll].
//
// It also applies to [HandleLimit], where it limits the running attempts on all nodes together.
func Concurrency(n int) Option { return Option{"Concurrency", "node_concurrency", n, onAll | onLimit} }

// Key sets an idempotency key. A repeated request with that key has no further effect, and returns the
// first call. It applies to a [Client]'s calls, answers and asks, to [Event.Send], to
// [Topic.Send] and to [Socket.EnqueueTx].
func Key(key string) Option { return Option{"Key", "key", key, onClientCall | onAnswer} }

// WaitForRoom retries a call while its actor has reached [MaxWaiting], for up to [Config.RetryTimeout].
// Without it, the call fails immediately with [ErrFull]. It applies to a [Client]'s calls.
func WaitForRoom() Option { return Option{"WaitForRoom", "wait_for_room", true, onClientCall} }

// Priority lets a call start before those with a lower priority. It applies to calls.
func Priority(n int) Option { return Option{"Priority", "priority", n, onCall} }

// Delay keeps a call from starting for d. It applies to calls.
func Delay(d time.Duration) Option { return Option{"Delay", "delay", d, onCall} }

// At keeps a call from starting before t. It applies to calls.
func At(t time.Time) Option { return Option{"At", "at", t, onCall} }

// Tag adds a tag by which a call can be found. Unlike a [RunTag], children do not inherit it. It applies
// to calls and to [Event.Send], and can be repeated.
func Tag(key, value string) Option { return Option{"Tag", "tag", [2]string{key, value}, onCall} }

// Question shows a value to the user who answers an event. It applies to the waits of an [Event] or an [Ask].
func Question(v any) Option { return Option{"Question", "question", v, onWait} }

// milliseconds rounds up, because 0 often means that there is no limit.
func milliseconds(d time.Duration) int64 {
	return d.Milliseconds() + int64(min(max(d%time.Millisecond, 0), 1))
}

// text returns the value of a handler's setting, in the form of a command-line flag.
func (o Option) text() string {
	switch v := o.value.(type) {
	case time.Duration:
		return fmt.Sprint(milliseconds(v), "ms")
	case []ErrorType:
		names := make([]string, len(v))
		for i, t := range v {
			names[i] = string(t)
		}
		return strings.Join(names, ",")
	}
	return fmt.Sprint(o.value)
}

func (o Option) check(place scope) error {
	if o.name != "" && o.applies&place == 0 {
		return fmt.Errorf("the option flow.%s does not apply here", o.function)
	}
	return nil
}

// callOptions has the options of one request. The tags are those of the worker protocol, and an outbox
// row uses them too.
type callOptions struct {
	Priority    int      `json:"priority,omitempty"`
	Delay       int64    `json:"delay,omitempty"`
	NotBefore   int64    `json:"not_before,omitempty"`
	Tags        []string `json:"tags,omitempty"`
	Policy      object   `json:"policy,omitempty"`
	SharedLimit Limit    `json:"shared_limit,omitempty"`
	NoLimit     bool     `json:"no_limit,omitempty"`

	key, pause    string
	waitsForRoom  bool
	runTagChanges tagChanges
	question      any
	match         *string
	lookback      *time.Duration
}

// joinNoRetry combines repeated [NoRetry] options into one.
func joinNoRetry(options []Option) []Option {
	var types []ErrorType
	count := 0
	for _, o := range options {
		if more, ok := o.value.([]ErrorType); ok && o.name == "no_retry" {
			types, count = append(types, more...), count+1
		}
	}
	if count < 2 {
		return options
	}
	others := slices.DeleteFunc(slices.Clone(options), func(o Option) bool { return o.name == "no_retry" })
	return append(others, NoRetry(slices.Compact(slices.Sorted(slices.Values(types)))...))
}

func readOptions(place scope, options []Option) (c callOptions, err error) {
	for _, o := range joinNoRetry(options) {
		if err := o.check(place); err != nil {
			return c, err
		}
		if !c.set(o) {
			return c, fmt.Errorf("the option flow.%s has the invalid value %q", o.function, fmt.Sprint(o.value))
		}
	}
	return c, nil
}

func (c *callOptions) set(o Option) (valid bool) {
	n, _ := o.value.(int)
	d, _ := o.value.(time.Duration)
	switch o.name {
	case "key":
		c.key = o.value.(string)
		return c.key != "" && utf8.ValidString(c.key)
	case "tag":
		tag := o.value.([2]string)
		c.Tags = append(c.Tags, tag[0]+"="+tag[1])
		return !strings.Contains(tag[0], "=")
	case "run_tag":
		c.runTagChanges = c.runTagChanges.with(o.value.(tagChange))
	case "shared_limit":
		c.SharedLimit, c.NoLimit = o.value.(Limit), false
		return c.SharedLimit != ""
	case "no_limit":
		c.SharedLimit, c.NoLimit = "", true
	case "cost":
		c.setPolicy(o.name, n)
		return isValidCost(n)
	case "wait_for_room":
		c.waitsForRoom = true
	case "pause":
		c.pause = o.value.(string)
	case "after_retries":
		c.setPolicy(o.name, o.value)
		return o.value == "fail" || o.value == "stall"
	case "deadline":
		c.setPolicy(o.name, milliseconds(d))
		return d >= 0 && d <= maxDelay
	case "priority":
		c.Priority = n
	case "delay":
		c.Delay, c.NotBefore = max(milliseconds(d), 0), 0
	case "at":
		c.Delay, c.NotBefore = 0, max(o.value.(time.Time).UnixMicro(), 0)
	case "question":
		c.question = o.value
	case "match":
		match := o.value.(string)
		c.match = &match
	case "lookback":
		lookback := d
		c.lookback = &lookback
		return d >= 0 && d <= maxDelay
	case "retries", "no_retry":
		c.setPolicy(o.name, o.value)
		return n >= 0 && n == int(int32(n))
	case "retry_delay", "time_limit":
		c.setPolicy(strings.ReplaceAll(o.name, "_", ""), milliseconds(d))
		return d >= 0
	}
	return n == int(int32(n))
}

func (c *callOptions) setPolicy(name string, value any) {
	if c.Policy == nil {
		c.Policy = object{}
	}
	c.Policy[name] = value
}
