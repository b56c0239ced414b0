//go:build e2e

package damage

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/sim/chaos"
)

// victim is a server whose files are damaged.
type victim struct {
	*server
	path     string
	original tree // the path's content before the damage, or nil if it cannot be put back
	damaged  tree // its content after the damage
	stores   tree // the stores before the latest start
	verified bool // its files have passed a check since the damage
	undone   bool
}

// trial is one run of a case.
type trial struct {
	*network
	c       testCase
	saved   *savedNetwork
	victims []*victim
	intact  []*server
	absent  []*server // the intact servers that the test has killed
	erased  bool
}

func runCase(t *testing.T, c testCase, saved *savedNetwork) {
	r := &trial{network: newNetwork(t, c.layout), c: c, saved: saved}
	r.ledger, r.invariants = ledger{slices.Clone(saved.writes), saved.erasable}, r.checkServers
	r.join(r.servers...)
	for i, s := range r.servers {
		r.must(saved.files[i].write(s.dir()))
	}
	r.chooseVictims(saved.leader)
	// A second victim does not scrub, so its damage stays unnoticed until something reads it.
	scrubbing, electedLater := []*server{r.victims[0].server}, c.timing == "running" && c.sequel != "lag" && !c.hasTwoVictims()
	if electedLater {
		scrubbing = r.servers
	}
	for _, s := range scrubbing {
		s.Env, s.Flags = append(s.Env, "FLOW_TEST_SCRUB_DELAY=1s"), append(s.Flags, "--log-level", "debug")
	}
	switch {
	case c.kind == "diverge":
		r.divergeWhileAPeerIsAbsent()
	case c.sequel == "lag":
		r.damageWhileAPeerLags()
	case c.timing == "running":
		r.startAll()
		r.await("the undamaged network", r.ready)
		r.writeBatch(r.servers[0])
		if electedLater {
			r.chooseVictims(r.leader())
		}
		r.damage()
		r.awaitScrub()
	default:
		r.damage()
		r.startAll()
		r.awaitReaction()
	}
	r.runSequel()
	r.awaitRecovery()
}

// chooseVictims chooses among the servers that have a path with the pattern. It prefers those with the
// case's roles.
func (r *trial) chooseVictims(leaderName string) {
	r.victims, r.intact = nil, r.except()
	for role := range strings.SplitSeq(r.c.victims, "+") {
		candidates := slices.DeleteFunc(slices.Clone(r.intact), func(s *server) bool {
			return r.saved.files[slices.Index(r.servers, s)].byPattern()[r.c.pattern] == nil
		})
		if len(candidates) == 0 {
			break
		}
		chosen := candidates[max(0, slices.IndexFunc(candidates, func(s *server) bool {
			founder, leader := s.Name == r.saved.founder, s.Name == leaderName
			return map[string]bool{"founder": founder, "leader": leader, "follower": !founder && !leader}[role]
		}))]
		r.victims = append(r.victims, &victim{server: chosen})
		r.intact = slices.DeleteFunc(r.intact, func(s *server) bool { return s == chosen })
	}
	if len(r.victims) == 0 {
		r.t.Fatalf("no server has a path like %s", r.c.pattern)
	}
}

// damage applies the fault to the largest path with the pattern, or to a random one.
func (r *trial) damage() {
	for _, v := range r.victims {
		folder, _, _ := strings.Cut(r.c.pattern, "/")
		if strings.Contains(folder, "N") { // a number, so the real name differs
			folder = "."
		}
		random, files := rand.New(rand.NewPCG(r.c.seed(), 0)), r.read(v.server, folder)
		paths := files.byPattern()[r.c.pattern]
		if len(paths) == 0 {
			r.t.Logf("%s has deleted its paths like %s", v.Name, r.c.pattern)
			continue
		}
		v.path = slices.MaxFunc(paths, func(a, b string) int {
			return cmp.Compare(files.below(a).writtenBytes(), files.below(b).writtenBytes())
		})
		if r.c.position == "random" || installedCode.MatchString(v.path) {
			v.path = paths[random.IntN(len(paths))]
		}
		if v.exited() || !inStore(v.path) {
			v.original = files.below(v.path)
		}
		r.t.Logf("damaging %s of %s", v.path, v.Name)
		older := r.saved.older[slices.Index(r.servers, v.server)]
		if err := r.c.apply(v.dir(), v.path, files[v.path], older, random); v.exited() || !errors.Is(err, fs.ErrNotExist) {
			r.must(err)
		}
		v.damaged = r.read(v.server, v.path)
	}
	if r.c.sequel == "power" && r.c.timing == "running" && inStore(r.c.pattern) && r.c.kind != "none" && !r.hasIntactQuorum() {
		r.writes = r.writes[:len(r.saved.writes)] // the others may be from the last second before the power loss
	}
}

func (r *trial) startAll() {
	r.start(r.intact...)
	for _, v := range r.victims {
		r.startVictim(v)
	}
}

func (r *trial) startVictim(v *victim) {
	v.stores = r.readStores(v)
	r.start(v.server)
}

// damageWhileAPeerLags leaves the victim as the only running server that has the latest writes.
func (r *trial) damageWhileAPeerLags() {
	v, current, lagging := r.victims[0], r.intact[0], r.intact[1]
	if r.c.history == "released" {
		r.install(chaos.LastRelease(r.t))
	}
	r.startAll()
	r.await("the undamaged network", r.ready)
	r.absent = r.intact
	kill(lagging)
	r.writeBatch(current)
	kill(current, v.server)
	if r.c.history == "released" {
		r.dropReplicaLists() // the last release has written them again
	}
	r.install(chaos.Bin(r.t))
	if r.c.timing == "running" { // the restart empties the victim's caches
		r.start(current, v.server)
		r.await("a bare quorum", func() error { return cmp.Or(r.writeOnce(v.server), r.readBack(v.server)) })
		kill(current)
		r.damage()
	} else {
		r.damage()
		r.startVictim(v)
	}
	r.start(lagging)
	r.absent = []*server{current}
	// These two may wait for the third, unless the damage is only in a log entry that was applied.
	mustServe := r.c.kind == "none" || r.c.timing == "running" && r.c.fault == fault{"flip", "call"} && filepath.Ext(v.path) == ".wal" && r.erasable != ""
	watched := time.Now().Add(8 * time.Second)
	r.await("the victim and the lagging server to serve", func() error {
		if err := cmp.Or(r.readBack(v.server), r.readBack(lagging)); mustServe || !v.isDown() && time.Now().Before(watched) {
			return err
		}
		return nil
	})
	r.start(current)
	r.absent = nil
}

func (r *trial) runSequel() {
	switch r.c.sequel {
	case "restart", "move":
		for _, v := range r.victims {
			r.stopVictim(v, func() { v.Stop() })
			if r.c.sequel == "move" {
				moved := filepath.Join(v.machine.Dir, "moved", "data")
				r.must(errors.Join(os.Mkdir(filepath.Dir(moved), 0o700), os.Rename(v.dir(), moved), os.RemoveAll(filepath.Dir(v.dir()))))
				v.Data, v.verified = moved, v.verified && inStore(v.path)
			}
			r.startVictim(v)
		}
	case "power":
		kill(r.intact...)
		for _, v := range r.victims {
			r.stopVictim(v, v.Kill)
			r.dropUnsynced(v)
		}
		r.startAll()
	case "advice":
		r.repairAllAtOnce()
	case "repairs":
		r.repairWithoutAdvice()
	}
}

// dropUnsynced empties the records of log ends that a victim has written, because it never syncs them.
// TestPowerLossKeepsWhatWasAccepted traces the real syncs, which is too slow for hundreds of cases.
func (r *trial) dropUnsynced(v *victim) {
	for path, f := range r.readStores(v) {
		if filepath.Base(path) == "end" && !f.equal(v.stores[path]) {
			r.must(os.Truncate(filepath.Join(v.dir(), path), 0))
		}
	}
}

func (r *trial) stopVictim(v *victim, stop func()) {
	wasDown := v.isDown()
	if stop(); wasDown {
		r.checkRefusal(v)
	}
}

// canUndo reports whether the original is still valid. That of a store's file is not, once the server has
// accepted the damaged one and written to it.
func (r *trial) canUndo(v *victim) bool {
	return v.original != nil && (!inStore(v.path) || maps.EqualFunc(v.damaged, r.read(v.server, v.path), file.equal))
}

// undo puts back what was damaged, unless a repair has replaced the victim's files.
func (r *trial) undo(v *victim) {
	r.stopVictim(v, v.Kill)
	if !v.beganRepair() {
		r.t.Logf("putting back %s of %s", v.path, v.Name)
		r.must(errors.Join(os.RemoveAll(filepath.Join(v.dir(), v.path)), v.original.write(v.dir())))
	}
	v.undone = true
	r.startVictim(v)
}

// reinstallCode follows the manual. Installed code has no checksums, so its damage only makes builds or
// calls fail.
func (r *trial) reinstallCode(v *victim) {
	v.Stop()
	r.must(os.RemoveAll(filepath.Join(v.dir(), "source")))
	v.undone = true
	r.startVictim(v)
}
