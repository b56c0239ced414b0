package controller_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/node/codestore"
	"github.com/elasticcode/flow/internal/node/controller"
	"github.com/elasticcode/flow/internal/node/diskwatch"
	"github.com/elasticcode/flow/internal/node/snapshots"
	"github.com/elasticcode/flow/internal/node/status"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/erasures"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/erasure"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

func (s *virtualServer) purger() *controller.Purger {
	return &controller.Purger{Self: s.Self, Model: s.Model, Replicas: s.Replicas, Members: s.View, Peers: s.Peers, Router: s.router, Store: s.store,
		Blobs: s.blobs, Disk: s.condition, Log: s.Log, Snapshots: &snapshots.Service{Self: s.Self, Model: s.Model, Router: s.router},
		BackupStatus:  func(context.Context) *messages.BackupStatus { s.Log.Info("BackupStatus"); return nil },
		HoldsOldFiles: func() bool { return false }, KeptCopies: func() []string { return nil }}
}

func (s *virtualServer) erase() []uint64 {
	id := s.do(messages.Meta, &messages.BeginErasure{Request: []byte(uuid.NewString()), Reason: "test"}).GetChanged().Version
	s.do(messages.Meta, &messages.FinishErasure{Id: id})
	return []uint64{id}
}

func (s *virtualServer) requestPurge() {
	s.do(messages.Meta, &messages.RequestPurge{Erasures: s.erase()})
}

func TestPurgerBacksOffRestsAndReportsOnlyCompletePurges(t *testing.T) {
	withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
		p, oldFiles := a.purger(), new(atomic.Bool)
		p.HoldsOldFiles = oldFiles.Load
		a.run(p)
		a.condition.Full.Store(true)
		a.requestPurge()
		a.expect(8*time.Second, "disk is full", "disk is full", "disk is full") // after 1, 3 and 7 seconds
		a.condition.Full.Store(false)
		oldFiles.Store(true)
		a.expect(10*time.Second, "BackupStatus", "purge_started", "PurgeAll", "event=purged")
		oldFiles.Store(false)
		a.Model.Announce()
		a.expect(time.Second, "purge_reported")

		// Each rewrite takes a second, so each rest takes twenty.
		a.disk.failing.Store(true)
		a.requestPurge()
		a.expect(15*time.Second, "purge_delayed")
		a.expect(10*time.Second, "BackupStatus", "purge_started", "PurgeAll", "purge_delayed")
		a.disk.failing.Store(false)
		a.expect(40*time.Second, "BackupStatus", "purge_started", "PurgeAll", "event=purged", "purge_reported")

		a.must(a.Replicas.Get(messages.Meta).SetLastPurge(0)) // as in a restored directory
		a.Model.Announce()
		a.expect(2*time.Second, "BackupStatus", "purge_started", "PurgeAll", "event=purged")
		a.requestPurge()
		a.expect(time.Second, "purge_delayed") // a stop during the rest must not purge
	})
}

func TestLogsAreTruncatedOnlyAfterLiveMembersHaveTheEntries(t *testing.T) {
	withServers(t, 3, func(a *virtualServer, others []*virtualServer) {
		a.share(others)
		drop := func() time.Duration {
			began, rep := time.Now(), a.Replicas.Get(1)
			last := rep.Applied()
			a.must(a.purger().DropDamage(a.t.Context(), rep))
			a.expect(0, "BackupStatus")
			a.equal("old entries are readable", rep.Entries(last-1, last, func(raftstore.Entry) error { return nil }) == nil, false)
			return time.Since(began).Truncate(time.Second)
		}
		a.equal("wait without a lagging member", drop(), "0s")
		others[1].Replicas.Remove(1) // it now reports no progress
		a.equal("wait with a lagging member", drop(), "15s")
		a.run(a.purger())
		a.requestPurge()
		a.expect(3*time.Second, "BackupStatus")
		others[1].stop()
		a.expect(10*time.Second, "purge_started", "PurgeAll", "event=purged", "purge_reported")
	})
}

func TestPurgeWaitsForAReplicaThatMovesAway(t *testing.T) {
	withServers(t, 3, func(a *virtualServer, others []*virtualServer) {
		a.share(others)
		a.assign(1, read(a, model.Groups)[1].Replicas[:1], 1)
		c := others[1]
		p := c.purger()
		p.HoldsOldFiles = func() bool { return true } // otherwise a follower can repeat its report until it has applied it
		c.run(p)
		a.requestPurge()
		c.expect(2*time.Second, "moving to or from")
		incarnation := c.Replicas.Remove(1).Incarnation()
		c.expect(3*time.Second, "still moving away")
		a.must(a.Replicas.Get(1).RemoveMember(a.t.Context(), c.Self.Node, incarnation))
		c.expect(8*time.Second, "BackupStatus", "purge_started", "PurgeAll", "event=purged")
		c.equal("the replica is removed", c.store.Group(1) == nil, true)
	})
}

func TestPurgeIsRequestedAtThePositionOfTheRelease(t *testing.T) {
	withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
		var stage atomic.Uint32
		stage.Store(erasure.Released - 1)
		a.editResponse = func(r *messages.QueryResponse) { r.Release.Stage = min(r.Release.Stage, stage.Load()) }
		a.refusing.Store(true)
		a.run(&controller.ErasureReleaser{Model: a.Model, Router: a.router, Blobs: a.blobs, Log: a.Log})
		a.expect(time.Second)
		a.erase()
		a.expect(15*time.Second, "cannot release", "cannot release")
		a.refusing.Store(false)
		a.expect(8 * time.Second)
		a.equal("purge before the release", read(a, erasures.LastPurge).Through, 0)
		a.raise(messages.FeatureLevel) // advances the partition's log
		stage.Store(erasure.Released)
		a.expect(2 * time.Second)
		a.equal("positions", read(a, erasures.LastPurge).Applied, []uint64{a.Replicas.Get(0).Applied(), a.Replicas.Get(1).Applied()})
		stage.Store(erasure.Delivered)
		a.erase()
		a.expect(time.Second) // a stop during the wait is no failure
	})

	// The release waits for every partition, and not only for the last.
	withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
		queries, began := a.count("query"), time.Now()
		a.editResponse = func(r *messages.QueryResponse) {
			if r.Release.Stage = erasure.Released; queries.Load() == 1 {
				r.Release.Stage = 0
			}
		}
		a.must(controller.AwaitRelease(&controller.ErasureReleaser{Router: a.router}, a.t.Context(), []*messages.Position{{Group: 1}, {Group: 1}}))
		a.equal("wait and queries", []any{time.Since(began), queries.Load()}, "[2s 3]")
	})
}

func commitOf(letter string) string { return strings.Repeat(letter, 40) }

func (s *virtualServer) deploy(name string, p *messages.Processor) (id string) {
	id = uuid.NewString()
	s.do(1, &messages.ConfigureProcessor{Processor: id, Name: name, Status: "running"})
	s.do(messages.Meta, &messages.Create{Object: &messages.Object{Id: id, Name: name, Kind: messages.Kind_KIND_PROCESSOR, Spec: &messages.Object_Processor{Processor: p}}})
	return id
}

func TestPackerStoresDeployedAndPinnedCommitsOnce(t *testing.T) {
	withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
		store := &codestore.Store{Model: a.Model, Router: a.router, Blobs: a.blobs}
		packs := map[string][]byte{"a": []byte("small"), "b": bytes.Repeat([]byte("large"), 300_000)} // the server lacks commit c
		a.editResponse = func(r *messages.QueryResponse) {
			for _, code := range []*messages.Code{{Gitrepo: "file:///r", Commit: commitOf("b")}, {Gitrepo: "file:///r", Commit: commitOf("c")}, {Gitrepo: "file:///r"}, {Commit: commitOf("d")}} {
				r.Pins = append(r.Pins, &messages.Pin{Code: code})
			}
		}
		p := controller.Packer{Model: a.Model, Router: a.router, CodeStore: store, Log: a.Log}
		p.Run(a.t.Context()) // returns, because the node reads no repositories
		p.Pack = func(_ context.Context, _, commit string, fetch bool, to io.Writer) error {
			a.Log.Info(fmt.Sprintf("Pack %.1s %t", commit, fetch))
			if _, err := to.Write(packs[commit[:1]]); err != nil {
				return err
			}
			return errorIf(commit[0] == 'b' && a.disk.failing.Load())
		}
		onTestNode := p
		onTestNode.TestClock = true
		onTestNode.Run(a.t.Context())
		id := a.deploy("p", &messages.Processor{Gitrepo: "file:///r", Module: "m", ResolvedCommit: commitOf("a")})
		a.deploy("echo", &messages.Processor{BuiltinEcho: true})
		a.disk.failing.Store(true)
		a.deploy("external", &messages.Processor{External: true})
		a.run(&p)
		a.expect(4*time.Second, "Pack a false", "stored a deployed", "Pack b false", "Pack c false", "Pack b false", "cannot store")
		a.disk.failing.Store(false)
		a.expect(4*time.Second, "Pack b false", "stored a deployed")
		a.expect(10*time.Minute, "Pack c true")
		a.deploy("q", &messages.Processor{Gitrepo: "file:///r", Module: "m"})
		a.expect(2*time.Second, "Pack b false", "stored a deployed", "Pack c false")
		a.equal("stores code", []bool{store.StoresCode(), (&codestore.Store{Model: a.Model, TestClock: true}).StoresCode()}, "[true false]")
		for letter, pack := range packs {
			for _, offset := range []int{0, 2, len(pack) - 1, len(pack) + 1} {
				got, err := store.StoredCode(a.t.Context(), &messages.CodeRequest{Offset: uint64(offset), Query: &messages.CodeQuery{Processor: id, Commit: commitOf(letter), Pack: true}})
				a.must(err)
				a.equal("the chunk is right", bytes.Equal(got.Pack, pack[min(offset, len(pack)):min(offset+1<<20, len(pack))]), true)
			}
		}
	})
}

func TestSweeperPrunesOnlyCommitsThatNothingNeeds(t *testing.T) {
	withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
		id := a.deploy("p", &messages.Processor{Gitrepo: "file:///r", Module: "m", ResolvedCommit: commitOf("a")})
		for _, letter := range []string{"a", "b"} {
			before := a.Replicas.Get(1).Applied() + 1
			a.do(1, &messages.StoreCode{Processor: id, Commit: commitOf(letter), Pack: []byte("pack")})
			a.run(&controller.CodeSweeper{Model: a.Model, Replicas: a.Replicas, Router: a.router, CodeStore: &codestore.Store{Router: a.router},
				Now: func() time.Time { return time.Now().Add(48 * time.Hour) }, Log: a.Log})
			a.expect(61 * time.Second)
			a.equal("proposes to prune "+letter, a.Replicas.Get(1).Applied() > before, letter == "b")
		}
	})
}

func uploadOf(letter, user string) *messages.StoreCode {
	return &messages.StoreCode{Processor: messages.Uploads, Commit: commitOf(letter), Build: user, Packages: []byte("x"), Pack: []byte("pack")}
}

func TestAnUploadServesOnlyItsUserAndItsProcessor(t *testing.T) {
	withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
		store, ctx := &codestore.Store{Model: a.Model, Router: a.router}, a.t.Context()
		a.do(messages.UploadsGroup, uploadOf("a", "ada"))
		a.do(messages.UploadsGroup, uploadOf("b", "ada"))
		id := a.deploy("p", &messages.Processor{Gitrepo: "file:///r", Module: "m", ResolvedCommit: commitOf("a"), Upload: commitOf("a")})
		own := []*messages.Object{{Id: id, Spec: &messages.Object_Processor{Processor: &messages.Processor{Partition: 1}}}}
		has := func(letter, user string, processors []*messages.Object) bool {
			found, err := codestore.Uploads{Code: store}.Has(ctx, backend.Upload{Commit: commitOf(letter), User: user, Processors: processors})
			a.must(err)
			return found
		}
		a.equal("may use", []bool{has("b", "ada", nil), has("a", "bob", own), has("a", "bob", nil), has("b", "bob", own)}, "[true true false false]")
		for letter, want := range map[string]string{"a": "pack", "b": ""} {
			got, err := store.StoredCode(ctx, &messages.CodeRequest{Query: &messages.CodeQuery{Processor: id, Commit: commitOf(letter), Pack: true}})
			a.must(err)
			a.equal("a build of "+letter+" reads", string(got.Pack), want)
		}

		a.run(&controller.Packer{Model: a.Model, Router: a.router, CodeStore: store, Log: a.Log,
			Pack: func(context.Context, string, string, bool, io.Writer) error { return errorIf(true) }})
		a.expect(4*time.Second, "stored a deployed")
		copied, err := store.Query(ctx, own[0].GetProcessor(), &messages.CodeQuery{Processor: id, Commit: commitOf("a"), Pack: true})
		a.must(err)
		a.equal("the processor's own copy", string(copied.Pack), "pack")
	})
}

func TestSweeperPrunesOnlyUploadsThatNothingNeeds(t *testing.T) {
	withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
		a.deploy("p", &messages.Processor{Gitrepo: "file:///r", Module: "m", ResolvedCommit: commitOf("a"), Upload: commitOf("a")})
		a.editResponse = func(r *messages.QueryResponse) {
			r.Pins = []*messages.Pin{{Code: &messages.Code{Commit: commitOf("b")}}}
		}
		for _, letter := range []string{"a", "b", "c"} {
			before := a.Replicas.Get(1).Applied() + 1
			a.do(messages.UploadsGroup, uploadOf(letter, "ada"))
			a.run(&controller.CodeSweeper{Model: a.Model, Replicas: a.Replicas, Router: a.router, CodeStore: &codestore.Store{Router: a.router},
				Now: func() time.Time { return time.Now().Add(48 * time.Hour) }, Log: a.Log})
			a.expect(61 * time.Second)
			a.equal("proposes to prune "+letter, a.Replicas.Get(1).Applied() > before, letter == "c")
		}
	})
}

func TestFullDiskHoldsCallsAndReleasesTheBallast(t *testing.T) {
	withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
		dir := filepath.Join(a.Place.Path, "missing")
		a.Place.Space = diskwatch.OpenSpace(dir, 100, 1000)
		a.run(&controller.DiskReporter{Gossip: a.Gossip, Disk: a.condition, Log: a.Log})
		a.run(&controller.SpaceWatcher{Place: a.Place, Boundary: a.boundary, Replicas: a.Replicas, Gossip: a.Gossip, Disk: a.condition, Log: a.Log})
		a.expect(59*time.Second, "cannot reserve")
		a.must(os.Mkdir(dir, 0o700))
		step := func(free uint64, want string, output ...string) {
			a.t.Helper()
			a.disk.free.Store(free)
			a.expect(3*time.Second, output...)
			ballast, _ := os.ReadFile(filepath.Join(dir, diskwatch.BallastFile))
			a.equal("state", fmt.Sprintf("full %t, hold %t, ballast %d", a.Gossip.Members()[0].Info.DiskFull, a.networkInfo().Groups[1].DiskHold, len(ballast)), want)
		}
		step(1000, "full false, hold false, ballast 100")
		step(49, "full true, hold true, ballast 0", "disk_hold_started")
		step(200, "full false, hold false, ballast 100", "disk_hold_ended")
		a.equal("intervals", []time.Duration{a.Place.Space.Interval(399), a.Place.Space.Interval(400), diskwatch.OpenSpace(dir, 100, 0).Interval(0)}, "[50ms 1s 1s]")
	})
}

func TestMovesWaitBeforeADiskReachesItsReserve(t *testing.T) {
	withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
		a.Place.Space = diskwatch.OpenSpace(a.Place.Path, 100, 1000)
		a.run(&controller.DiskReporter{Gossip: a.Gossip, Disk: a.condition, Log: a.Log})
		a.run(&controller.SpaceWatcher{Place: a.Place, Boundary: a.boundary, Replicas: a.Replicas, Gossip: a.Gossip, Disk: a.condition, Log: a.Log})
		for _, c := range []struct {
			free  uint64
			waits bool
		}{{200, false}, {199, true}, {224, true}, {225, false}} {
			a.disk.free.Store(c.free)
			a.expect(3 * time.Second)
			a.equal(fmt.Sprintf("moves wait with %d bytes free", c.free), a.movesWait(), c.waits)
		}
	})
}

func TestMovesWaitForTheDiskOfAFollower(t *testing.T) {
	withServers(t, 3, func(a *virtualServer, others []*virtualServer) {
		a.share(others)
		a.Place.Space = diskwatch.OpenSpace(a.Place.Path, 100, 1000)
		a.disk.free.Store(1000)
		a.run(&controller.SpaceWatcher{Place: a.Place, Boundary: a.boundary, Replicas: a.Replicas, Gossip: a.Gossip, Disk: a.condition, Log: a.Log})
		for _, isLow := range []bool{true, false} {
			a.must(others[0].Gossip.SetDisk(gossip.Disk{Low: isLow}))
			a.expect(3 * time.Second)
			a.equal("moves wait", a.movesWait(), isLow)
		}
	})
}

func (s *virtualServer) movesWait() (waits bool) {
	s.must(s.Replicas.Get(1).View(func(view kv.View, _ uint64) error {
		waits, _ = partition.LowSpace(view, 1)
		return nil
	}))
	return waits
}

func TestSpaceIsReclaimedBelowTwiceTheReserve(t *testing.T) {
	withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
		a.disk.free.Store(199)
		a.run(&controller.DiskReclaimer{Boundary: a.boundary, Store: a.store, Log: a.Log})
		a.expect(4*time.Second, "Reclaim")
		a.disk.free.Store(200)
		a.expect(3*time.Second, "Compact")
		a.disk.failing.Store(true)
		a.expect(3*time.Second, "Compact", "cannot compact")
		a.expect(1500*time.Millisecond, "Compact") // a stop during the compaction is no failure
	})
}

func TestHealthMonitorGossipsLowSpaceAndDamage(t *testing.T) {
	withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
		var kicked atomic.Bool
		a.run(&controller.HealthMonitor{Self: a.Self, Info: a.Info, Boundary: a.boundary, Gossip: a.Gossip, Store: a.store, Blobs: a.blobs,
			Rollback: a.Rollback, Disk: a.condition, Damaged: a.disk.failing.Load, Kick: func() { kicked.Store(true) }, Log: a.Log})
		step := func(free uint64, want string, output ...string) {
			a.t.Helper()
			a.disk.free.Store(free)
			a.expect(20*time.Second, output...)
			info := a.Gossip.Members()[0].Info
			a.matches(fmt.Sprintf("used %d, kicked %t: %s", info.Diskusage, kicked.Load(), info.Trouble), want)
		}
		step(99, "used 901, kicked false: .*low on disk space$", "disk_low")
		step(125, "used 875, kicked false: $", "disk_recovered")
		step(500, "used 500, kicked false: $")
		a.condition.Full.Store(true)
		a.disk.failing.Store(true)
		step(500, "kicked true: .*low on disk space; .*damaged data", "disk_low")
	})
}

func TestStalledServerLeavesOnlyIfTheOthersCanWrite(t *testing.T) {
	for _, c := range []struct {
		hang         time.Duration
		needed, full bool
		exit         string
	}{{hang: 10 * time.Second}, {hang: 10 * time.Second, needed: true}, {hang: 25 * time.Second, exit: "disk stalled"}, {hang: 25 * time.Second, full: true, exit: "disk full"}} {
		withServers(t, 3, func(a *virtualServer, others []*virtualServer) {
			a.share(others)
			var w *controller.StallWatcher
			var exit atomic.Value
			exit.Store("")
			for _, s := range append([]*virtualServer{a}, others...) {
				stopping, stop := context.WithCancel(a.t.Context())
				defer stop()
				if c.needed && s == others[0] {
					stop()
				}
				w = &controller.StallWatcher{Self: s.Self, Replicas: s.Replicas, Peers: s.Peers, Store: s.store, Disk: s.condition, Stopping: stopping, Log: s.Log,
					Exit: func(err error) { exit.Store(regexp.MustCompile(`^disk \w+`).FindString(err.Error())) }}
				s.Peers.Handle(controller.KindProbeDisk, w.ServeProbe)
			}
			s := others[1]
			s.condition.Full.Store(c.full)
			s.run(w)
			s.run(&controller.DiskReporter{Gossip: s.Gossip, Disk: s.condition, Log: s.Log})
			s.disk.latency.Store(int64(c.hang))
			a.do(1, &messages.SetFeatureLevel{})
			s.expect(8*time.Second, map[bool][]string{true: {"disk_stalled"}, false: {"disk_stalled", "replicas_suspended"}}[c.needed]...)
			s.disk.latency.Store(0)
			a.equal("stalled disks", status.StalledDisks(read(a, model.Servers), s.Gossip.Members()), "[c]")
			a.equal("not ready because of the disk", strings.Contains(s.missing(), "disk stalled"), !c.needed)
			_, err := w.ServeProbe(a.t.Context(), "", nil)
			a.matches(err, "stalled")
			s.expect(c.hang-4*time.Second, "disk_resumed")
			a.equal("exit", exit.Load(), c.exit)
			a.equal("suspended", s.Replicas.Suspended(), false)
		})
	}

	// A suspended server cannot replace another one, even if its disk is fast.
	withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
		w := &controller.StallWatcher{Self: a.Self, Replicas: a.Replicas, Store: a.store, Disk: a.condition, Stopping: a.t.Context(), Log: a.Log}
		_, err := w.ServeProbe(a.t.Context(), "", nil)
		a.must(err)
		a.expect(time.Minute) // the writes of the start have completed
		resume, writes := make(chan struct{}), a.count("set flow.mark")
		defer close(resume)
		a.run(w)
		a.expect(3 * time.Second)
		a.equal("probes of a fast disk", writes.Load(), 0)
		a.Replicas.Get(1).Suspend(resume)
		a.expect(time.Second)
		_, err = w.ServeProbe(a.t.Context(), "", nil)
		a.matches(err, "stalled")
	})
}
