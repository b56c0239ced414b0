package apply

import (
	"slices"
)

// entityCache is what was loaded of one kind of thing: each once for all commands of
// the entry, and for those of the next. Things are given in the order in which they were first
// asked for, since nothing may depend on the order of a map. Most entries ask
// for a few, which are found without one.
type entityCache[K comparable, V any] struct {
	All     []*item[K, V]
	byKey   map[K]*item[K, V] // made when all is long
	Touched []*item[K, V]     // asked for since the last command began
	changed []*item[K, V]     // to be written
	lost    bool              // some of all are gone
	command int
}

const (
	few  = 8    // things are looked through rather than looked up
	most = 1024 // stay loaded when the entry ends
)

type item[K comparable, V any] struct {
	Key     K
	Value   V
	command int  // that asked for it last
	changed bool // a command that was not refused has asked for it, since it was written
	gone    bool
}

// begin begins with another command.
func (l *entityCache[K, V]) begin() {
	l.command++
	l.Touched = l.Touched[:0]
}

// Keep makes what the command may have changed one of the things to be written.
func (l *entityCache[K, V]) Keep() {
	for _, i := range l.Touched {
		if !i.changed {
			i.changed = true
			l.changed = append(l.changed, i)
		}
	}
}

// get gives what was loaded.
func (l *entityCache[K, V]) get(key K) (value V, ok bool) {
	i := l.find(key)
	if i == nil {
		return value, false
	}
	l.touch(i)
	return i.Value, true
}

// Peek returns a value that is already loaded. The caller must not change it.
func (l *entityCache[K, V]) Peek(key K) (value V, ok bool) {
	if i := l.find(key); i != nil {
		return i.Value, true
	}
	return value, false
}

func (l *entityCache[K, V]) find(key K) *item[K, V] {
	if l.byKey != nil {
		return l.byKey[key]
	}
	for _, i := range l.All {
		if i.Key == key && !i.gone {
			return i
		}
	}
	return nil
}

// Among gives one of a few things that were loaded, by what it is like.
func (l *entityCache[K, V]) Among(like func(V) bool) (value V, ok bool) {
	if l.byKey != nil {
		return value, false
	}
	for _, i := range l.All {
		if !i.gone && like(i.Value) {
			l.touch(i)
			return i.Value, true
		}
	}
	return value, false
}

func (l *entityCache[K, V]) touch(i *item[K, V]) {
	if i.command != l.command {
		i.command = l.command
		l.Touched = append(l.Touched, i)
	}
}

// Add holds what was loaded, or made.
func (l *entityCache[K, V]) Add(key K, value V) {
	i := &item[K, V]{Key: key, Value: value, command: -1}
	l.All = append(l.All, i)
	l.index(i)
	l.touch(i)
}

func (l *entityCache[K, V]) index(added *item[K, V]) {
	switch {
	case l.byKey != nil:
		l.byKey[added.Key] = added
	case len(l.All) > few:
		l.byKey = make(map[K]*item[K, V], 2*few)
		for _, i := range l.All {
			if !i.gone {
				l.byKey[i.Key] = i
			}
		}
	}
}

// Drop forgets what is not there any more.
func (l *entityCache[K, V]) Drop(key K) {
	if i := l.find(key); i != nil {
		i.gone, l.lost = true, true
		delete(l.byKey, key)
	}
}

// Write writes what is to be written.
func (l *entityCache[K, V]) Write(save func(V)) {
	for _, i := range l.changed {
		if i.changed = false; !i.gone {
			save(i.Value)
		}
	}
	l.changed = l.changed[:0]
}

// rest ends an entry: all is written. What is gone is forgotten, and everything
// when it has become too much.
func (l *entityCache[K, V]) rest() {
	l.begin()
	if len(l.All) > most {
		*l = entityCache[K, V]{command: l.command}
		return
	}
	if l.lost {
		l.All, l.lost = slices.DeleteFunc(l.All, func(i *item[K, V]) bool { return i.gone }), false
	}
}
