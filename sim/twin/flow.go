package twin

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/nearest"
	"github.com/elasticcode/flow/messages/rate"
	"github.com/elasticcode/flow/sim/standin"
)

// Flow is what a simulated network is made of, and what is done with it: the
// functions that the code has, processors, sockets and plugs, and the calls
// that clients send. docs/internals/simulation.md says what people may write.
type Flow struct {
	Functions  []Function  `json:"functions" yaml:"functions"`
	Processors []Processor `json:"processors" yaml:"processors"`
	Queues     []Queue     `json:"queues" yaml:"queues"` // besides the one that sockets are on that name none
	Sockets    []Socket    `json:"sockets" yaml:"sockets"`
	Plugs      []Plug      `json:"plugs" yaml:"plugs"`
	Calls      []Calls     `json:"calls" yaml:"calls"`
	Pause      Duration    `json:"pause" yaml:"pause"`       // the longest between two calls of a caller
	Changers   int         `json:"changers" yaml:"changers"` // that change and read the model at the same time

	// ThinkTime is the longest extra pause between two requests of a caller, a changer or a stateful
	// client. A swarm sets it to lighten the load.
	ThinkTime Duration `json:"think_time,omitempty" yaml:"-"`

	// Shards is the number of shards that the processors get during a run. The host sets it.
	Shards int `json:"shards,omitempty" yaml:"-"`

	Erasers int `json:"erasers,omitempty" yaml:"erasers"` // the number of clients that erase their calls

	Importers int `json:"importers,omitempty" yaml:"importers"` // the number of clients that export and import actors

	Indexes bool `json:"indexes,omitempty" yaml:"indexes"` // the stateful actors have indexes, which a client rebuilds and searches
	Limits  bool `json:"limits,omitempty" yaml:"limits"`   // the stateful functions share limits
	Costs   bool `json:"costs,omitempty" yaml:"costs"`     // like Limits, and the limits also count costs

	// Repairers is the number of operators that repair orders after bad releases. The checkers of stateful
	// clients do not follow rewinds, so a flow cannot have both.
	Repairers int `json:"repairers,omitempty" yaml:"repairers"`

	CPUs int `json:"cpus,omitempty" yaml:"cpus"` // of each node; 0: enough for all slots

	// Concurrency is the setting of that name for all code. Each node then runs calls on wide slots.
	Concurrency int `json:"concurrency,omitempty" yaml:"concurrency"`

	Stateful int `json:"stateful,omitempty" yaml:"stateful"` // the number of clients that run the scenarios of package standin

	Readers int `json:"readers,omitempty" yaml:"readers"` // the number of clients that read the actors of package standin without the log

	Subscribers int `json:"subscribers,omitempty" yaml:"subscribers"` // the number of clients with live reads of those actors

	Outages bool `json:"outages,omitempty" yaml:"outages"` // the stateful clients' calls snooze, stall and have deadlines

	Matches bool `json:"matches,omitempty" yaml:"matches"` // all calls of the stateful clients wait for answers with a match

	Deployments bool `json:"deployments,omitempty" yaml:"deployments"` // a client repeatedly replaces the code, and calls it

	Topics bool `json:"topics,omitempty" yaml:"topics"` // methods and clients publish to the subscribers of standin.Market

	// Visitors is the number of clients that make short visits to the actors of standin.Lobby, beside pages that
	// stay. Pages need scoped tokens, so the network then requires authentication.
	Visitors int `json:"visitors,omitempty" yaml:"visitors"`
}

// Function is one in every module. It gives back its name and its arguments,
// like join(a,b).
type Function struct {
	Name  string   `json:"name" yaml:"name"`
	Takes []string `json:"takes" yaml:"takes"`
	Time  Duration `json:"time" yaml:"time"`   // the longest that it takes
	Fails float64  `json:"fails" yaml:"fails"` // share of attempts that raise an error

	// Long makes calls return when the faults end, if they have not yet. Time can then exceed the
	// time that a run has to settle.
	Long bool `json:"long,omitempty" yaml:"long"`

	kind messages.FunctionKind
}

// Processor runs the functions.
type Processor struct {
	Name        string   `json:"name" yaml:"name"`
	Concurrency int32    `json:"concurrency" yaml:"concurrency"`
	Retries     int32    `json:"retries" yaml:"retries"`
	RetryDelay  Duration `json:"retry_delay" yaml:"retry_delay"`
	TimeLimit   Duration `json:"time_limit" yaml:"time_limit"` // of an attempt; 0: none

	Min    int32  `json:"min,omitempty" yaml:"min"`
	Weight *int32 `json:"weight,omitempty" yaml:"weight"`

	LostAfter Duration `json:"lost_after,omitempty" yaml:"lost_after"`
	Auto      bool     `json:"auto,omitempty" yaml:"auto"` // the number of slots follows the calls, up to Concurrency
}

// Share is the processor's weight, or the usual one.
func (p Processor) Share() int32 {
	if p.Weight == nil {
		return 10
	}
	return *p.Weight
}

// Queue is what sockets are on; what is published to it goes to all of them.
type Queue struct {
	Name string   `json:"name" yaml:"name"`
	TTL  Duration `json:"ttl" yaml:"ttl"` // a call that has not started by then expires; 0: none does
}

// Socket stands before a function.
type Socket struct {
	Name      string `json:"name" yaml:"name"`
	Processor string `json:"processor" yaml:"processor"`
	Function  string `json:"function" yaml:"function"`
	Wait      bool   `json:"wait" yaml:"wait"`
	Ordered   bool   `json:"ordered" yaml:"ordered"`
	Correlate string `json:"correlate" yaml:"correlate"`

	Queue     string   `json:"queue" yaml:"queue"`         // empty: one that all of those share
	Ratelimit string   `json:"ratelimit" yaml:"ratelimit"` // like 5/s; empty: none
	Every     Duration `json:"every" yaml:"every"`         // it is called by a schedule, whole seconds apart; 0: it is not

	Backlog int `json:"backlog,omitempty" yaml:"backlog"` // calls that are sent to it at the start
}

// Plug links two sockets.
type Plug struct {
	Name     string `json:"name" yaml:"name"`
	From     string `json:"from" yaml:"from"`
	To       string `json:"to" yaml:"to"`
	Argument string `json:"argument" yaml:"argument"`
	Type     string `json:"type" yaml:"type"` // RESULT or ERROR; empty: RESULT
}

// Calls are one way to call: callers choose among all by their shares.
type Calls struct {
	Socket string `json:"socket" yaml:"socket"`
	Share  int    `json:"share" yaml:"share"`
	Batch  int    `json:"batch" yaml:"batch"`   // so many calls at once; 0: one
	Cancel bool   `json:"cancel" yaml:"cancel"` // each is cancelled soon after it was sent

	Publish  string `json:"publish" yaml:"publish"`   // in place of a socket: a queue, to all sockets of which it goes
	Workflow Tree   `json:"workflow" yaml:"workflow"` // in place of a socket: a tree of steps, or random
}

// Duration is written like 20ms.
type Duration time.Duration

// UnmarshalText reads what people write.
func (d *Duration) UnmarshalText(text []byte) error {
	t, err := time.ParseDuration(string(text))
	*d = Duration(t)
	return err
}

// MarshalText writes what UnmarshalText reads.
func (d Duration) MarshalText() ([]byte, error) { return []byte(time.Duration(d).String()), nil }

// Most that a flow may have, of each kind.
const (
	maxParts = 1000
	maxTime  = time.Minute
	maxBatch = 1000

	maxChangers = 10
	maxStateful = 10
	maxErasers  = 10
)

// correlations are what Correlate may say.
var correlations = []string{"", "none", "tracking"}

// Mistake is a word of a flow that names nothing.
type Mistake struct{ Word, Reason string }

func (m *Mistake) Error() string { return m.Reason }

// unknown is the mistake of naming something that is not there.
func unknown(word, where, what string, known []string) error {
	reason := fmt.Sprintf("%s: there is no %s %q", where, what, word)
	if near := nearest.Name(word, slices.Clone(known)); near != "" { // which sorts them
		reason += fmt.Sprintf("; did you mean %s?", near)
	}
	return &Mistake{word, reason}
}

// Validate says what is wrong with a flow.
func (f *Flow) Validate() error {
	if n := len(f.Functions) + len(f.Processors) + len(f.Sockets) + len(f.Plugs) + len(f.Calls); n > maxParts {
		return fmt.Errorf("the flow is too large: %d parts (limit %d)", n, maxParts)
	}
	if f.Changers < 0 || f.Changers > maxChangers {
		return fmt.Errorf("invalid changers %d: must be from 0 to %d", f.Changers, maxChangers)
	}
	if f.Erasers < 0 || f.Erasers > maxErasers {
		return fmt.Errorf("invalid erasers %d: must be from 0 to %d", f.Erasers, maxErasers)
	}
	if f.Importers < 0 || f.Importers > f.Stateful {
		return fmt.Errorf("invalid importers %d: must be from 0 to the number of stateful clients", f.Importers)
	}
	if f.Subscribers < 0 || f.Subscribers > maxStateful || f.Subscribers > 0 && f.Stateful == 0 {
		return fmt.Errorf("invalid subscribers %d: must be from 0 to %d, and needs stateful", f.Subscribers, maxStateful)
	}
	if f.Visitors < 0 || f.Visitors > maxStateful {
		return fmt.Errorf("invalid visitors %d: must be from 0 to %d", f.Visitors, maxStateful)
	}
	if f.Readers < 0 || f.Readers > maxStateful || f.Readers > 0 && f.Stateful == 0 {
		return fmt.Errorf("invalid readers %d: must be from 0 to %d, and needs stateful", f.Readers, maxStateful)
	}
	if (f.Limits || f.Costs || f.Matches) && f.Stateful == 0 {
		return fmt.Errorf("limits, costs and matches need stateful clients")
	}
	if f.Indexes && f.Stateful == 0 {
		return fmt.Errorf("indexes need at least one stateful client")
	}
	if f.Stateful < 0 || f.Stateful > maxStateful {
		return fmt.Errorf("invalid stateful %d: must be from 0 to %d", f.Stateful, maxStateful)
	}
	if f.Repairers < 0 || f.Repairers > maxStateful || f.Repairers > 0 && f.Stateful > 0 {
		return fmt.Errorf("invalid repairers %d: must be from 0 to %d, and cannot be used with stateful", f.Repairers, maxStateful)
	}
	if f.CPUs < 0 || f.CPUs > maxParts {
		return fmt.Errorf("invalid cpus %d: must be from 1 to %d", f.CPUs, maxParts)
	}
	if f.Concurrency < 0 || f.Concurrency > maxParts {
		return fmt.Errorf("invalid concurrency %d: must be from 1 to %d", f.Concurrency, maxParts)
	}
	if len(f.Calls) == 0 && len(f.Apps()) == 0 {
		return fmt.Errorf("the flow has no calls: list at least one socket under calls")
	}
	functions, processors, sockets := map[string]Function{}, map[string]bool{}, map[string][]string{} // what each takes
	for _, x := range f.Functions {
		if x.Name == "" || x.Fails < 0 || x.Fails > 1 || x.Time < 0 || time.Duration(x.Time) > maxTime {
			return fmt.Errorf("function %q must have a name, a fails value from 0 to 1, and a time of at most %s", x.Name, maxTime)
		}
		functions[x.Name] = x
	}
	for _, p := range f.Processors {
		if p.Name == "" || p.Concurrency < 1 {
			return fmt.Errorf("processor %q must have a name and a concurrency of at least 1", p.Name)
		}
		if f.usesStandin() && slices.Contains(standin.Processors, p.Name) {
			return &Mistake{p.Name, fmt.Sprintf("processor name %q is reserved when stateful or repairers is set", p.Name)}
		}
		if slices.ContainsFunc(f.Apps(), func(a standin.App) bool { return a.Name == p.Name }) {
			return &Mistake{p.Name, fmt.Sprintf("processor name %q is reserved when topics or visitors is set", p.Name)}
		}
		processors[p.Name] = true
	}
	queues := map[string]bool{"": true}
	for _, q := range f.Queues {
		if q.Name == "" || q.TTL < 0 {
			return fmt.Errorf("queue %q must have a name and a non-negative time to live", q.Name)
		}
		queues[q.Name] = true
	}
	for _, s := range f.Sockets {
		if _, ok := functions[s.Function]; !ok {
			return unknown(s.Function, "socket "+s.Name, "function", slices.Collect(maps.Keys(functions)))
		}
		if !processors[s.Processor] {
			return unknown(s.Processor, "socket "+s.Name, "processor", slices.Collect(maps.Keys(processors)))
		}
		if !slices.Contains(correlations, s.Correlate) {
			return unknown(s.Correlate, "socket "+s.Name, "way to correlate", correlations)
		}
		if _, err := rate.Parse(s.Ratelimit); err != nil {
			return &Mistake{s.Ratelimit, fmt.Sprintf("socket %s: %v", s.Name, err)}
		}
		if !queues[s.Queue] || s.Every < 0 || time.Duration(s.Every)%time.Second != 0 {
			return fmt.Errorf("socket %q must use a queue defined in the flow (got %q) and a schedule interval in whole seconds", s.Name, s.Queue)
		}
		if s.Backlog < 0 || s.Backlog > maxBatch {
			return fmt.Errorf("socket %q must have a backlog from 0 to %d", s.Name, maxBatch)
		}
		if s.Name == "" {
			return fmt.Errorf("a socket of function %s has no name", s.Function)
		}
		sockets[s.Name] = functions[s.Function].Takes
	}
	for _, p := range f.Plugs {
		for _, end := range []string{p.From, p.To} {
			if _, ok := sockets[end]; !ok {
				return unknown(end, "plug "+p.Name, "socket", slices.Collect(maps.Keys(sockets)))
			}
		}
		if takes := sockets[p.To]; p.Argument != "" && !slices.Contains(takes, p.Argument) {
			return unknown(p.Argument, "plug "+p.Name, "argument of "+p.To, takes)
		}
		if p.Type != "" && !slices.Contains(messages.PlugTypes, p.Type) {
			return unknown(p.Type, "plug "+p.Name, "type", messages.PlugTypes)
		}
		if p.Name == "" {
			return fmt.Errorf("the plug from %s to %s has no name", p.From, p.To)
		}
	}
	for _, c := range f.Calls {
		if c.Publish != "" {
			if !queues[c.Publish] || c.Share < 1 || c.Socket != "" || c.Batch != 0 || c.Cancel {
				return fmt.Errorf("publish to %q needs a queue defined in the flow and a share of at least 1, and cannot be used with socket, batch or cancel", c.Publish)
			}
			continue
		}
		if c.Workflow != "" {
			if err := c.validWorkflow(sockets); err != nil {
				return err
			}
			continue
		}
		if _, ok := sockets[c.Socket]; !ok {
			return unknown(c.Socket, "calls", "socket", slices.Collect(maps.Keys(sockets)))
		}
		if c.Share < 1 || c.Batch < 0 || c.Batch > maxBatch || c.Cancel && c.Batch > 0 {
			return fmt.Errorf("calls of %q need a share of at least 1 and a batch of at most %d, and batch cannot be used with cancel", c.Socket, maxBatch)
		}
	}
	return nil
}

// validWorkflow says what is wrong with a way to call that sends workflows.
func (c Calls) validWorkflow(sockets map[string][]string) error {
	steps, err := c.Workflow.steps()
	if err != nil || c.Share < 1 || c.Socket != "" || c.Batch != 0 || len(sockets) == 0 {
		return errors.Join(errors.New("workflow needs a tree or random, at least one socket in the flow and a share of at least 1, and cannot be used with socket or batch"), err)
	}
	for _, name := range steps {
		if _, ok := sockets[name]; !ok {
			return unknown(name, "workflow", "socket", slices.Collect(maps.Keys(sockets)))
		}
	}
	return nil
}

// flowVariable is the environment variable in which the host gives machines
// their flow.
const flowVariable = "SIM_FLOW"

// Environment is the variable, and its value, by which machines know the flow.
func (f *Flow) Environment() (name, value string) {
	b, err := json.Marshal(f)
	if err != nil {
		panic(err) // texts and numbers have a JSON form
	}
	return flowVariable, string(b)
}

// OwnFlow is the flow that the host gave this machine.
func OwnFlow() *Flow {
	f := &Flow{}
	if err := json.Unmarshal([]byte(os.Getenv(flowVariable)), f); err != nil {
		panic(fmt.Sprintf("read the flow: %v", err))
	}
	return f
}

// function finds one by its name.
func (f *Flow) function(name string) (Function, bool) {
	for _, x := range f.Functions {
		if x.Name == name {
			return x, true
		}
	}
	return Function{}, false
}

// Result is what the function before a socket gives back for arguments.
func (f *Flow) Result(socket string, arguments ...string) string {
	for _, s := range f.Sockets {
		if s.Name == socket {
			return s.Function + "(" + strings.Join(arguments, ",") + ")"
		}
	}
	return ""
}

// usesStandin reports whether the network has the processors of package standin.
func (f *Flow) usesStandin() bool { return f.Stateful > 0 || f.Repairers > 0 }

// Slots is how many CPU slots the processors want.
func (f *Flow) Slots() (n int) {
	for _, p := range f.Processors {
		n += int(p.Concurrency)
	}
	if f.usesStandin() {
		n += len(standin.Processors) * standin.Slots
	}
	for _, app := range f.Apps() {
		n += app.Slots
	}
	return n
}

// SharedCalls returns how many calls one node may run on the wide slots of all processors.
func (f *Flow) SharedCalls() int {
	processors := len(f.Processors) + len(f.Apps())
	if f.usesStandin() {
		processors += len(standin.Processors)
	}
	return processors * f.Concurrency
}

// Leads says whether calls of a socket lead to others.
func (f *Flow) Leads(socket string) bool {
	return slices.ContainsFunc(f.Plugs, func(p Plug) bool { return p.From == socket })
}

// Correlates says what arrivals at a socket's gate must have in common.
func (f *Flow) Correlates(socket string) string {
	for _, s := range f.Sockets {
		if s.Name == socket {
			return s.Correlate
		}
	}
	return ""
}

// signatures are the functions as the source tells them.
func (f *Flow) signatures() (all []*messages.Function) {
	for _, x := range f.Functions {
		s := &messages.Function{Name: x.Name, Kind: x.kind, Source: fmt.Sprintf("def %s(%s): ...", x.Name, strings.Join(x.Takes, ", "))}
		for _, name := range x.Takes {
			s.Parameters = append(s.Parameters, &messages.Parameter{Name: name, Kind: messages.ArgumentKind_POSITIONAL_OR_KEYWORD})
		}
		all = append(all, s)
	}
	return all
}

// bind puts a call's arguments in the order of the parameters.
func (x Function) bind(a *messages.Arguments) ([]string, error) {
	values := map[string]string{}
	for i, v := range a.GetPositional() {
		if i >= len(x.Takes) {
			return nil, fmt.Errorf("%s takes %d arguments, not %d", x.Name, len(x.Takes), len(a.GetPositional()))
		}
		values[x.Takes[i]] = plain(v)
	}
	for _, n := range a.GetNamed() {
		values[n.GetName()] = plain(n.GetValue())
	}
	var bound []string
	for _, name := range x.Takes {
		v, ok := values[name]
		if !ok {
			return nil, fmt.Errorf("%s lacks %s", x.Name, name)
		}
		bound = append(bound, v)
	}
	return bound, nil
}

// plain is a text without its quotes, and any other value as it is.
func plain(value []byte) string {
	var text string
	if json.Unmarshal(value, &text) == nil {
		return text
	}
	return string(value)
}

// On gives the sockets that are on a queue.
func (f *Flow) On(queue string) (names []string) {
	for _, s := range f.Sockets {
		if s.Queue == queue {
			names = append(names, s.Name)
		}
	}
	return names
}
