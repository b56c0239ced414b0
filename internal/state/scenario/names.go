package scenario

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/messages"
)

// callNames has the names by which a scenario refers to calls. Each call has one name.
type callNames struct {
	byID   map[messages.CallID]string
	byName map[string]messages.CallID

	bySignature map[string][]string // the names that were generated, oldest first
}

func newCallNames() callNames {
	return callNames{map[messages.CallID]string{}, map[string]messages.CallID{}, map[string][]string{}}
}

func (n callNames) add(name string, id messages.CallID) {
	n.byID[id] = name
	n.byName[name] = id
}

// of returns a call's name. A call that the scenario has not named gets one. The child for a durable
// call's request N is PARENT/N, and any other call is FUNCTION#N.
func (n callNames) of(c *messages.Call) string {
	id := messages.CallIDFrom(c.Id)
	if name, ok := n.byID[id]; ok {
		return name
	}
	stem := c.Name[strings.Index(c.Name, ".")+1:]
	name := stem + "#1"
	parent, hasParent := n.byID[messages.CallIDFrom(c.Flowparent)]
	if request := c.Step.GetRequest(); request > 0 && hasParent && len(c.RelayOf) == 0 {
		stem = fmt.Sprint(parent, "/", request)
		name = stem
	}
	for i := 2; !n.byName[name].IsZero(); i++ {
		name = fmt.Sprint(stem, "#", i)
	}
	n.add(name, id)
	n.bySignature[n.signature(c)] = append(n.bySignature[n.signature(c)], name)
	return name
}

// newCall returns the ID for a call that a client sends. A name that is sent again has the same ID, as
// an idempotency key does.
func (w *world) newCall(name string, g *group) messages.CallID {
	id := messages.NewCallID(name, g.id, 0)
	if known, ok := w.names.byName[name]; ok && known != id {
		if w.twin == nil {
			script.Fatalf("another call already has the name %s", name)
		}
		w.twin.reusedKey = true
		w.names.add("earlier "+name, known)
	}
	w.names.add(name, id)
	return id
}

// call returns the ID of a named call, and its partition.
func (w *world) call(name string) (messages.CallID, *group) {
	id, ok := w.names.byName[name]
	if !ok {
		script.Fatalf("%s", script.Unknown("call", name, slices.Sorted(maps.Keys(w.names.byName))))
	}
	id = w.leaderOf(id)
	return id, w.groups[id.Partition()]
}

// newID returns the ID for a new object.
func (w *world) newID() string {
	w.ids++
	return fmt.Sprintf("00000000-0000-4000-8000-%012d", w.ids)
}

func (w *world) objects(kind messages.Kind) []*messages.Object {
	all, _ := model.List(w.model(), kind, model.Filter{}, "", messages.MaxPageRows)
	return all
}

// object returns an object by its name. A socket's name may omit the processor if only one matches.
func (w *world) object(kind messages.Kind, name string) *messages.Object {
	if o, ok := model.Get(w.model(), kind, name); ok {
		return o
	}
	var names []string
	var matches []*messages.Object
	for _, o := range w.objects(kind) {
		names = append(names, o.Name)
		if strings.HasSuffix(o.Name, "."+name) {
			matches = append(matches, o)
		}
	}
	if len(matches) > 1 {
		script.Fatalf("the name %s is ambiguous: it matches %s and %s", name, matches[0].Name, matches[1].Name)
	}
	if len(matches) == 0 {
		script.Fatalf("%s", script.Unknown(kind.Word(), name, names))
	}
	return matches[0]
}

// socket returns a socket and its partition.
func (w *world) socket(name string) (*messages.Object, *group) {
	o := w.object(messages.Kind_KIND_SOCKET, name)
	return o, w.groups[o.GetSocket().Partition]
}

// processor returns a processor and its partition.
func (w *world) processor(name string) (*messages.Object, *group) {
	o := w.object(messages.Kind_KIND_PROCESSOR, name)
	return o, w.groups[o.GetProcessor().Partition]
}

// namedKinds lists the kinds of object whose IDs can appear in a partition.
var namedKinds = []messages.Kind{messages.Kind_KIND_SOCKET, messages.Kind_KIND_PROCESSOR, messages.Kind_KIND_QUEUE, messages.Kind_KIND_PLUG}

var uuid = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// withNames replaces the IDs of calls and objects in a text with their names.
func (w *world) withNames(text string) string {
	return uuid.ReplaceAllStringFunc(text, func(found string) string {
		id, err := messages.ParseCallID(found)
		if name, ok := w.names.byID[id]; ok && err == nil {
			return name
		}
		for _, kind := range namedKinds {
			if o, ok := model.Get(w.model(), kind, found); ok {
				return o.Name
			}
		}
		return "<id>"
	})
}

// objectID returns the ID of the first socket, processor, queue or plug that has a name.
func (w *world) objectID(name string) string {
	for _, kind := range namedKinds {
		if o, ok := model.Get(w.model(), kind, name); ok {
			return o.Id
		}
	}
	return w.object(messages.Kind_KIND_SOCKET, name).Id
}
