package partition_test

import (
	"cmp"
	"fmt"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

const oldImage, newImage = "v1~111111111111", "v2~222222222222"

type (
	socketConfig    = messages.ConfigureSocket
	processorConfig = messages.ConfigureProcessor
)

// fixture is a partition with one socket of each kind, for tables of cases. Its commands are not
// replayed under other conditions.
type fixture struct{ *World }

// newFixture returns a fixture that runs oldImage and has no slot. Its limit llm has one place.
func newFixture(t *testing.T) fixture {
	f := fixture{&World{T: t, State: kv.NewMap(), Now: AMomentAgo}}
	f.Do(&messages.SetFeatureLevel{Level: messages.FeatureLevel})
	f.deploy(&processorConfig{})
	f.Declare(&messages.DeclaredLimit{Name: "llm", Concurrency: 1})
	serial := &messages.KeyRules{Per: "tenant", Position: 2, Concurrency: 1}
	for _, c := range []*socketConfig{
		{Socket: "A"},
		{Socket: "durable", Kind: messages.FunctionKind_FUNCTION_DURABLE},
		{Socket: "ordered", Ordered: true},
		{Socket: "keyed", Keys: serial},
		{Socket: "stalling", Keys: serial, AfterRetries: messages.AfterRetriesStall, Retries: Int32(0)},
		{Socket: "limited", SharedLimit: "llm"},
		{Socket: "both", SharedLimit: "llm", Keys: serial},
		{Socket: "tick", Function: messages.CeleryBeatFunction},
		{Socket: "mail.send", Function: "send"},
		{Socket: "add", Function: "Cart.add", Kind: messages.FunctionKind_FUNCTION_METHOD},
		{Socket: "pay", Function: "Cart.pay", Kind: messages.FunctionKind_FUNCTION_DURABLE_METHOD},
	} {
		c.Processor, c.Name, c.Function = "P", c.Socket, cmp.Or(c.Function, c.Socket)
		f.Do(c)
	}
	return f
}

// run runs a subtest on a copy of the fixture.
func (f fixture) run(name string, test func(fixture)) {
	f.T.(*testing.T).Run(name, func(t *testing.T) { test(fixture{&World{T: t, State: f.State.Clone(), Now: f.Now, Index: f.Index}}) })
}

func (f fixture) deploy(c *processorConfig) {
	c.Processor, c.Name, c.Retrydelay = "P", "proc", 600_000
	if c.AfterRetries == "" {
		c.Retries = 5
	}
	c.Commit, c.Status = cmp.Or(c.Commit, oldImage), cmp.Or(c.Status, "running")
	c.Code = &messages.Code{Commit: c.Commit}
	f.Do(c)
}

// change merges settings into the configuration of a socket.
func (f fixture) change(id string, settings *socketConfig) {
	k, _ := socket.Load(f.State, id, nil)
	proto.Merge(k.Config, settings)
	f.Do(k.Config)
}

func (f fixture) grant(g *messages.Grant) []*messages.Start {
	g.Processor, g.Session, g.Slot, g.Commit = "P", cmp.Or(g.Session, "n/1"), cmp.Or(g.Slot, "s"), cmp.Or(g.Commit, oldImage)
	return Starts(f.Do(g))
}

func (f fixture) window(n uint32) []*messages.Start { return f.grant(&messages.Grant{Window: n}) }

// send submits calls whose actor ID and mailbox key are the first letter of their names.
func (f fixture) send(socket string, names ...string) {
	for _, name := range names {
		e := WithKey(socket, name[:1], name[:1])
		e.Id = ID(name).Bytes()
		f.Do(e)
	}
}

// lease starts all runnable calls, and leaves no free slot.
func (f fixture) lease() []*messages.Start {
	defer f.window(0)
	return f.window(messages.MaxWindow)
}

func (f fixture) start(socket, name string) *messages.Start {
	f.send(socket, name)
	return f.lease()[0]
}

func (f fixture) fail(socket, name string) {
	f.Answer(f.start(socket, name), messages.Outcome_EXCEPTION)
}

func (f fixture) suspend(socket, name string, changes *messages.Changes) {
	f.Answer(f.start(socket, name), messages.Outcome_SUSPENDED, func(c *messages.Complete) { c.Changes = changes })
}

// awaitSteps starts a durable call that waits for n queued steps.
func (f fixture) awaitSteps(socket, name string, n uint32) {
	changes := new(messages.Changes)
	for i := range n {
		changes.Requests = append(changes.Requests, &messages.Request{Kind: messages.RequestKind_REQUEST_STEP, Number: i + 1, Target: "step", Digest: ID(fmt.Sprint(i)).Bytes(), Awaited: true})
	}
	f.suspend(socket, name, changes)
}

// upgrade deploys newImage, and gives it a free slot.
func (f fixture) upgrade(c *processorConfig) {
	c.Commit = newImage
	f.deploy(c)
	f.grant(&messages.Grant{Slot: "new", Commit: newImage, Window: 1})
}

// pin makes the call "pinned" wait for a slot of oldImage.
func (f fixture) pin(socket string) {
	f.Answer(f.start(socket, "pinned"), messages.Outcome_RELEASED)
	f.upgrade(&processorConfig{Versions: []string{oldImage}})
}

func withoutMethod(name string) *processorConfig {
	return &processorConfig{Missing: []string{"Cart." + name}, MissingMethods: []*messages.MissingMethod{{Function: "Cart." + name}}}
}

// withMailQueue lets node n run the queue mail with a version. No node runs the queue idle or the ticks.
func withMailQueue(version string, missing ...string) *processorConfig {
	c := &processorConfig{Routing: &messages.QueueRouting{Nodes: []string{"m", "n"}, Groups: []uint32{0, 1}, Beat: &messages.QueueRoute{},
		Queues: []*messages.QueueRoute{{Name: "idle"}, {Name: "mail", Version: version, Versions: []string{version}, Groups: []uint32{1}, Missing: missing}}}}
	if version == newImage {
		c.Versions = []string{version}
	}
	return c
}

// withBeat is withMailQueue, and also lets node n run the ticks.
func withBeat(version string) *processorConfig {
	c := withMailQueue(version)
	c.Routing.Beat = &messages.QueueRoute{Version: version, Versions: []string{oldImage, newImage}, Groups: []uint32{1}}
	return c
}

func (f fixture) override(m *messages.OverrideLimit) {
	m.Processor, m.Name = "P", "llm"
	f.Do(m)
}

// same compares two messages, or the printed forms of other values.
func (f fixture) same(what string, got, want any) {
	f.T.Helper()
	equal := fmt.Sprint(got) == fmt.Sprint(want)
	if m, ok := got.(proto.Message); ok {
		equal = proto.Equal(m, want.(proto.Message))
	}
	if !equal {
		f.T.Errorf("%s: got {%.600v}, want {%.600v}", what, fmt.Sprint(got), fmt.Sprint(want))
	}
}
