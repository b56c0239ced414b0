package check

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/localcode"
	"github.com/elasticcode/flow/cmd/flowcli/recording"
	"github.com/elasticcode/flow/internal/code/compare"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

// A sample may take sampleTimeout, plus slowerHere times as long as its recorded call.
const (
	sampleTimeout = time.Minute
	slowerHere    = 10
)

// sample is a call or a state to check.
type sample struct {
	id      string
	class   string // of a state
	old     bool   // it is from before the serving commit
	moves   bool   // it is an open call on external nodes, which cannot keep its code for certain
	isNew   bool   // only the working files have it
	timeout time.Duration
	fatal   string // the level of a problem that ends the worker; if empty, the sample is skipped instead
	examine func(context.Context, *examiner) ([]problem, error)
}

// skipped is the reason why a sample cannot be checked.
type skipped string

func (s skipped) Error() string { return string(s) }

// examiner checks samples with one version of the code. It never has the user's consent.
type examiner struct {
	net       *client.Client
	config    recording.Config
	session   *recording.Session // nil after its worker has ended
	functions map[string]*recording.Function
	defaults  map[string]string // the states of new actors, by a method of their class
	classes   map[string]*compare.Class
	losses    map[string][]compare.Change // by class; only the working files have them
	changes   *messages.Changes           // of the last call that ran without a problem
}

func newExaminer(net *client.Client, config recording.Config) *examiner {
	return &examiner{net: net, config: config, functions: map[string]*recording.Function{}, defaults: map[string]string{}}
}

// start imports the code, unless a worker is running.
func (e *examiner) start(ctx context.Context) (err error) {
	if e.session == nil {
		e.session, err = recording.Start(ctx, e.net, e.config)
	}
	return err
}

func (e *examiner) close() {
	if e.session != nil {
		e.session.Close()
		e.session = nil
	}
}

// run examines a sample. ended reports that its code has ended the worker.
func (e *examiner) run(ctx context.Context, s sample) (problems []problem, ended bool, err error) {
	if err := e.start(ctx); err != nil {
		return nil, false, localcode.LoadError(checkOp, e.config.Code, err)
	}
	limited, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	problems, err = s.examine(limited, e)
	switch {
	case err != nil && ctx.Err() == nil && limited.Err() != nil:
		err = fmt.Errorf("the code did not finish within %v", s.timeout.Round(time.Second))
	case !errors.As(err, new(worker.Stopped)) && !errors.As(err, new(worker.Died)):
		return problems, false, err
	}
	if e.close(); s.fatal == "" {
		return nil, true, skipped(err.Error())
	}
	return []problem{{level: s.fatal, key: "ended", text: err.Error()}}, true, nil
}

// function returns a function of the code, or nil.
func (e *examiner) function(ctx context.Context, name string) (f *recording.Function, err error) {
	f, known := e.functions[name]
	if known {
		return f, nil
	}
	if err := e.start(ctx); err != nil {
		return nil, localcode.LoadError(checkOp, e.config.Code, err)
	}
	if f, err = e.session.Describe(ctx, name); errors.As(err, new(recording.Raised)) {
		return nil, messages.Errorf(messages.Invalid, checkOp, name, "%v", err)
	} else if err == nil {
		e.functions[name] = f
	}
	return f, err
}

// fit checks the arguments of a waiting call.
func (e *examiner) fit(ctx context.Context, r *messages.Recording) ([]problem, error) {
	f, err := e.function(ctx, r.Function)
	if err != nil {
		return nil, err
	}
	if f == nil {
		return []problem{removedFromCode(levelError, "function")}, nil
	}
	if reason := f.Misfit(r.Call.Arguments); reason != "" {
		return []problem{{level: levelError, key: reason, text: reason}}, nil
	}
	return typeProblems(e.session.TypeMisfit(ctx, r, f))
}

// typeProblems converts the outcome of a check of declared types.
func typeProblems(reason string, err error) ([]problem, error) {
	if errors.As(err, new(recording.Raised)) {
		reason, err = err.Error(), nil
	}
	if reason == "" {
		return nil, err
	}
	return []problem{{level: levelError, key: "types", text: reason}}, nil
}

const missingKey = "missing"

func removedFromCode(level, what string) problem {
	return problem{level: level, key: missingKey, text: "the " + what + " no longer exists"}
}

// rerun replays a durable call or runs a pure function, and compares the outcome with the recorded one.
func (e *examiner) rerun(ctx context.Context, r *messages.Recording) ([]problem, error) {
	f, err := e.function(ctx, r.Function)
	if err != nil {
		return nil, err
	}
	if f == nil {
		return []problem{removedFromCode(levelChange, "function")}, nil
	}
	if reason := f.OtherKind(r.Call.Kind); reason != "" && r.Call.Kind.Durable() {
		return []problem{{level: levelChange, key: "kind", text: reason}}, nil
	} else if reason != "" {
		return nil, skipped(reason)
	}
	done, err := e.session.Run(ctx, r, f, recording.Check)
	if err != nil {
		return nil, err
	}
	change, text := recording.Compare(r, done)
	switch {
	case change == recording.Same || change == recording.OtherError: // a message can contain addresses or times
		e.changes = done.Changes
		return nil, nil
	case r.Call.Kind.Durable() && change == recording.OtherTurn:
		return []problem{{level: levelChange, key: "turn", text: text}}, nil
	case change == recording.NowFails && !r.Call.Kind.Durable():
		return []problem{{level: levelError, key: done.Failure.Type, text: text}}, nil
	}
	return []problem{{level: levelChange, key: fmt.Sprint(change), text: text}}, nil
}

// anyMethod returns one of the methods that the code still has, or "".
func (e *examiner) anyMethod(ctx context.Context, methods []string) (string, error) {
	for _, name := range methods {
		if f, err := e.function(ctx, name); err != nil || f != nil && f.Kind.Method() {
			return name, err
		}
	}
	return "", nil
}

// state checks an actor's stored state. methods are the deployed methods of its class.
func (e *examiner) state(ctx context.Context, methods []string, actor *messages.ActorInfo) ([]problem, error) {
	method, err := e.anyMethod(ctx, methods)
	if err != nil {
		return nil, err
	}
	if method == "" {
		return []problem{removedFromCode(levelError, "class")}, nil
	}
	if e.defaults[method] == "" {
		defaults, err := e.session.Defaults(ctx, method, actor.ActorId)
		if errors.As(err, new(recording.Raised)) {
			return []problem{{level: levelError, key: "constructor", text: "the constructor fails with " + err.Error()}}, nil
		} else if err != nil {
			return nil, err
		}
		e.defaults[method] = defaults
	}
	var problems []problem
	var initial map[string]json.RawMessage
	_ = json.Unmarshal([]byte(e.defaults[method]), &initial) // a worker has encoded it
	for _, m := range actor.Maps {
		if text := m.Name + " is stored as a map, but is now an attribute"; m.Entries > 0 && initial[m.Name] != nil {
			problems = append(problems, problem{level: levelError, key: text, text: text})
		}
	}
	class, _ := messages.SplitMethod(method)
	breaks := false
	for _, a := range recording.CompareState(actor.State, e.defaults[method], e.classes[class]) {
		level := levelChange
		if a.Breaks {
			level, breaks = levelError, true
		}
		problems = append(problems, problem{level: level, key: a.Text, text: a.Text, field: a.Name})
	}
	if breaks {
		return problems, nil
	}
	more, err := typeProblems(e.session.StateMisfit(ctx, method, actor.State))
	if len(more) > 0 || err != nil {
		return append(problems, more...), err
	}
	fields, err := e.session.UnknownFields(ctx, method, actor.State)
	for _, field := range fields {
		text := "the code does not declare the stored field " + field + ", which is lost if a method replaces its object"
		problems = append(problems, problem{level: levelChange, key: text, text: text})
	}
	return append(problems, e.ignoredData(class, actor)...), err
}
