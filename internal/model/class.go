package model

import (
	"slices"

	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/messages"
)

// An actor class is not an object. It consists of a processor's tasks named CLASS.METHOD.

// Classes returns the sorted names of a processor's actor classes.
func Classes(view kv.View, processor string) (names []string) {
	for _, o := range Tasks(view, processor) {
		if task := o.GetTask(); task.Kind.Method() {
			class, _ := messages.SplitMethod(task.Function)
			names = append(names, class)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// RemovedClasses returns the actor classes of a processor that have no method among the functions.
func RemovedClasses(view kv.View, processor string, functions []*messages.Function) []string {
	return slices.DeleteFunc(Classes(view, processor), func(name string) bool {
		return slices.ContainsFunc(functions, func(f *messages.Function) bool {
			class, _ := messages.SplitMethod(f.Name)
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
		f := &messages.Function{Name: task.Function, Source: task.Source, Doc: task.Doc, Kind: task.Kind, Settings: task.Settings, InputSchema: task.InputSchema, Edition: task.Edition, Retired: true}
		for _, argument := range TaskArguments(view, o.Id) {
			a := argument.GetArgument()
			f.Parameters = append(f.Parameters, &messages.Parameter{Name: argument.Name, Kind: a.Kind, HasDefault: a.HasDefault, DefaultText: a.DefaultText, Type: a.Type})
		}
		retired = append(retired, f)
	}
	return retired
}

// removeClasses deletes the state of the actor classes that new code lacks.
func (c *change) removeClasses(processor *messages.Object, functions []*messages.Function) {
	if FeatureLevel(c) < messages.LevelDurable {
		return
	}
	for _, class := range RemovedClasses(c, processor.Id, functions) {
		c.send(messages.GroupID(processor.GetProcessor().Partition), &messages.RemoveClass{Processor: processor.Id, Class: class})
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
	class, _ := messages.SplitMethod(s.Function)
	return slices.DeleteFunc(referring(c, reference{messages.Kind_KIND_PROCESSOR, s.Processor}, messages.Kind_KIND_SOCKET), func(other *messages.Object) bool {
		otherClass, _ := messages.SplitMethod(other.GetSocket().Function)
		return other.Id == o.Id || other.Status == Deleting || !other.GetSocket().Kind.Method() || otherClass != class
	})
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
