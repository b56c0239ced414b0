package raftstore

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore/wire"
)

// A fixture is node "a" with a replica of group 1, a fake disk and fake peers. It must run in a
// bubble, and fails the test if a file, a snapshot or a connection stays open.
type fixture struct {
	t           *testing.T
	disk        *fakeDisk
	peers       fakePeers
	events, log trace

	// A test can change these before it opens the store.
	config  Config
	parts   Parts
	replica GroupConfig

	store                *Store
	offline              *Offline
	requests, heartbeats *fakeLayer
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t, disk: newDisk(), config: Config{Dir: t.TempDir(), Node: "a"}.withDefaults()}
	f.parts = Parts{KV: f.disk, Logs: f.disk, Now: time.Now, Logger: slog.New(slog.NewTextHandler(&f.log, &slog.HandlerOptions{Level: slog.LevelDebug}))}
	f.replica = GroupConfig{ID: 1, Incarnation: 1, Machine: OneByOne(assign), Observer: &f.events}
	// Raft's timers never stop, so synctest cannot detect a deadlock.
	watchdog := time.AfterFunc(3*time.Minute, func() { panic(t.Name() + " is stuck") })
	t.Cleanup(func() {
		f.disk.hook.Store(nil)
		f.close()
		advance(maxSilence) // raft does not wait for all of its goroutines
		watchdog.Stop()
		equal(t, "open files and snapshots", f.disk.handles.Load(), 0)
		equal(t, "open connections", f.peers.connections(), 0)
	})
	return f
}

// assign applies commands of the form "key=value". It fails after it has set the key "fail".
func assign(tx kv.Tx, _ uint64, _ int64, c messages.Command) (messages.Result, error) {
	if c.Type != messages.CommandTick {
		return messages.Result{}, nil
	}
	key, value, _ := bytes.Cut(c.Body, []byte("="))
	tx.Set(key, value)
	if string(key) == "fail" {
		return messages.Result{}, errInjected
	}
	return messages.Result{}, nil
}

func assignment(text string) messages.Command {
	return messages.Command{Type: messages.CommandTick, Body: []byte(text)}
}

// commandAt returns a log entry of term 1 whose time equals its index.
func commandAt(index uint64, text string) *raft.Log {
	return &raft.Log{Index: index, Term: 1, Data: messages.Entry{Time: int64(index), Commands: []messages.Command{assignment(text)}}.Append(nil)}
}

func barrierAt(index uint64) *raft.Log {
	return &raft.Log{Index: index, Term: 1, Type: raft.LogBarrier}
}

func configurationAt(index uint64, nodes string) *raft.Log {
	return &raft.Log{Index: index, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(configurationOf(nodes))}
}

// configurationOf parses a list of nodes such as "a b (c)". Nonvoters are in parentheses.
func configurationOf(nodes string) (c raft.Configuration) {
	for field := range strings.FieldsSeq(nodes) {
		node := strings.Trim(field, "()")
		s := raft.Server{ID: raft.ServerID(node + "/1"), Address: raft.ServerAddress(node)}
		if node != field {
			s.Suffrage = raft.Nonvoter
		}
		c.Servers = append(c.Servers, s)
	}
	return c
}

func (f *fixture) tryOpenStore() (err error) {
	f.heartbeats = f.peers.layer(f.peers.serveHeartbeats)
	f.parts.Pulse = f.heartbeats
	f.store, err = Open(f.config, f.parts)
	return err
}

func (f *fixture) openStore() *Store {
	f.t.Helper()
	if f.store == nil {
		must(f.t, f.tryOpenStore())
	}
	return f.store
}

func (f *fixture) tryOpen() (*Group, error) {
	f.requests = f.peers.layer(f.peers.serveRequests)
	f.replica.Layer = f.requests
	return f.openStore().OpenGroup(f.replica)
}

func (f *fixture) open() *Group {
	f.t.Helper()
	g, err := f.tryOpen()
	must(f.t, err)
	synctest.Wait()
	return g
}

// withoutRaft opens the replica offline, and appends the entries to its log.
func (f *fixture) withoutRaft(logs ...*raft.Log) *Group {
	f.t.Helper()
	var err error
	f.offline, err = f.openStore().Blank(f.replica.ID, f.replica.Incarnation, f.replica.Machine)
	must(f.t, err)
	g := f.offline.group
	g.applier.news = func() {}
	must(f.t, g.guard.StoreLogs(logs))
	f.store.cache.clear()
	f.disk.writes.take()
	return g
}

// withState opens the replica offline, with the members "a b" at index 1 and "x=1" at index 2.
func (f *fixture) withState() *Group {
	logs := []*raft.Log{configurationAt(1, "a b"), commandAt(2, "x=1")}
	g := f.withoutRaft(logs...)
	g.applier.ApplyBatch(logs)
	return g
}

// member starts the replica with a log that has only a configuration.
func (f *fixture) member(nodes string) *Group {
	must(f.t, f.withoutRaft(configurationAt(1, nodes)).guard.stable.SetUint64([]byte("CurrentTerm"), 1))
	f.close()
	return f.open()
}

// leader starts the replica as the leader of the nodes. Its next entry has index 4.
func (f *fixture) leader(nodes string) *Group {
	f.t.Helper()
	g := f.member(nodes)
	if nodes != "a" {
		g.ElectNow()
		advance(f.config.Heartbeat)
	}
	equal(f.t, "events of the election", f.events.take(), fmt.Sprint("leading ", g.Term()))
	f.disk.writes.take()
	return g
}

// follower starts the replica as a follower of node b that does not time out. It also returns b's
// heartbeat connection.
func (f *fixture) follower(nodes string) (*Group, net.Conn) {
	f.config.Heartbeat, f.config.Election = time.Hour, time.Hour
	g := f.member(nodes)
	return g, f.heartbeatFrom("b", 1)
}

func (f *fixture) heartbeatFrom(node messages.NodeID, term uint64) net.Conn {
	conn, s := f.heartbeats.connect()
	must(f.t, s.WriteBeats([]wire.Beat{{Group: f.replica.ID, Request: &raft.AppendEntriesRequest{RPCHeader: headerOf(node), Term: term}}}))
	must(f.t, errorOf(s.ReadEchoes()))
	return conn
}

func (f *fixture) propose(text string) error {
	_, _, err := f.store.Group(f.replica.ID).Propose(f.t.Context(), assignment(text))
	return err
}

// isolate disconnects the peers, and waits until a leader has stepped down.
func (f *fixture) isolate() {
	f.peers.down.Store(true)
	f.peers.always(disconnect{})
	advance(3 * f.config.Lease)
}

func (f *fixture) close() {
	synctest.Wait()
	if f.offline != nil {
		f.offline.Close()
	}
	if f.store != nil {
		if g := f.store.Group(f.replica.ID); g != nil && g.IsLeader() && len(g.Members()) > 1 {
			f.isolate() // a leader that shuts down can leave a future unresolved, which would block the bubble
		}
		f.store.Close(context.Background())
	}
	f.store, f.offline = nil, nil
}

// crash closes the store, and loses the state that was not flushed.
func (f *fixture) crash() {
	synctest.Wait()
	durable := f.disk.state.Crash(0)
	f.close()
	f.disk.state = durable
}

func (f *fixture) contents(g *Group) (pairs string) {
	f.t.Helper()
	must(f.t, g.View(func(v kv.View, _ uint64) error { pairs = pairsOf(v); return nil }))
	return pairs
}

// failEachOperation runs the action that prepare returns once for each of its disk operations, and
// fails that operation. The action must report the failure.
func failEachOperation(t *testing.T, prepare func(f *fixture) (action func() error)) {
	for n, done := int64(1), false; !done; n++ {
		bubble(t, func(t *testing.T) {
			f := newFixture(t)
			action := prepare(f)
			var count atomic.Int64
			var failed trace
			f.disk.intercept(func(op string) error {
				if count.Add(1) != n {
					return nil
				}
				failed.add("operation %d (%s)", n, op)
				return errInjected
			})
			err := action()
			if done = count.Load() < n; done {
				must(t, err)
				equal(t, "the action uses the disk", n > 1, true)
				return
			}
			wantError(t, failed.take(), err, errInjected)
		})
	}
}
