package model

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// An actor class is not an object. It consists of a processor's tasks named CLASS.METHOD.

// Classes returns the sorted names of a processor's actor classes.
func Classes(view kv.View, processor string) (names []string) {
	level := FeatureLevel(view)
	for _, o := range Tasks(view, processor) {
		if task := o.GetTask(); task.Kind.Method() {
			class, _ := messages.SplitMethodAt(level, task.Function)
			names = append(names, class)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// FindClass returns the processor of an actor class, and the class's name in it. The name is
// PROCESSOR.CLASS, or the name of a method's socket without the method. If there is no such class, the
// processor is nil.
func FindClass(view kv.View, name string) (processor *messages.Object, class string) {
	for at := min(len(name)-1, messages.MaxName); at > 0; at-- { // both parts can contain dots
		if name[at] != '.' {
			continue
		}
		if o := find(view, messages.Kind_KIND_PROCESSOR, name[:at]); o != nil && slices.Contains(Classes(view, o.Id), name[at+1:]) {
			return o, name[at+1:]
		}
	}
	prefix := nameKey(messages.Kind_KIND_SOCKET, name+".")
	for _, rest := range keysBelow(view, prefix) {
		if strings.Contains(rest, ".") {
			continue
		}
		s := named(view, messages.Kind_KIND_SOCKET, name+"."+rest).GetSocket()
		if class, method := messages.SplitMethod(s.GetFunction()); s.GetKind().Method() && method == rest {
			return load(view, messages.Kind_KIND_PROCESSOR, s.Processor), class
		}
	}
	return nil, ""
}

// IsResultStore reports whether a class holds a Celery application's results. They expire, so an
// update neither protects nor deletes them.
func IsResultStore(p *messages.Processor, class string) bool {
	return p.GetApp() == messages.AppCelery && class == messages.CeleryResultsClass
}

// RemovedClasses returns the actor classes of a processor that have no method among the functions.
func RemovedClasses(view kv.View, processor string, functions []*messages.Function) []string {
	level := FeatureLevel(view)
	return slices.DeleteFunc(Classes(view, processor), func(name string) bool {
		return slices.ContainsFunc(functions, func(f *messages.Function) bool {
			class, _ := messages.SplitMethodAt(level, f.Name)
			return f.Kind.Method() && class == name
		})
	})
}

// RetiredFunctions returns the functions of a processor that have sockets and are missing from new
// code. An update that includes them keeps their tasks.
func RetiredFunctions(view kv.View, processor string, functions []*messages.Function) (retired []*messages.Function) {
	for _, o := range Tasks(view, processor) {
		task := o.GetTask()
		if slices.ContainsFunc(functions, func(f *messages.Function) bool { return f.Name == task.Function }) ||
			!refers(view, reference{o.Kind, o.Id}, messages.Kind_KIND_SOCKET) {
			continue
		}
		retired = append(retired, retiredFunction(view, o))
	}
	return retired
}

// retiredFunction returns the function that keeps a task as a retired one.
func retiredFunction(view kv.View, o *messages.Object) *messages.Function {
	task := o.GetTask()
	f := &messages.Function{Name: task.Function, Source: task.Source, Doc: task.Doc, Kind: task.Kind, Settings: task.Settings, InputSchema: task.InputSchema, StateSchema: task.StateSchema, Edition: task.Edition, Retired: true}
	for _, argument := range TaskArguments(view, o.Id) {
		a := argument.GetArgument()
		f.Parameters = append(f.Parameters, &messages.Parameter{Name: argument.Name, Kind: a.Kind, HasDefault: a.HasDefault, DefaultText: a.DefaultText, Type: a.Type})
	}
	return f
}

// removeClasses deletes the state of the actor classes that new code lacks.
func (c *change) removeClasses(processor *messages.Object, functions []*messages.Function) {
	if FeatureLevel(c) < messages.LevelDurable {
		return
	}
	for _, class := range RemovedClasses(c, processor.Id, functions) {
		c.removeClass(processor, class)
	}
}

// removeEmptyClass deletes the state of a removed task's class, if the class has no other method.
func (c *change) removeEmptyClass(processor *messages.Object, removed *messages.Task) {
	if FeatureLevel(c) < messages.LevelManifests || !removed.Kind.Method() || processor.Status == Deleting {
		return
	}
	p := processor.GetProcessor()
	if class, _ := messages.SplitMethod(removed.Function); !IsResultStore(p, class) && !slices.Contains(Classes(c, processor.Id), class) {
		c.removeClass(processor, class)
	}
}

// followKind updates a socket to the kind of its function in new code.
func (c *change) followKind(o *messages.Object, functions []*messages.Function) {
	s := o.GetSocket()
	at := slices.IndexFunc(functions, func(f *messages.Function) bool { return f.Name == s.Function })
	if at >= 0 && s.Kind != functions[at].Kind && FeatureLevel(c) >= messages.LevelDurable {
		s.Kind = functions[at].Kind
		c.save(o)
	}
}

// otherMethods returns the other sockets of a method's class.
func (c *change) otherMethods(o *messages.Object) []*messages.Object {
	s := o.GetSocket()
	if !s.GetKind().Method() || FeatureLevel(c) < messages.LevelDurable {
		return nil
	}
	level := FeatureLevel(c)
	class, _ := messages.SplitMethodAt(level, s.Function)
	return slices.DeleteFunc(c.socketsNear(s.Processor, class), func(other *messages.Object) bool {
		otherClass, _ := messages.SplitMethodAt(level, other.GetSocket().Function)
		return other.Id == o.Id || other.Status == Deleting || !other.GetSocket().Kind.Method() || otherClass != class
	})
}

// socketsNear returns, by name, some of a processor's sockets, including those of a class.
// A task's name is
// PROCESSOR.FUNCTION, so a class's tasks are adjacent in the index of names. Older nodes do not use that
// index, and tasks of two processors can have the same name, so the rule depends on the level.
func (c *change) socketsNear(processor, class string) (sockets []*messages.Object) {
	if FeatureLevel(c) < messages.LevelConcurrency {
		return referring(c, reference{messages.Kind_KIND_PROCESSOR, processor}, messages.Kind_KIND_SOCKET)
	}
	name := load(c, messages.Kind_KIND_PROCESSOR, processor).GetName()
	for _, rest := range keysBelow(c, nameKey(messages.Kind_KIND_TASK, name+"."+class+".")) {
		sockets = append(sockets, referring(c, reference{messages.Kind_KIND_TASK, taskID(processor, class+"."+rest)}, messages.Kind_KIND_SOCKET)...)
	}
	sortBy(sockets, byName)
	return sockets
}

// inheritExpiry copies a class's expiry to a new socket that has none.
func (c *change) inheritExpiry(o *messages.Object) {
	if others := c.otherMethods(o); len(others) > 0 && o.GetSocket().Expire == 0 {
		o.GetSocket().Expire = others[0].GetSocket().Expire
	}
}

// shareExpiry copies a method's expiry to the other sockets of its class.
func (c *change) shareExpiry(o *messages.Object) {
	for _, other := range c.otherMethods(o) {
		if s := other.GetSocket(); s.Expire != o.GetSocket().Expire {
			s.Expire = o.GetSocket().Expire
			c.save(other)
			c.configureSocket(other)
		}
	}
}
