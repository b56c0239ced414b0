package durable_test

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestARoundKeepsItsFirstSalt(t *testing.T) {
	const first, second = "0123456789abcdef", "fedcba9876543210"
	for level, stored := range map[uint32]string{messages.Level070: "", messages.FeatureLevel: first} {
		w := repairWorld(t, level)
		w.suspend(w.begin("f"), &messages.Changes{Requests: []*messages.Request{submit(1, "A")}, Salt: []byte(first)})
		w.Ok(w.child("f", 1))
		w.suspend(w.turn("f", `1 "done"`), &messages.Changes{Requests: []*messages.Request{submit(2, "A")}, Salt: []byte(second)})
		w.fail(w.child("f", 2))
		last := w.turn("f", "2 boom")
		want(t, "the salt of a later turn", string(last.Turn.Salt), stored)

		w.raise(last, 2)
		w.Do(rerunOf("f", "g", 0))
		rerun := w.turn("g", `1 "done"`)
		want(t, "the salt of a rerun", string(rerun.Turn.Salt), stored)

		w.suspend(rerun, &messages.Changes{ContinueAsNew: rerun.Arguments})
		want(t, "the salt of the next round", string(w.turn("g").Turn.Salt), "")
	}
}
