// Package stateindex lists the calls of a socket in the order of their arrival, those
// that have ended apart by how, so that any page of a list is found by a seek.
// Those that run are in no index: they are few, and known from the slots.
package stateindex

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/seqrange"
	"github.com/elasticcode/flow/messages"
)

// Keys:
//
//	l/ socket(4) class(1) last(8)   a range of the calls that wait; class is Open
//	l/ socket(4) class(1) share(8)  those of 256 neighbouring calls that ended in one way:
//	                                a byte for each, or from 32 on a bit for each place
//	y/ tracking(16) last(8)         a range of the calls of one run, its root aside
//
// /	Y/ tag 0 last(8)                a range of the calls that have a tag
const (
	bySocket = "l/"
	byRun    = "y/"

	// Tags is the prefix of the index of all tags.
	Tags = "Y/"
)

// Class is 0 for calls that have not ended, otherwise their terminal state.
type Class byte

// Open is the class of the calls that have not ended; in an index of it are those
// that wait.
const Open Class = 0

// Classes are all of them.
var classes = [...]Class{Open, Class(messages.CallState_FINISHED), Class(messages.CallState_FAILED),
	Class(messages.CallState_CANCELLED), Class(messages.CallState_EXPIRED)}

// Classes gives all of them.
func Classes() []Class { return classes[:] }

// Of is the class of a call's state.
func Of(state messages.CallState) Class {
	switch state {
	case messages.CallState_RECEIVED, messages.CallState_WAITING, messages.CallState_QUEUED, messages.CallState_RUNNING:
		return Open
	}
	return Class(state)
}

// Socket is the prefix of a socket's calls of one class.
func Socket(number uint32, class Class) []byte {
	k := binary.BigEndian.AppendUint32(append(make([]byte, 0, 15), bySocket...), number)
	return append(k, byte(class))
}

// Run is the prefix of the ranges of a run.
func Run(tracking messages.CallID) []byte { return append([]byte(byRun), tracking[:]...) }

// Wait adds a call that has a record and waits from now on.
func Wait(tx kv.Tx, socket uint32, seq uint64) {
	seqrange.Put(tx, Socket(socket, Open), seqrange.One(seq))
}

// Leave takes a call that has a record out of those that wait.
func Leave(tx kv.Tx, socket uint32, seq uint64) { seqrange.Drop(tx, Socket(socket, Open), seq) }

// Tag returns the prefix of the ranges of the calls that have a tag. A tag contains no NUL.
func Tag(tag string) []byte { return []byte(Tags + tag + "\x00") }

// AddTags indexes new calls by their tags.
func AddTags(tx kv.Tx, tags []string, calls seqrange.Range) {
	for _, tag := range tags {
		seqrange.Put(tx, Tag(tag), calls)
	}
}

// DropTags removes a call from the indexes of its tags.
func DropTags(tx kv.Tx, tags []string, seq uint64) {
	for _, tag := range tags {
		prefix := Tag(tag)
		if at, ok := seqrange.Find(tx, prefix, seq); ok {
			seqrange.Cut(tx, prefix, at, seq)
		}
	}
}
