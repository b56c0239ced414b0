// Package standin is the simulator's application of actors, durable functions, keyed sockets and
// generators. It has the functions, a runner for them, and random scenarios for clients. It does no
// I/O, so simulated workers, random walks and checkers all use the same code.
package standin

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Module is the name of the application's module.
const Module = "stateful"

// Processors both serve Module, in different partitions.
var Processors = []string{"shop", "bank"}

// Slots is the concurrency of each processor.
const Slots = 3

// Function is a function or method of Module. Its first argument is the mailbox key, if it has one.
type Function struct {
	Name  string
	Kind  messages.FunctionKind
	Takes []string
	Time  time.Duration // the maximum duration of an attempt, or 0 for the worker's default
	Fails float64       // the fraction of attempts that raise an exception

	Settings []string // that an App declares, as NAME=VALUE
}

// The actor class and its methods.
const (
	Class    = "Account"
	Transfer = Class + ".transfer" // withdraws an amount and submits its deposit
	Deposit  = Class + ".deposit"
	Read     = Class + ".read"
	Remind   = Class + ".remind" // sets or cancels the reminder for Tick
	Tick     = Class + ".tick"
	Hold     = Class + ".hold" // runs a program while it holds the actor
)

// Functions lists the contents of Module.
var Functions = []Function{
	{Name: "step", Takes: []string{"key", "value"}},
	{Name: "flaky", Takes: []string{"key", "value"}, Fails: 0.7},
	{Name: "slow", Takes: []string{"key", "value"}, Time: 200 * time.Millisecond, Fails: 0.2},
	{Name: "sink", Takes: []string{"value"}},
	{Name: "export", Kind: messages.FunctionKind_FUNCTION_GENERATOR, Takes: []string{"key", "count"}, Time: 50 * time.Millisecond, Fails: 0.4},
	{Name: "saga", Kind: messages.FunctionKind_FUNCTION_DURABLE, Takes: []string{"key", "program"}, Time: 40 * time.Millisecond},
	{Name: Transfer, Kind: messages.FunctionKind_FUNCTION_METHOD, Takes: []string{messages.ActorIDArgument, "amount", "socket", "to"}, Fails: 0.3},
	{Name: Deposit, Kind: messages.FunctionKind_FUNCTION_METHOD, Takes: []string{messages.ActorIDArgument, "amount"}, Fails: 0.1},
	{Name: Read, Kind: messages.FunctionKind_FUNCTION_READONLY_METHOD, Takes: []string{messages.ActorIDArgument}},
	{Name: Remind, Kind: messages.FunctionKind_FUNCTION_METHOD, Takes: []string{messages.ActorIDArgument, "after", "every"}},
	{Name: Tick, Kind: messages.FunctionKind_FUNCTION_METHOD, Takes: []string{messages.ActorIDArgument}, Fails: 0.1},
	{Name: Hold, Kind: messages.FunctionKind_FUNCTION_DURABLE_METHOD, Takes: []string{messages.ActorIDArgument, "program"}},
}

// Find returns the function with a name.
func Find(name string) (Function, bool) {
	for _, f := range Functions {
		if f.Name == name {
			return f, true
		}
	}
	return Function{}, false
}

// Socket is a socket of the application.
type Socket struct {
	Name     string // PROCESSOR.NAME
	Function string
	Keys     *messages.KeyRules // without the position of the key
	Plug     string             // the type of its plug to Sink, if it has one
	Limit    string             // the name of its shared limit, if it has one
	Cost     int64              // its estimate for that limit
}

// Processor returns the name of the socket's processor.
func (s Socket) Processor() string {
	name, _, _ := strings.Cut(s.Name, ".")
	return name
}

// Sink is the target of all plugs.
const Sink = "bank.sink"

// Export is the socket of the generator.
const Export = "shop.export"

// Missing is a socket that programs call although it does not exist.
const Missing = "shop.missing"

// Sockets returns the application's sockets.
func Sockets() []Socket {
	all := []Socket{
		{Name: Sink, Function: "sink"},
		{Name: Export, Function: "export", Plug: messages.ItemPlug},
		{Name: "shop.serial", Function: "saga", Keys: &messages.KeyRules{Per: "key", Concurrency: 1}},
		{Name: "shop.single", Function: "slow", Keys: &messages.KeyRules{Per: "key", Concurrency: 1}},
		{Name: "bank.double", Function: "slow", Keys: &messages.KeyRules{Per: "key", Concurrency: 2}},
		{Name: "bank.fair", Function: "step", Keys: &messages.KeyRules{Per: "key"}},
		{Name: "bank.paced", Function: "step", Keys: &messages.KeyRules{Per: "key", Rate: "5/s"}},
		{Name: "shop.joined", Function: "slow", Keys: &messages.KeyRules{Per: "key", Busy: messages.BusyJoin}, Plug: messages.ResultPlug},
		{Name: "shop.replaced", Function: "slow", Keys: &messages.KeyRules{Per: "key", Busy: messages.BusyReplace}},
		{Name: "bank.debounced", Function: "step", Keys: &messages.KeyRules{Per: "key", Debounce: 100, MaxWait: 300}, Plug: messages.ResultPlug},
		{Name: "bank.cached", Function: "slow", Keys: &messages.KeyRules{Cache: 1000}, Plug: messages.ResultPlug},
	}
	for _, p := range Processors {
		for _, f := range []string{"step", "flaky", "slow", "saga", Transfer, Deposit, Read, Remind, Tick, Hold} {
			all = append(all, Socket{Name: p + "." + f, Function: f})
		}
	}
	return all
}

// Commit returns the hash of the nth deployment.
func Commit(n int) string { return fmt.Sprintf("52%038d", n) }

// CanarySetting is the canary of each commit that CanaryCommit returns.
const CanarySetting = "50%,1s"

// CanaryCommit returns a hash that is unique for n, and that Commit never returns.
func CanaryCommit(n uint64, broken bool) string {
	if broken {
		return fmt.Sprintf("54%038d", n)
	}
	return fmt.Sprintf("53%038d", n)
}

// IsBroken reports whether the function step always fails in a commit.
func IsBroken(commit string) bool { return strings.HasPrefix(commit, "54") }

// Account is the state of an actor, and the result of each of its methods.
type Account struct {
	Balance int64 `json:"balance"`
	Version int64 `json:"version"` // the number of committed methods
}

// Item returns the item that a generator yields at an offset.
func Item(offset int) string { return fmt.Sprintf(`"item%d"`, offset) }

// Argument decodes a positional argument. It returns the zero value if there is none of that type.
func Argument[T any](a *messages.Arguments, i int) (value T) {
	if i < len(a.GetPositional()) {
		value = decode[T](a.Positional[i])
	}
	return value
}

func decode[T any](text []byte) (value T) {
	text, _ = SplitCopy(text)
	_ = json.Unmarshal(text, &value) // an absent state or checkpoint is the zero value
	return value
}

func encode(value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err) // the application only uses strings, numbers and structs of them
	}
	return text
}

func arguments(values ...any) *messages.Arguments {
	a := &messages.Arguments{}
	for _, v := range values {
		a.Positional = append(a.Positional, encode(v))
	}
	return a
}
