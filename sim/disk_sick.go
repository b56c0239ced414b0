package sim

import (
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/sim/twin"
)

// sickness is what is wrong with a disk. The zero value is a good one.
type sickness struct {
	dead     bool  // every operation below dataDir fails
	badSyncs int   // so many syncs fail; what they should have written never gets there, whatever later ones say
	lag      int64 // how long a sync takes, in ns
	full     bool  // less is free than nodes keep in reserve

	hungUntil    int64  // no sync returns before this time
	limitedUntil int64  // until this time, writes use up free
	free         int64  // bytes
	exhausted    func() // called when a write fails for lack of space
}

const (
	// byteWeight is how much space a written byte uses, so that a short run can fill a disk.
	byteWeight = 2048
	// exitTime is how long a node may take to exit once it has decided to.
	exitTime = 2 * time.Second
)

func (d *disk) recentlyHung() bool { return d.now() < d.hungUntil+int64(exitTime) }

func (d *disk) limited() bool { return d.now() < d.limitedUntil }

// allocate uses the space for a file's growth, and reports whether there was enough.
func (d *disk) allocate(name string, growth int) bool {
	if growth <= 0 || !d.limited() || !strings.HasPrefix(name, dataDir+"/") {
		return true
	}
	if d.free = max(0, d.free-int64(growth)*byteWeight); d.free == 0 {
		d.exhausted()
	}
	return d.free > 0
}

// dataDir is what a disk is for. The rest, as the program itself, is elsewhere.
const dataDir = "data"

// fails says whether an operation on a file fails.
func (d *disk) fails(name string) bool { return d.dead && strings.HasPrefix(name, dataDir+"/") }

// failsToSync fails a sync that is to fail, and dooms what it should have
// written: the system takes it to be on the disk from now on.
func (d *disk) failsToSync(i *inode) bool {
	if d.badSyncs == 0 || len(i.pending) == 0 {
		return false
	}
	d.badSyncs--
	for n := range i.pending {
		i.pending[n].doomed = true
	}
	return true
}

// doomed says whether the disk lacks what no sync will write any more.
func (d *disk) doomed() bool {
	for _, i := range d.inodes {
		if slices.ContainsFunc(i.pending, func(c change) bool { return c.doomed }) {
			return true
		}
	}
	return false
}

// aging tells how much of a file was synced some time ago.
type aging struct {
	since int64 // when size was synced
	size  int
	old   int // what was synced oldAge before that, at least
}

// oldAge is how long ago data was written, at least, that rots: the high-water
// mark of a log lags up to a second behind, and what is lost above it looks like
// a torn write.
const oldAge = 3 * time.Second

func (a *aging) grow(size int, now int64) {
	if now-a.since >= int64(oldAge) {
		a.old, a.size, a.since = min(a.size, size), size, now
	}
	a.old = min(a.old, size)
}

// rots are the files that hold something old.
func (d *disk) rots() (names []string) {
	for _, name := range d.names() {
		if i := d.inodes[name]; strings.HasPrefix(name, dataDir+"/") && !i.dir && i.rotten() > 0 {
			names = append(names, name)
		}
	}
	return names
}

// rotten is how much of a file may rot: all that is old.
func (i *inode) rotten() int { return min(i.old, len(i.data)) }

// Ways in which old data becomes other data.
const (
	rotBit       = iota // one bit is another
	rotMisplaced        // a write that belongs elsewhere hit it
	rotErased           // a sector is zeros
	rotWays
)

// Ways in which a replica loses data of any age.
const (
	rotNewest  = rotWays + iota // the last record of a log is zeros
	rotMissing                  // a file or a replica's folder is gone
)

// writeBack makes all writes durable, so that the next crash is only that of a process.
func (d *disk) writeBack() {
	for _, i := range d.inodes {
		i.sync(d.now())
	}
}

// rotReplica is rot for rotNewest and rotMissing.
func (d *disk) rotReplica(rng *rand.Rand, way int) string {
	logs := d.logs("*")
	if len(logs) == 0 {
		return ""
	}
	log := logs[rng.IntN(len(logs))]
	if way == rotNewest {
		from, to := twin.LastRecord(d.inodes[log].data)
		clear(d.inodes[log].data[from:to])
		return log
	}
	within := func(name, dir string) bool { return strings.HasPrefix(name+"/", dir+"/") }
	names := without(d.names(), func(name string) bool { return !within(name, path.Dir(log)) })
	gone := names[rng.IntN(len(names))]
	maps.DeleteFunc(d.inodes, func(name string, _ *inode) bool { return within(name, gone) })
	return gone
}

// rot damages one file, and names it; empty: there is none that is old.
func (d *disk) rot(rng *rand.Rand, way int) string {
	if way >= rotWays {
		return d.rotReplica(rng, way)
	}
	if blobs := d.children(path.Clean(heldBlobs)); len(blobs) > 0 && rng.IntN(2) == 0 { // damage all, so that some are read
		for _, name := range blobs {
			if data := d.inodes[heldBlobs+name].data; len(data) > 0 {
				data[rng.IntN(len(data))] ^= 1
			}
		}
		return heldBlobs
	}
	names := d.rots()
	if len(names) == 0 {
		return ""
	}
	name := names[rng.IntN(len(names))]
	i := d.inodes[name]
	at := rng.IntN(i.rotten())
	switch way {
	case rotBit:
		i.data[at] ^= 1 << rng.IntN(8)
	case rotMisplaced:
		other := d.inodes[names[rng.IntN(len(names))]].data
		from := rng.IntN(len(other))
		copy(i.data[at:i.rotten()], other[from:min(from+sector, len(other))])
	case rotErased:
		clear(i.data[at:min(at+sector, i.rotten())])
	}
	return name
}

// wipe takes everything away.
func (d *disk) wipe() {
	fresh := newDisk()
	d.inodes, d.last = fresh.inodes, fresh.last
}
