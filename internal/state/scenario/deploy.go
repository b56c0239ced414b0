package scenario

import (
	"encoding/json"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/messages"
)

const defaultConcurrency = 4

// code is what a commit declares, and how its build ends.
type code struct {
	manifest *messages.Manifest
	affects  bool   // the leader's search finds a value for each risk
	build    string // model.Ready, model.Building or model.Failed
}

// codeKey identifies code by the name of its processor and its commit.
type codeKey struct{ processor, commit string }

const functionUsage = " [params=NAMES] [enum=NAMES] [SETTING=VALUE...]"

var deployCommands = []command{
	{Usage: "deploy PROCESSOR [commit=NAME] [building] [broken] [accept-changes] [stall-changes] [unaffected] [SETTING=VALUE...]", Run: deploy,
		Help: "Deploys an app with 4 slots, or its next commit (c1, c2, ...). Without clauses, the commit declares what the last one did. With unaffected, the search for misread values finds none.",
		Clauses: []script.Clause{
			{Usage: "task NAME [batch=N]" + functionUsage, Help: "A function with the socket PROCESSOR.NAME. Without params, it takes any arguments. enum has the members of its last one."},
			{Usage: "webhook NAME" + functionUsage, Help: "A function that receives HTTP requests."},
			{Usage: "generator NAME" + functionUsage, Help: "A generator."},
			{Usage: "durable NAME" + functionUsage, Help: "A durable function."},
			{Usage: "method CLASS.NAME [readonly] [durable] [on=EVENT]" + functionUsage, Help: "A method of an actor. With on, it is the hook for connect or disconnect."},
			{Usage: "class NAME fields=NAMES", Help: "The fields of a class, after its methods."},
			{Usage: "limit NAME [FIELD=VALUE...]", Help: "A shared limit, with the fields of DeclaredLimit."},
			{Usage: "subscribe TOPIC [binding=PATTERN] [actor=FIELD]", Help: "A subscription of the function or method before it."},
			{Usage: "topic NAME", Help: "A topic that the code declares, after a function."},
		}},
	{Usage: "finish-build PROCESSOR [broken]", Help: "Ends the build of a commit that was deployed with the flag building.", Run: func(w *world, l *script.Line) {
		o, _ := w.processor(l.Words[0])
		w.codeOf(o).build = buildStatus(l)
	}},
	{Usage: "rollback PROCESSOR", Help: "Returns to the previous commit.", Run: func(w *world, l *script.Line) {
		o, _ := w.processor(l.Words[0])
		w.request(w.meta(), &messages.Rollback{Processor: o.Id, Commit: o.GetProcessor().ResolvedCommit})
	}},
	{Usage: "decide-canary PROCESSOR [reject=REASON]", Help: "Promotes or rejects the running canary.", Run: func(w *world, l *script.Line) {
		o, _ := w.processor(l.Words[0])
		w.request(w.meta(), &messages.DecideCanary{Processor: o.Id, Id: o.GetProcessor().CanaryRun.GetId(), Rejection: l.Text("reject", "")})
	}},
	{Usage: "show-canary PROCESSOR FIELD...", Help: "Prints fields of each CanaryFunction that the partition has counted.", Run: func(w *world, l *script.Line) {
		o, g := w.processor(l.Words[0])
		for _, f := range partition.CanaryCounts(g.state, o.Id, w.now).GetFunctions() {
			w.printf("%s: %s", f.Function, formatFields(f, l.Words[1:]))
		}
	}},
}

// codeOf returns the code of a processor's resolved commit.
func (w *world) codeOf(o *messages.Object) *code {
	c := w.code[codeKey{o.Name, o.GetProcessor().ResolvedCommit}]
	if c == nil {
		script.Fatalf("processor %s has the commit %q, which the command deploy has not declared", o.Name, o.GetProcessor().ResolvedCommit)
	}
	return c
}

func buildStatus(l *script.Line) string {
	switch {
	case l.Has("broken"):
		return model.Failed
	case l.Has("building"):
		return model.Building
	}
	return model.Ready
}

func deploy(w *world, l *script.Line) {
	name := l.Words[0]
	commit := l.Text("commit", fmt.Sprint("c", w.commits(name)+1))
	existing, exists := model.Get(w.model(), messages.Kind_KIND_PROCESSOR, name)
	c := &code{manifest: w.manifest(l), build: buildStatus(l), affects: !l.Has("unaffected")}
	if exists && len(l.Clauses) == 0 {
		c.manifest = w.codeOf(existing).manifest
	}
	w.code[codeKey{name, commit}] = c

	o := newObject(messages.Kind_KIND_PROCESSOR, name)
	proto.Merge(o.GetProcessor(), &messages.Processor{Gitrepo: "https://example.org/" + name, Module: name, App: messages.AppPython,
		Concurrency: defaultConcurrency, ResolvedCommit: commit})
	fields := append(w.setSettings(o, l.Rest), "processor.resolved_commit")
	if exists {
		w.request(w.meta(), &messages.Update{Kind: o.Kind, Name: name, Object: o, Fields: fields, AcceptChanges: l.Has("accept-changes"), StallChanges: l.Has("stall-changes")})
		return
	}
	o.Id = w.newID()
	o.GetProcessor().Shards = max(o.GetProcessor().Shards, w.shardsFor(o.GetProcessor()))
	w.request(w.meta(), &messages.Create{Object: o})
}

// commits returns how many commits a processor has had.
func (w *world) commits(processor string) (n int) {
	for key := range w.code {
		if key.processor == processor {
			n++
		}
	}
	return n
}

// manifest returns what a worker would report for the clauses of a deploy command.
func (w *world) manifest(l *script.Line) *messages.Manifest {
	m := &messages.Manifest{Digest: "digest"}
	var limits []*messages.DeclaredLimit
	for _, clause := range l.Clauses {
		name := clause.Words[0]
		if clause.Name == "limit" {
			limit := &messages.DeclaredLimit{Name: name}
			w.setFields(limit, clause.Rest)
			limits = append(limits, limit)
			continue
		}
		if clause.Name == "subscribe" || clause.Name == "topic" {
			describeTopic(m, clause)
			continue
		}
		if clause.Name == "class" {
			describeClass(m, clause)
			continue
		}
		o := newObject(messages.Kind_KIND_SOCKET, l.Words[0]+"."+name)
		s := o.GetSocket()
		s.Function = name
		w.setSettings(o, clause.Rest)
		s.Scheduled = s.Cron != "" || s.Interval > 0 // a schedule in code is always on
		m.Sockets = append(m.Sockets, &messages.AppSocket{Name: o.Name, Socket: s})
		f := &messages.Function{Name: name, Kind: functionKind(clause), Parameters: parameters(clause)}
		if clause.Name == "webhook" {
			f.Webhook = &messages.Webhook{}
		}
		if clause.Name == "task" && clause.Has("batch") {
			f.Settings = []*messages.Setting{{Name: messages.BatchSetting, Value: clause.Text("batch", "")}}
		}
		if clause.Name == "method" && clause.Has("on") {
			f.Settings = []*messages.Setting{{Name: "on", Value: clause.Text("on", "")}}
		}
		m.Functions = append(m.Functions, f)
		describeEnum(f, clause)
	}
	if len(limits) > 0 {
		if len(m.Functions) == 0 {
			l.Fatalf("code that declares a limit needs a function")
		}
		text, err := json.Marshal(limits)
		script.Check(err)
		m.Functions[0].Settings = append(m.Functions[0].Settings, &messages.Setting{Name: "limits", Value: string(text)})
	}
	return m
}

func functionKind(clause *script.Line) messages.FunctionKind {
	switch {
	case clause.Name == "generator":
		return messages.FunctionKind_FUNCTION_GENERATOR
	case clause.Name == "durable":
		return messages.FunctionKind_FUNCTION_DURABLE
	case clause.Has("durable"):
		return messages.FunctionKind_FUNCTION_DURABLE_METHOD
	case clause.Has("readonly"):
		return messages.FunctionKind_FUNCTION_READONLY_METHOD
	case clause.Name == "method":
		return messages.FunctionKind_FUNCTION_METHOD
	}
	return messages.FunctionKind_FUNCTION_PLAIN
}

// parameters returns the parameters of a function. NAME=VALUE has a default.
func parameters(clause *script.Line) (all []*messages.Parameter) {
	if !clause.Has("params") {
		return []*messages.Parameter{{Name: "args", Kind: messages.ArgumentKind_VAR_POSITIONAL}, {Name: "kwargs", Kind: messages.ArgumentKind_VAR_KEYWORD}}
	}
	for _, text := range clause.List("params") {
		name, value, hasDefault := strings.Cut(text, "=")
		all = append(all, &messages.Parameter{Name: name, Kind: messages.ArgumentKind_POSITIONAL_OR_KEYWORD, HasDefault: hasDefault, DefaultText: value})
	}
	return all
}

// processorFacts describes each processor's status, code and slots.
func processorFacts(w *world) (facts []fact) {
	deployments := w.objects(messages.Kind_KIND_DEPLOYMENT)
	for _, o := range w.objects(messages.Kind_KIND_PROCESSOR) {
		serving, pending := model.Serving(o)
		text := o.Status + ", commit " + serving.GetProcessor().ResolvedCommit
		if pending {
			text += ", next commit " + o.GetProcessor().ResolvedCommit
		}
		for _, d := range deployments {
			if placed := d.GetDeployment(); placed.Processor == o.Id {
				text += fmt.Sprintf(", %s on %s", count(int(placed.Cpus), "slot"), placed.Hostname)
			}
		}
		if o.Message != "" {
			text += " (" + o.Message + ")"
		}
		f := fact{subject: "processor " + o.Name, text: text}
		if len(w.partitions()) > 1 && w.twin == nil {
			f.intro = fmt.Sprintf("in p%d, ", o.GetProcessor().Partition)
		}
		facts = append(facts, f)
	}
	return facts
}

func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
