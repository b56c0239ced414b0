package durable_test

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

const secret = "0011223344556677"

func TestARoundKeepsItsFirstSalt(t *testing.T) {
	const first, second = "0123456789abcdef", "fedcba9876543210"
	for level, stored := range map[uint32]string{messages.Level070: "", messages.FeatureLevel: first} {
		w := repairWorld(t, level)
		w.suspend(w.begin("f"), &messages.Changes{Requests: []*messages.Request{submit(1, "A")}, Salt: []byte(first + secret)})
		w.Ok(w.child("f", 1))
		w.suspend(w.turn("f", `1 "done"`), &messages.Changes{Requests: []*messages.Request{submit(2, "A")}, Salt: []byte(second + secret)})
		w.fail(w.child("f", 2))
		last := w.turn("f", "2 boom")
		want(t, "the salt of a later turn", string(last.Turn.Salt), stored)

		w.raise(last, 2)
		w.Do(rerunOf("f", "g", 0))
		rerun := w.turn("g", `1 "done"`)
		want(t, "the salt of a rerun", string(rerun.Turn.Salt), stored)

		w.suspend(rerun, &messages.Changes{ContinueAsNew: rerun.Arguments})
		if next := string(w.turn("g").Turn.Salt); len(next) != len(stored) || next == first {
			t.Errorf("level %d: the salt of the next round is %q", level, next)
		}
	}
}

// A program that gives uuid() to a payment provider as an idempotency key must not pay twice after a restore.
func TestACallThatStartsAgainGetsTheSameSalt(t *testing.T) {
	saltsAfter := func(secret string) (g, h string) {
		w := repairWorld(t, messages.FeatureLevel)
		w.suspend(w.begin("f"), &messages.Changes{Deadline: 1 << 60, Salt: []byte("0123456789abcdef" + secret)})
		return string(w.begin("g").Turn.Salt), string(w.begin("h").Turn.Salt)
	}
	g, h := saltsAfter(secret)
	restored, _ := saltsAfter(secret)
	elsewhere, _ := saltsAfter("7766554433221100")
	want(t, "the salt after a restore", restored, g)
	if g == h || g == elsewhere || g == secret {
		t.Errorf("the salt %q is predictable: another call has %q, and another cluster %q", g, h, elsewhere)
	}
}
