package sim

import (
	"bytes"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/yamldoc"
	"github.com/elasticcode/flow/sim/checkers"
	"github.com/elasticcode/flow/sim/twin"
)

//go:embed flow.yaml
var usualFlow []byte

//go:embed pool.yaml
var poolFlow []byte

//go:embed stateful.yaml
var statefulFlow []byte

// StatefulFlow returns the built-in workload of actors, durable functions, keyed sockets and
// generators.
func StatefulFlow() *twin.Flow { return builtinFlow(statefulFlow) }

func builtinFlow(text []byte) *twin.Flow {
	f, err := ParseFlow(text)
	if err != nil {
		panic(err) // a test parses the embedded files
	}
	return f
}

// defaultFlow returns the workload of a run that specifies none.
func (o Options) defaultFlow() *twin.Flow {
	if o.External > 0 || o.Embedded {
		return StatefulFlow()
	}
	if o.Workers > 0 {
		return builtinFlow(poolFlow)
	}
	return builtinFlow(usualFlow)
}

// allows reports whether a flow can run with a kind of event. Topics and visits need the current feature level, and
// visitors need a network secret.
func allows(f *twin.Flow, kind string) bool {
	switch {
	case f.Visitors > 0:
		return slices.Contains(append(kindsWithSecret(), faultAway, faultFlush, faultCommitKill, faultSlow, checkers.FaultSlowSync), kind)
	case kind == checkers.OperationResize:
		return len(f.Processors) > 0
	}
	return !f.Topics || kind != operationVersion
}

// fenced sets --lost-after on all processors of a flow.
func fenced(f *twin.Flow) *twin.Flow {
	for i := range f.Processors {
		f.Processors[i].LostAfter = twin.Duration(messages.MinLostAfter)
	}
	return f
}

// automatic sets -w auto on all processors of a flow.
func automatic(f *twin.Flow) *twin.Flow {
	for i := range f.Processors {
		f.Processors[i].Auto = true
	}
	return f
}

// widened gives all code of a flow the setting concurrency, and lets each processor run more calls.
func widened(f *twin.Flow, concurrency int) *twin.Flow {
	f.Concurrency = concurrency
	for i := range f.Processors {
		f.Processors[i].Concurrency += 2
	}
	return f
}

// ReadFlow reads the network and the calls that somebody wrote down.
func ReadFlow(path string) (*twin.Flow, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	f, err := ParseFlow(text)
	if err != nil {
		return nil, fmt.Errorf("read the flow %s: %w", path, err)
	}
	return f, nil
}

// ParseFlow reads what ReadFlow reads, from a text.
func ParseFlow(text []byte) (*twin.Flow, error) {
	var f twin.Flow
	all, err := yamldoc.Read(text)
	switch {
	case err != nil:
		return nil, fmt.Errorf("invalid YAML: %w", err)
	case all == nil:
		return nil, errors.New("the file is empty")
	}
	own, composed := text, isCompose(all)
	if composed {
		own, err = ownPart(all)
	} else {
		err = yamldoc.CheckNumbers(all)
	}
	if err != nil {
		return nil, err
	}
	d := yaml.NewDecoder(bytes.NewReader(own))
	d.KnownFields(true)
	if err := d.Decode(&f); err != nil {
		return nil, err
	}
	if composed {
		if err := addComposed(&f, text); err != nil {
			return nil, err
		}
	}
	for i := range f.Plugs {
		if f.Plugs[i].Type == "" {
			f.Plugs[i].Type = messages.PlugTypes[0]
		}
	}
	err = f.Validate()
	var wrong *twin.Mistake
	if errors.As(err, &wrong) {
		if line := lineOf(all, wrong.Word); line > 0 {
			err = fmt.Errorf("line %d: %w", line, err)
		}
	}
	return &f, err
}

// lineOf is the first line where a value is this word; 0: none.
func lineOf(n *yaml.Node, word string) int {
	if n.Kind == yaml.ScalarNode && n.Value == word {
		return n.Line
	}
	for _, child := range n.Content {
		if line := lineOf(child, word); line > 0 {
			return line
		}
	}
	return 0
}
