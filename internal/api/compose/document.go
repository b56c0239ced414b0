// Package compose reads and changes the model as one document: what people have made is
// written as one, and a document is compared with what there is.
//
// Document, Describe, Read and Diff are pure: they know texts and a view of the model.
// Service asks the network.
package compose

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// Document is a part of the model as people write it.
type Document struct {
	Name    string // of the document: it owns what it makes; empty: it owns nothing
	Objects []*Object
	Remove  []Reference // what is to go, whoever made it
	Partial bool        // the document omits objects that it owns, so nothing is pruned
}

// Reference names an object.
type Reference struct {
	Kind messages.Kind
	Name string
	Line int // in the text; 0: it comes from none
}

// Object is what a document says of one object.
type Object struct {
	Reference
	Values map[string]string // settled texts by word; a word that is not there has its usual value

	document string           // that made it, as the model has it
	stored   *messages.Object // as the model has it, references as ids; nil: it is from a text
}

// get is what holds of a word.
func (o *Object) get(w word) string {
	if value, said := o.Values[w.name]; said {
		return value
	}
	return o.usual(w)
}

// usual is what holds of a word of which nothing is said. Some follow from others: a
// socket with a cron line is scheduled, and is on the queue of its processor's name.
func (o *Object) usual(w word) string {
	if o.Kind != messages.Kind_KIND_SOCKET {
		return w.usual
	}
	processor := o.Values["processor"]
	switch w.name {
	case "queue":
		return processor
	case "function":
		if function, ok := strings.CutPrefix(o.Name, processor+"."); ok {
			return function
		}
		return o.Name[strings.LastIndex(o.Name, ".")+1:]
	case "scheduled":
		if o.Values["cron"] != "" || cmp.Or(o.Values["interval"], "0") != "0" {
			return "true"
		}
		return "false"
	}
	return w.usual
}

// mark is a text that is another one when what a document says of the object is.
func (o *Object) mark() string {
	h := sha256.New()
	for _, w := range sectionOf(o.Kind).words {
		h.Write([]byte(o.get(w) + "\x00"))
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}

// find gives the object of a kind with a name, or nil.
func (d *Document) find(kind messages.Kind, name string) *Object {
	at := slices.IndexFunc(d.Objects, func(o *Object) bool { return o.Kind == kind && o.Name == name })
	if at < 0 {
		return nil
	}
	return d.Objects[at]
}

// index is find for many.
func (d *Document) index() map[Reference]*Object {
	all := make(map[Reference]*Object, len(d.Objects))
	for _, o := range d.Objects {
		all[Reference{Kind: o.Kind, Name: o.Name}] = o
	}
	return all
}

// wiring tells plugs apart by what they do.
type wiring struct{ from, to, argument, kind string }

func (o *Object) wiring() wiring {
	return wiring{o.Values["from"], o.Values["to"], o.Values["argument"], cmp.Or(o.Values["type"], messages.ResultPlug)}
}

// name is what a plug is called of which no name is said.
func (w wiring) name() string {
	name := w.from + "-" + w.to
	if w.kind != messages.ResultPlug {
		name = w.from + "-" + strings.ToLower(w.kind) + "-" + w.to
	}
	if w.argument != "" {
		name += "." + w.argument
	}
	if len(name) > messages.MaxName {
		sum := sha256.Sum256([]byte(name))
		name = strings.ToValidUTF8(name[:messages.MaxName-9], "") + "~" + hex.EncodeToString(sum[:4])
	}
	return name
}
