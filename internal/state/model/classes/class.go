package classes

import (
	"iter"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/mailboxes"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
)

// An actor class is not an object. It consists of a processor's tasks named CLASS.METHOD.

// Classes returns the sorted names of a processor's actor classes.
func Classes(view kv.View, processor string) (names []string) {
	level := store.FeatureLevel(view)
	for _, o := range store.Tasks(view, processor) {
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
		if o := store.Find(view, messages.Kind_KIND_PROCESSOR, name[:at]); o != nil && hasClass(view, o, name[at+1:]) {
			return o, name[at+1:]
		}
	}
	prefix := store.NameKey(messages.Kind_KIND_SOCKET, name+".")
	for _, rest := range store.KeysBelow(view, prefix) {
		if strings.Contains(rest, ".") {
			continue
		}
		s := store.Named(view, messages.Kind_KIND_SOCKET, name+"."+rest).GetSocket()
		if class, method := messages.SplitMethod(s.GetFunction()); s.GetKind().Method() && method == rest {
			return store.Load(view, messages.Kind_KIND_PROCESSOR, s.Processor), class
		}
	}
	return nil, ""
}

// hasClass reports whether Classes includes a name.
func hasClass(view kv.View, processor *messages.Object, class string) bool {
	level := store.FeatureLevel(view)
	for o := range tasksNear(view, processor, class) {
		if name, _ := messages.SplitMethodAt(level, o.GetTask().Function); name == class && o.GetTask().Kind.Method() {
			return true
		}
	}
	return false
}

// tasksNear yields, by name, some of a processor's tasks, including those of a class. See SocketsNear.
func tasksNear(view kv.View, processor *messages.Object, class string) iter.Seq[*messages.Object] {
	if store.FeatureLevel(view) < messages.LevelConcurrency {
		return slices.Values(store.Tasks(view, processor.GetId()))
	}
	return func(yield func(*messages.Object) bool) {
		for _, rest := range store.KeysBelow(view, store.NameKey(messages.Kind_KIND_TASK, processor.GetName()+"."+class+".")) {
			if o := store.Load(view, messages.Kind_KIND_TASK, store.TaskID(processor.GetId(), class+"."+rest)); o != nil && !yield(o) {
				return
			}
		}
	}
}

// IsResultStore reports whether a class holds a Celery application's results. They expire, so an
// update neither protects nor deletes them.
func IsResultStore(p *messages.Processor, class string) bool {
	return p.GetApp() == messages.AppCelery && class == messages.CeleryResultsClass
}

// RemovedClasses returns the actor classes of a processor that have no method among the functions.
func RemovedClasses(view kv.View, processor string, functions []*messages.Function) []string {
	level := store.FeatureLevel(view)
	return slices.DeleteFunc(Classes(view, processor), func(name string) bool {
		return slices.ContainsFunc(functions, func(f *messages.Function) bool {
			class, _ := messages.SplitMethodAt(level, f.Name)
			return f.Kind.Method() && class == name
		})
	})
}

// RemoveClasses deletes the state of the actor classes that new code lacks.
func RemoveClasses(c Context, processor *messages.Object, functions []*messages.Function) {
	if store.FeatureLevel(c) < messages.LevelDurable {
		return
	}
	for _, class := range RemovedClasses(c, processor.Id, functions) {
		removeClass(c, processor, class)
	}
}

// RemoveEmptyClass deletes the state of a removed task's class, if the class has no other method.
func RemoveEmptyClass(c Context, processor *messages.Object, removed *messages.Task) {
	if store.FeatureLevel(c) < messages.LevelManifests || !removed.Kind.Method() || processor.Status == store.Deleting {
		return
	}
	p := processor.GetProcessor()
	if class, _ := messages.SplitMethod(removed.Function); !IsResultStore(p, class) && !slices.Contains(Classes(c, processor.Id), class) {
		removeClass(c, processor, class)
	}
}

// FollowKind updates a socket to the kind and the batch size of its function in new code.
func FollowKind(c Context, o *messages.Object, functions []*messages.Function) {
	s := o.GetSocket()
	at := slices.IndexFunc(functions, func(f *messages.Function) bool { return f.Name == s.Function })
	if at < 0 || store.FeatureLevel(c) < messages.LevelDurable {
		return
	}
	if batch := mailboxes.BatchOf(c, functions[at].Settings); s.Kind != functions[at].Kind || s.Batch != batch {
		s.Kind, s.Batch = functions[at].Kind, batch
		c.Save(o)
	}
}

// OtherMethods returns the other sockets of a method's class.
func OtherMethods(c Context, o *messages.Object) []*messages.Object {
	s := o.GetSocket()
	if !s.GetKind().Method() || store.FeatureLevel(c) < messages.LevelDurable {
		return nil
	}
	level := store.FeatureLevel(c)
	class, _ := messages.SplitMethodAt(level, s.Function)
	return slices.DeleteFunc(SocketsNear(c, s.Processor, class), func(other *messages.Object) bool {
		otherClass, _ := messages.SplitMethodAt(level, other.GetSocket().Function)
		return other.Id == o.Id || other.Status == store.Deleting || !other.GetSocket().Kind.Method() || otherClass != class
	})
}

// SocketsNear returns, by name, some of a processor's sockets, including those of a class.
// A task's name is
// PROCESSOR.FUNCTION, so a class's tasks are adjacent in the index of names. Older nodes do not use that
// index, and tasks of two processors can have the same name, so the rule depends on the level.
func SocketsNear(view kv.View, processor, class string) (sockets []*messages.Object) {
	if store.FeatureLevel(view) < messages.LevelConcurrency {
		return store.Referring(view, store.Reference{Kind: messages.Kind_KIND_PROCESSOR, ID: processor}, messages.Kind_KIND_SOCKET)
	}
	name := store.Load(view, messages.Kind_KIND_PROCESSOR, processor).GetName()
	for _, rest := range store.KeysBelow(view, store.NameKey(messages.Kind_KIND_TASK, name+"."+class+".")) {
		sockets = append(sockets, store.Referring(view, store.Reference{Kind: messages.Kind_KIND_TASK, ID: store.TaskID(processor, class+"."+rest)}, messages.Kind_KIND_SOCKET)...)
	}
	store.SortBy(sockets, store.ByName)
	return sockets
}

// InheritExpiry copies a class's expiry to a new socket that has none.
func InheritExpiry(c Context, o *messages.Object) {
	if others := OtherMethods(c, o); len(others) > 0 && o.GetSocket().Expire == 0 {
		o.GetSocket().Expire = others[0].GetSocket().Expire
	}
}

// ShareExpiry copies a method's expiry to the other sockets of its class.
func ShareExpiry(c Context, o *messages.Object) {
	for _, other := range OtherMethods(c, o) {
		if s := other.GetSocket(); s.Expire != o.GetSocket().Expire {
			s.Expire = o.GetSocket().Expire
			c.Save(other)
			c.ConfigureSocket(other)
		}
	}
}
