// Package tree is the document that a workflow is sent as: one tree of steps,
// pipelines, parallels and maps, in JSON or YAML, and the Go functions that
// build one. DESIGN.md beside this file describes the document.
//
// It is pure: it reads and writes texts, and knows no network. Whether a socket
// is there and takes a step's arguments is checked by the API.
package tree

import (
	"encoding/json"
	"strconv"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Bounds of a tree. Reaching one is an Error.
const (
	MaxBytes       = 16 << 20 // of a document
	MaxDepth       = 64       // parts that lie in each other
	MaxParts       = 100_000  // of a tree
	MaxConcurrency = 1024     // members of one list that are under way at a time
)

// Kind is what a part does with the value that comes in.
type Kind string

// The engine knows these six. Funnel and segment are written out as they are read.
const (
	KindStep     Kind = "run"      // one call
	KindPipeline Kind = "pipeline" // one part after the other
	KindParallel Kind = "parallel" // all at once
	KindMap      Kind = "map"      // one part for each element of a list
	KindSleep    Kind = "sleep"    // nothing, for a time
	KindEvent    Kind = "event"    // nothing, until somebody answers
)

// What an event hands on.
const (
	GivesInput  = "input"  // what came in
	GivesAnswer = "answer" // what was answered
	GivesBoth   = "both"   // a list of the two
)

// What becomes of a list when a member fails.
const (
	Stop    = "stop"    // the list fails at once, and its other members are cancelled
	Finish  = "finish"  // all members go on to their end, then the list fails
	Collect = "collect" // the list succeeds: each place holds a value or an error
)

// Part is one part of a tree. Its zero value is no part: take the functions that
// build one, or Read.
type Part struct {
	Kind  Kind
	Name  string // for people
	Label string // its place among its neighbours, as paths name it: 0, 1, target; empty: it shares its parent's path

	// Of a step:
	Socket   string
	Args     []json.RawMessage
	Named    map[string]json.RawMessage
	NoInput  bool                 // its own arguments are all that it gets
	Spread   bool                 // an incoming list goes to the positional arguments, an object to the named ones
	Priority int32                // higher first
	Policy   *messages.StepPolicy // in place of the socket's; nil: as there

	// Of a pipeline and a parallel their members, of a map the one part that is done for each element:
	Parts []*Part

	// Of a parallel and a map:
	Concurrency int    // members under way at a time; 0: the default
	Errors      string // Stop, Finish or Collect; empty: Stop

	Over json.RawMessage // of a map: its own list; nil: the one that comes in

	Sleep time.Duration // of a sleep
	Event string        // of an event: its name
	Gives string        // of an event: GivesInput, GivesAnswer or GivesBoth; empty: GivesInput

	Timeout time.Duration // from its begin to its end, all waiting included; 0: none

	OrElse  *Part // does its work when it has failed, and gets the failure
	OnError *Part // of the root: begins when the workflow has failed; nobody waits for it

	Data json.RawMessage // of the root: what comes in if it is sent without a value; nil: nothing

	err error // why a function could not build it
}

// Path is the path of a part that lies in one with the given path.
func Path(parent, label string) string {
	switch {
	case label == "":
		return parent
	case parent == "":
		return label
	}
	return parent + "." + label
}

// label gives members their places.
func label(parts []*Part) []*Part {
	for i, p := range parts {
		p.Label = strconv.Itoa(i)
	}
	return parts
}

// Error says which part of a tree is wrong, and why.
type Error struct {
	Path   string // empty: the root
	Reason string
}

func (e *Error) Error() string { return Place(e.Path) + ": " + e.Reason }

// Place is what people call the part at a path.
func Place(path string) string {
	if path == "" {
		return "the root"
	}
	return "part " + path
}
