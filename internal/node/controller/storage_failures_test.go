package controller_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/binary"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/fault/failtest"
	"github.com/elasticcode/flow/internal/node/codestore"
	"github.com/elasticcode/flow/internal/node/controller"
	"github.com/elasticcode/flow/internal/node/diskwatch"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/node/secrets"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

func TestPurgeIsNotReportedWhileAStepFails(t *testing.T) {
	for fault, c := range map[string]struct{ dropDamage, log string }{
		"set flow.last-purge": {"^<nil>$", "purge_started"},
		"list replicas":       {"", "cannot list replicas"},
		"propose":             {"^cannot append", "cannot append.*" + failtest.Err.Error()},
		"flush":               {"^cannot take a snapshot", "BackupStatus"},
	} {
		withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
			p, groups := a.purger(), filepath.Join(a.Place.Path, "groups")
			a.requestPurge()
			if a.fail(fault); fault == "list replicas" {
				a.must(os.Rename(groups, groups+".away"))
				a.must(os.WriteFile(groups, nil, 0o600))
			}
			ctx, stop := context.WithTimeout(a.t.Context(), 2500*time.Millisecond)
			defer stop()
			a.matches(p.DropDamage(ctx, a.Replicas.Get(1)), c.dropDamage)
			p.Run(ctx)
			var log string
			for a.fail(""); len(a.output) > 0; {
				log += <-a.output
			}
			if a.matches(log, c.log); strings.Contains(log, "purge_started") != (c.log == "purge_started") || strings.Contains(log, "event=purged") {
				t.Errorf("%s fails, but the log is\n%s", fault, log)
			}
		})
	}
}

func TestLogStaysUntilLiveMembersHavePassedItsEnd(t *testing.T) {
	withServers(t, 3, func(a *virtualServer, others []*virtualServer) {
		a.share(others)
		var applied atomic.Uint64
		peer, rep, p := others[0], a.Replicas.Get(1), a.purger()
		p.BackupStatus = func(context.Context) *messages.BackupStatus { return nil }
		peer.Peers.Handle(replica.KindApplied, func(context.Context, messages.NodeID, []byte) ([]byte, error) {
			return binary.BigEndian.AppendUint64(nil, applied.Load()), nil
		})
		drop := func(rep *replica.Replica) (time.Duration, error) {
			began := time.Now()
			err := p.DropDamage(a.t.Context(), rep)
			return time.Since(began).Truncate(time.Second), err
		}
		// A purge adds two entries, and removes those before the second.
		refusals := a.count("refuse")
		for added, want := range map[uint64]string{1: "15s", 2: "0s"} {
			for _, rep := range a.Replicas.All() {
				applied.Store(rep.Applied() + added)
				waited, err := drop(rep)
				a.equal("wait, error, refused entries", []any{waited, err, refusals.Load()}, []any{want, nil, 0})
			}
		}

		applied.Store(0)
		a.requestPurge()
		meta := a.Replicas.Get(messages.Meta)
		last := meta.Applied()
		ctx, stop := context.WithTimeout(a.t.Context(), 5*time.Second)
		defer stop()
		p.Run(ctx)
		a.expect(time.Second)
		a.must(meta.Entries(last-1, last, func(raftstore.Entry) error { return nil })) // a stop does not end the wait with a truncation

		ctx, stop = context.WithCancel(a.t.Context())
		defer stop()
		a.on("propose", func(_ context.Context, n int64) error {
			if n > 1 { // a stop during a retry is no failure
				stop()
			}
			return failtest.Err
		})
		p.Run(ctx)
		a.expect(0)

		a.fail("")
		time.AfterFunc(2*time.Second, func() { _ = rep.Close(context.Background()) })
		waited, err := drop(rep)
		a.equal("wait for a replica that is closed", waited, "2s")
		a.matches(err, "^cannot truncate")
	})
}

func TestLogIsPurgedOnceAfterAuthenticationIsEnabled(t *testing.T) {
	withServersAt(t, 2, 1, func(a *virtualServer, others []*virtualServer) {
		for _, s := range []*virtualServer{a, others[0]} { // b has no replica
			s.run(&controller.PlaintextPurger{Self: s.Self, Model: s.Model, Replicas: s.Replicas, Log: s.Log})
		}
		a.raise(messages.FeatureLevel)
		a.expect(time.Second)
		a.updateNetwork(&messages.Network{Access: model.Closed}, "network.access")
		a.expect(time.Second, "node a: purged the log")
		a.Model.Announce()
		a.expect(time.Second)
	})
}

func TestPackerRetriesUntilEveryCommitIsStored(t *testing.T) {
	sealed := "https://sealed:" + base64.RawURLEncoding.EncodeToString(make([]byte, 64)) + "@git.invalid/r"
	for _, fault := range []string{"blob space", "topology", "propose", "hang", "credentials"} {
		withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
			keys, err := trust.OpenKeys(filepath.Join(a.Place.Path, trust.KeysFile), nil)
			a.must(err)
			address := map[bool]string{false: "file:///r", true: sealed}[fault == "credentials"]
			a.deploy("a-large", &messages.Processor{Gitrepo: address, Module: "m", ResolvedCommit: commitOf("a")})
			a.deploy("b-complete", &messages.Processor{Gitrepo: "file:///r", Module: "m"})
			a.deploy("c-deleted", &messages.Processor{Gitrepo: "file:///r", Module: "m", ResolvedCommit: commitOf("c")})
			a.do(messages.Meta, &messages.Delete{Kind: messages.Kind_KIND_PROCESSOR, Name: "c-deleted"})
			a.fail(fault)
			if fault == "hang" {
				a.fail("propose")
			}
			a.run(&controller.Packer{Model: a.Model, Router: a.router, Log: a.Log,
				Secrets:   &secrets.Keyring{Self: a.Self, Keys: keys, Model: a.Model, Members: a.View, Peers: a.Peers, Log: a.Log},
				CodeStore: &codestore.Store{Model: a.Model, Router: a.router, Blobs: a.blobs},
				Pack: func(_ context.Context, _, _ string, _ bool, to io.Writer) error {
					_, err := to.Write(bytes.Repeat([]byte{1}, messages.MaxInline+1))
					return err
				}})
			a.expect(4*time.Second, cmp.Or(map[string]string{"topology": failtest.Err.Error()}[fault], "cannot store"))
			switch fault {
			case "hang": // a stop during a retry is no failure
				a.hang("propose")
				a.expect(3 * time.Second)
			case "credentials":
				a.expect(3*time.Second, "set the value again")
			default:
				a.fail("")
				a.expect(3*time.Second, "stored a deployed commit")
				queries := a.count("query")
				a.Model.Announce()
				a.expect(3 * time.Second)
				a.equal("queries before the next review", queries.Load(), 0)
			}
		})
	}

	// A pack at the inline limit needs no blob.
	withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
		a.deploy("p", &messages.Processor{Gitrepo: "file:///r", Module: "m"})
		a.editResponse = func(r *messages.QueryResponse) {
			r.Pins = []*messages.Pin{{Code: &messages.Code{Gitrepo: "file:///r", Commit: commitOf("a")}}}
		}
		a.on("query", func(_ context.Context, n int64) error { return errorIf(n == 1) }) // the pins are read again
		a.run(&controller.Packer{Model: a.Model, Router: a.router, CodeStore: &codestore.Store{Model: a.Model, Router: a.router}, Log: a.Log,
			Pack: func(_ context.Context, _, _ string, _ bool, to io.Writer) error {
				_, err := to.Write(make([]byte, messages.MaxInline))
				return err
			}})
		a.Model.Announce()
		a.expect(900 * time.Millisecond)
		a.fail("propose")
		a.expect(3*time.Second, "cannot store")
		a.fail("")
		a.expect(4*time.Second, "stored a deployed commit")
	})
}

func TestSweeperKeepsAllCodeIfACheckFails(t *testing.T) {
	for _, fault := range []string{"", "read index", "catch up with 0", "query", "propose", "hang"} {
		withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
			store := &codestore.Store{Model: a.Model, Router: a.router}
			for _, name := range []string{"p", "q"} {
				id := a.deploy(name, &messages.Processor{Gitrepo: "file:///r", Module: "m"})
				for i, letter := range []string{"a", "b"} {
					a.do(1, &messages.ConfigureProcessor{Processor: id, Name: name, Status: "running", Commit: commitOf(letter),
						Code: &messages.Code{Gitrepo: "file:///r", Commit: commitOf(letter)}, Since: uint64(i + 1)})
				}
				a.do(1, &messages.StoreCode{Processor: id, Commit: commitOf("c"), Pack: []byte("unused")})
			}
			ctx, stop := context.WithCancel(a.t.Context())
			defer stop()
			go (&controller.CodeSweeper{Model: a.Model, Replicas: a.Replicas, Router: a.router, CodeStore: store,
				Now: func() time.Time { return time.Now().Add(48 * time.Hour) }, Log: a.Log}).Run(ctx)
			before, wait, output := a.Replicas.Get(1).Applied(), 61*time.Second, []string{"keeping all of them"}
			switch a.fail(fault); fault {
			case "":
				output = nil
			case "hang":
				a.hang("query")
				output = nil
			case "catch up with 0":
				wait, output = wait+10*time.Second, []string{"this node is behind"}
			}
			a.expect(wait, output...)
			stop()
			a.expect(time.Second)
			a.equal("pruned processors after the fault "+fault, a.Replicas.Get(1).Applied()-before, map[string]int{"": 2}[fault])
		})
	}
}

func TestFollowerWithAFullDiskOnlyReleasesItsBallast(t *testing.T) {
	withServers(t, 3, func(a *virtualServer, others []*virtualServer) {
		a.share(others)
		b := others[0]
		b.Place.Space = diskwatch.OpenSpace(b.Place.Path, 100, 1000)
		b.run(&controller.SpaceWatcher{Place: b.Place, Boundary: b.boundary, Replicas: b.Replicas, Gossip: b.Gossip, Disk: b.condition, Log: b.debugLog()})
		for _, c := range []struct {
			free uint64
			want string
		}{{1000, "[100 0]"}, {49, "[0 1]"}} {
			b.disk.free.Store(c.free)
			b.expect(3 * time.Second)
			ballast, err := os.ReadFile(filepath.Join(b.Place.Path, diskwatch.BallastFile))
			b.must(err)
			b.equal("ballast and announcements", []int{len(ballast), len(b.condition.Changed)}, c.want)
		}

		// The announcement does not fit into the gossip's metadata.
		for info := b.Gossip.Members()[0].Info; b.Gossip.UpdateMeta(info, virtualNetworkID) == nil; {
			info.Hostname += "x"
		}
		b.run(&controller.DiskReporter{Gossip: b.Gossip, Disk: b.condition, Log: b.Log})
		b.expect(0, "cannot gossip")
	})
}
