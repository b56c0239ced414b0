package node

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/internal/archive/restore"
	"github.com/elasticcode/flow/messages"
)

// A restored network has every call before the position that it reports, or the restore is refused.
// Once the network has had time to repair its backup, a restore must succeed and have every call.
func TestRestoreHasEveryCallBeforeItsPosition(t *testing.T) {
	t.Parallel()
	seeds, rounds := uint64(12), 5
	if testing.Short() {
		seeds, rounds = 1, 3
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			d := newBackupDrill(t, seed)
			for range rounds {
				actions := []func(){d.move, d.changeKey, d.changeLeader, d.cutLogs, d.emptyBucket, d.deleteObjects, d.updateStandby, d.updateStandby, d.restore, d.restore}
				for _, i := range d.random.Perm(len(actions)) {
					actions[i]()
					d.work(d.random.IntN(3))
				}
				d.failOver()
			}
		})
	}
}

type acknowledgedCall struct {
	id string
	at time.Time
}

// backupDrill applies faults to the backup of a network and its successors.
type backupDrill struct {
	*backedUp
	random  *rand.Rand
	keys    bucket.Identities
	calls   []acknowledgedCall
	standby string // its directory
	intact  bool   // nothing was deleted since the writer last checked the whole backup
}

func newBackupDrill(t *testing.T, seed uint64) *backupDrill {
	d := &backupDrill{backedUp: newBackedUp(t, 1), random: rand.New(rand.NewPCG(seed, 0)), standby: t.TempDir(), intact: true}
	d.keys = bucket.Identities{d.key}
	d.createEcho()
	d.work(3)
	return d
}

func (b *backedUp) createEcho() {
	b.create(&messages.Object{Name: "echo", Kind: messages.Kind_KIND_PROCESSOR, Spec: &messages.Object_Processor{Processor: &messages.Processor{BuiltinEcho: true, Concurrency: 1}}})
	b.create(&messages.Object{Name: "first", Kind: messages.Kind_KIND_QUEUE, Spec: &messages.Object_Queue{Queue: &messages.Queue{}}})
	b.create(&messages.Object{Name: "echo", Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: &messages.Socket{Queue: "first", Processor: "echo", Task: "echo"}}})
}

// work submits calls, and steps the writer after each.
func (d *backupDrill) work(calls int) {
	d.store.CutDownloads(0)
	for range calls {
		submitted, err := d.client.Submit(d.t.Context(), &messages.RunRequest{Socket: "echo", Data: new("1")})
		d.must(err)
		d.calls = append(d.calls, acknowledgedCall{submitted.Id, d.now()})
		if s := d.step(); s.Problem != "" {
			d.t.Fatal(s.Problem)
		}
	}
}

// move can return to an earlier address of the same network.
func (d *backupDrill) move() {
	d.writer.Leave(d.t.Context(), time.Now(), true)
	d.prefix = fmt.Sprint(d.nodes[0].self.Network(), "-", d.random.IntN(2))
	d.t.Log("moved to", d.prefix)
	d.resetWriter()
	if d.random.IntN(2) == 0 {
		d.work(d.random.IntN(3))
		d.move()
	}
}

func (d *backupDrill) changeKey() {
	key, err := age.GenerateX25519Identity() //nolint:staticcheck // age-keygen creates such keys
	d.must(err)
	d.key, d.keys = key, append(d.keys, key)
	d.resetWriter()
}

func (d *backupDrill) changeLeader() { d.writer = d.newWriter() }

func (d *backupDrill) cutLogs() { d.logsCut.Store(true) }

func (d *backupDrill) emptyBucket() { d.remove("") }

func (d *backupDrill) deleteObjects() {
	choices := []string{"/base/", "/log/"}
	if keys := d.store.Keys(d.prefix + "/" + d.nodes[0].self.Network()); len(keys) > 0 {
		choices = append(choices, keys[len(keys)-1], keys[d.random.IntN(len(keys))])
	}
	d.remove(choices[d.random.IntN(len(choices))])
}

func (d *backupDrill) remove(containing string) {
	d.t.Logf("deleted the keys with %q", containing)
	d.store.Remove(containing)
	d.intact = false
}

// flakyRemote drops up to two downloads.
func (d *backupDrill) flakyRemote() restore.Remote {
	d.store.CutDownloads(d.random.IntN(3))
	return restore.Remote{Store: d.open(d.prefix + "/" + d.nodes[0].self.Network()), Keys: d.keys}
}

// before returns the calls that were acknowledged before a time.
func (d *backupDrill) before(position time.Time) []acknowledgedCall {
	return slices.DeleteFunc(slices.Clone(d.calls), func(c acknowledgedCall) bool { return !c.at.Before(position) })
}

// check compares a reader's outcome with the writer's status, and reports whether the reader succeeded.
func (d *backupDrill) check(position time.Time, err error) bool {
	d.t.Helper()
	s := d.writer.Status()
	d.t.Logf("read %d of %d calls: %v", len(d.before(position)), len(d.calls), err)
	switch promised := d.intact && s.State == messages.BackupCurrent; {
	case err != nil && (promised || !bucket.Unusable(err) && !errors.Is(err, messages.Conflict)):
		d.t.Fatalf("%v; the backup's status is %v", err, s)
	case promised && len(d.before(position)) < len(d.before(time.UnixMicro(s.Position))):
		d.t.Fatalf("the position is %d, but the backup's status is %v", position.UnixMicro(), s)
	}
	return err == nil
}

func (d *backupDrill) updateStandby() {
	status, err := d.follow(d.flakyRemote(), d.standby)
	d.check(status.Position, err)
}

func (d *backupDrill) restore() {
	r, err := d.flakyRemote().Restore(d.t.Context(), restore.Options{Dir: d.t.TempDir()})
	if d.check(r.Known, err) && int(r.Calls.Total) != len(d.before(r.Known)) {
		d.t.Fatalf("restored %d calls, want %d", r.Calls.Total, len(d.before(r.Known)))
	}
}

// repair lets a new leader check the whole backup, as every leader does hourly.
func (d *backupDrill) repair() {
	d.changeLeader()
	d.work(4)
	if d.intact = true; d.writer.Status().State != messages.BackupCurrent {
		d.t.Fatalf("the backup was not repaired: %v", d.writer.Status())
	}
}

// failOver promotes the standby, and continues with the new network.
func (d *backupDrill) failOver() {
	if d.random.IntN(2) == 0 {
		d.repair()
	}
	r, err := d.promote(d.flakyRemote(), restore.Options{Dir: d.standby})
	if !d.check(r.Known, err) {
		d.repair()
		d.failOver()
		return
	}
	if s := d.step(); s.SupersededBy != r.Network {
		d.t.Fatalf("the old network did not find the claim: %v", s)
	}
	d.world, d.calls = startOn(d.t, d.standby, "first"), d.before(r.Known)
	for _, c := range d.calls {
		_, err := d.client.GetCall(d.t.Context(), c.id, false)
		d.must(err)
	}
	d.standby, d.intact = d.t.TempDir(), true
	d.resetWriter()
	d.work(3)
}
