package node

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"lukechampine.com/blake3"

	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/internal/archive/restore"
	"github.com/elasticcode/flow/internal/blob/s3store/s3test"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/messages"
)

// The delays that the manual promises.
const (
	promisedDelay     = 3 * time.Minute
	promisedBlobDelay = time.Hour
)

// While the writer or a standby claims health, a real restore has every call that was acknowledged three
// minutes earlier. Each seed runs a network, its recovery and its promoted standby.
func TestRestoresConfirmEveryClaimOfHealth(t *testing.T) {
	t.Parallel()
	seeds := uint64(3)
	if testing.Short() {
		seeds = 1
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { runHealthDrill(t, seed) })
	}
}

type healthDrill struct {
	*backupDrill
	followed     string    // the standby's address
	excusedUntil time.Time // until then, the writer need not have noticed a missing object
	blobs        int
}

func runHealthDrill(t *testing.T, seed uint64) {
	const pageSize = 4
	d := &healthDrill{backupDrill: &backupDrill{backedUp: &backedUp{store: s3test.Start(), prefix: "flow"}, random: rand.New(rand.NewPCG(seed, 1)), standby: t.TempDir()}}
	t.Cleanup(d.store.Close)
	d.store.OverlapListings(pageSize)
	faults := d.faults()
	names := slices.Sorted(maps.Keys(faults))
	d.random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	shares, data := slices.Collect(slices.Chunk(names, (len(names)+2)/3)), t.TempDir()

	// live runs a network with its share of the faults. Its node stops with the subtest.
	live := func(name string, start, end func()) {
		if !t.Run(name, func(t *testing.T) {
			d.world = readyWorld(t, 1, func(c *config.Config) { c.Data = data })
			start()
			for _, c := range d.calls {
				_, err := d.client.GetCall(t.Context(), c.id, false)
				d.must(err)
			}
			d.heal()
			for _, fault := range shares[0] {
				t.Log("fault:", fault)
				d.endure(faults[fault])
			}
			end()
		}) {
			t.FailNow()
		}
		shares = shares[1:]
	}
	live("original", func() {
		d.changeKey()
		d.createEcho()
		for range pageSize + 1 {
			d.addBlob()
		}
	}, func() {})
	if _, err := restore.Recover(restore.Survivors{Dir: data, Do: true}); err != nil {
		t.Fatal(err)
	}
	live("recovered", func() {
		d.resetWriter()
		d.work(2)
		if d.standbyIsHealthy() {
			d.t.Error("the standby is up to date, although its network has a descendant")
		}
		d.standby = t.TempDir()
	}, func() {
		d.ahead.Add(int64(2 * promisedDelay)) // the region is lost
		r, err := d.promote(d.at(d.followed), restore.Options{Dir: d.standby, Now: d.now})
		d.must(err)
		if !strings.Contains(fmt.Sprint(r.Warnings), "last wrote") {
			d.t.Errorf("the promotion warns %q", r.Warnings)
		}
		d.store.Remove(d.address() + "/")
		if d.changeLeader(); d.step().SupersededBy != r.Network {
			d.t.Error("the claim was deleted with the folder")
		}
		data, d.standby = d.standby, t.TempDir()
	})
	live("promoted", d.resetWriter, func() {})
}

// faults returns functions that inject a fault, and return how long the writer may take to notice it.
func (d *healthDrill) faults() map[string]func() time.Duration {
	keys := func(folder string) []string { return d.store.Keys(d.address() + folder) }
	lose := func(text string) time.Duration { d.remove(text); return promisedDelay }
	return map[string]func() time.Duration{
		"hole in the log": func() time.Duration {
			d.work(3)
			log := keys("/log/")
			return lose(log[len(log)-2-d.random.IntN(2)])
		},
		"no bases":     func() time.Duration { return lose("/base/") },
		"empty bucket": func() time.Duration { return lose("") },
		"back in time": func() time.Duration {
			rollBack := d.store.Snapshot()
			d.work(2)
			d.standbyIsHealthy()
			rollBack()
			return promisedDelay
		},
		"blob of the last page": func() time.Duration {
			hash, _, _ := strings.Cut(slices.Max(keys("/blobs/")), ".")
			d.remove(hash)
			return promisedBlobDelay
		},
		"blob of a segment": func() time.Duration {
			added := d.addBlob()
			d.work(2)
			d.remove(fmt.Sprintf("/blobs/%x", added))
			return promisedBlobDelay
		},
		"rotated key": func() time.Duration { d.changeKey(); return 0 },
		"cut logs":    func() time.Duration { d.cutLogs(); d.work(1); return 0 },
		"move without a stop": func() time.Duration {
			d.prefix += "-moved"
			d.resetWriter()
			d.work(1)
			return 0
		},
	}
}

func (d *healthDrill) addBlob() [32]byte {
	d.blobs++
	_, data := d.upload(fmt.Sprint(d.blobs))
	return blake3.Sum256(data)
}

func (d *healthDrill) address() string { return d.prefix + "/" + d.nodes[0].self.Network() }

func (d *healthDrill) at(address string) restore.Remote {
	return restore.Remote{Store: d.open(address), Keys: d.keys}
}

// endure checks the claims until a fault must have been noticed. Usually, the writer cannot repair the
// backup meanwhile.
func (d *healthDrill) endure(fault func() time.Duration) {
	delay := fault()
	d.excusedUntil = d.now().Add(delay)
	if d.random.IntN(4) > 0 {
		d.store.SetOverride(func(r *http.Request) int {
			if r.Method == http.MethodPut && strings.Contains(r.URL.Path, "/base/") {
				return http.StatusForbidden
			}
			return 0
		})
	}
	if d.random.IntN(4) == 0 {
		d.changeLeader()
	}
	d.ahead.Add(int64(max(delay-promisedDelay, 0)))
	for range promisedDelay / time.Minute {
		d.passMinute()
		d.writerIsHealthy()
		d.standbyIsHealthy()
	}
	d.store.SetOverride(nil)
	d.heal()
}

// heal requires both claims to return, so that the drill cannot pass without any.
func (d *healthDrill) heal() {
	d.followed = d.address()
	d.passMinute()
	if !d.writerIsHealthy() || !d.standbyIsHealthy() {
		d.t.Fatalf("the backup or the standby did not become healthy: %v", d.writer.Status())
	}
}

func (d *healthDrill) passMinute() {
	if d.random.IntN(2) == 0 {
		submitted, err := d.client.Submit(d.t.Context(), &messages.RunRequest{Socket: "echo", Data: new("1")})
		d.must(err)
		d.calls = append(d.calls, acknowledgedCall{submitted.Id, d.now()})
	}
	for range 3 {
		d.ahead.Add(int64(time.Minute / 3))
		d.step()
	}
}

func (d *healthDrill) confirm(claimant string, r restore.Restored, err error) {
	if due := len(d.before(d.now().Add(-promisedDelay))); err != nil || int(r.Calls.Total) < due || len(r.LostBlobs.Blobs) > 0 {
		d.t.Fatalf("the %s claims health, but a restore has %d of %d calls, and lacks %d blobs: %v", claimant, r.Calls.Total, due, len(r.LostBlobs.Blobs), err)
	}
}

// writerIsHealthy returns the writer's claim, and confirms it with a restore from the bucket.
func (d *healthDrill) writerIsHealthy() bool {
	healthy := d.writer.Status().State == messages.BackupCurrent
	if healthy && !d.now().Before(d.excusedUntil) {
		r, err := d.at(d.address()).Restore(d.t.Context(), restore.Options{Dir: d.t.TempDir()})
		d.confirm("writer", r, err)
	}
	return healthy
}

// standbyIsHealthy returns the standby's claim, and confirms it by promoting a copy without the bucket.
func (d *healthDrill) standbyIsHealthy() bool {
	s, err := d.follow(d.at(d.followed), d.standby)
	if !bucket.Unusable(err) {
		d.must(err)
	}
	if err != nil || s.Waiting || s.Stopped != "" || s.Stale != "" {
		d.t.Logf("the standby reports %+v: %v", s, err)
		return false
	}
	dir := d.t.TempDir()
	d.must(os.CopyFS(dir, os.DirFS(d.standby)))
	r, err := d.promote(restore.Remote{}, restore.Options{Dir: dir})
	d.confirm("standby", r, err)
	return true
}

func TestStandbyDistinguishesIdleFromSilent(t *testing.T) {
	t.Parallel()
	b, dir := newBackedUp(t, 1), t.TempDir()
	wantStale := func(dir, want string) {
		t.Helper()
		if s, err := b.follow(b.remote(), dir); err != nil || !strings.Contains(s.Stale, want) || want == "" && s.Stale != "" {
			t.Errorf("the standby reports %q, want %q: %v", s.Stale, want, err)
		}
	}
	b.add("a", "b", "c")
	b.ahead.Add(int64(time.Hour))
	wantStale(dir, "last wrote")
	b.step()
	wantStale(dir, "")

	rollBack := b.store.Snapshot()
	b.store.Remove(slices.Max(b.store.Keys("/log/")))
	wantStale(t.TempDir(), "lacks its changes")
	if r, err := b.remote().Restore(t.Context(), restore.Options{Dir: t.TempDir()}); !strings.Contains(fmt.Sprint(r.Warnings), "lacks its changes") {
		t.Errorf("a restore without the last object warns %q: %v", r.Warnings, err)
	}
	rollBack()

	b.ahead.Add(int64(time.Hour))
	b.store.Remove("/alive")
	wantStale(dir, "last wrote")
	b.removeGenerations(dir) // an earlier release writes nothing while it is idle
	wantStale(dir, "")
}
