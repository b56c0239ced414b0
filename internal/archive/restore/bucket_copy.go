package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/archive"
	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

// concurrentReads is how many segments or blobs are downloaded concurrently.
const concurrentReads = 8

// Remote is a continuous backup in a bucket.
type Remote struct {
	Store blob.Archive
	Keys  bucket.Identities
}

// progress describes how much of a backup a bucketCopy has applied.
type progress struct {
	Header   archive.Header // of the base
	State    string         // the directory of the groups' states
	Next     uint64         // the number of the next object of the log
	Position int64          // the copy has everything that was acknowledged before this time

	// Release a032240c did not save the following fields.
	Generation bucket.Generation // of the base
	Written    int64             // the time of the last applied segment; it differs from Position only if clocks do
	Until      int64             // the requested time of an interrupted restore

	Heartbeats bool   // the writer of the last applied object also writes heartbeats
	Erased     uint64 // of the base
}

// bucketCopy is a local copy of a network, which it builds from the objects in a bucket. Between objects,
// its groups are consistent.
type bucketCopy struct {
	Remote
	progress
	options Options
	folder  bucket.Folder
	root    string      // contains the states' directory and the blobs
	blobs   *blob.Store // nil if blobs are only verified
	standby bool        // the copy is saved, so that a later process can continue it
	eager   bool        // blobs are fetched with each object, instead of at the end

	self *identity.Directory
	b    *workspace

	gap       bool          // the log cannot be applied until there is a new base
	claim     bucket.Header // set once the copy has reached a claim
	named     bucket.Base   // the latest base that the log names
	heartbeat bucket.Header // as it was before the log was last listed
	lineage   lineage
	warnings  []string
}

// start loads the latest base that started by the requested time.
func (c *bucketCopy) start(ctx context.Context) error {
	bases, err := c.folder.Bases(ctx)
	if err != nil {
		return err
	}
	base := bucket.Latest(bases, c.options.At)
	if base.Number == 0 {
		return messages.Errorf(messages.NotFound, "restore", "", "the bucket has no base backup from before the requested time")
	}
	err = c.load(ctx, base)
	if errors.Is(err, messages.Invalid) && base != bases[0] {
		return withHint(err, "to restore from the previous base backup and the log, move this object out of the bucket")
	}
	return err
}

// load replaces the copy's states with a base. The old states stay usable until that has succeeded.
func (c *bucketCopy) load(ctx context.Context, base bucket.Base) error {
	return c.loadAnd(ctx, base, func(*bucketCopy) error { return nil })
}

// loadAnd is like load, but also calls prepare before it replaces the states.
func (c *bucketCopy) loadAnd(ctx context.Context, base bucket.Base, prepare func(fresh *bucketCopy) error) error {
	dir, err := os.MkdirTemp(c.root, statePrefix)
	if err != nil {
		return err
	}
	fresh := *c
	fresh.self, fresh.b, fresh.gap, fresh.named = nil, nil, false, bucket.Base{}
	object, err := c.folder.Read(ctx, c.folder.BaseKey(base), c.Keys, func(from io.Reader) error {
		file, err := archive.NewReader(from)
		if err != nil {
			return err
		}
		defer file.Close()
		if err := file.Header.CheckLevel(); err != nil {
			return err
		}
		fresh.progress = progress{Header: file.Header, State: filepath.Base(dir), Next: base.Number, Position: file.Header.Began}
		if err := fresh.open(); err != nil {
			return err
		}
		if err := fresh.b.read(file); err != nil {
			return err
		}
		if err := trust.KeepKeys(dir, file.Keys); err != nil {
			return err
		}
		return fresh.b.fit()
	})
	fresh.Generation, fresh.Heartbeats, fresh.Erased = object.Generation, object.Heartbeat, object.Erased
	if err == nil && c.eager {
		_, err = fresh.completeBlobs(ctx)
	}
	if err == nil {
		err = prepare(&fresh)
	}
	if err == nil {
		err = fresh.save()
	}
	if err != nil {
		return errors.Join(err, fresh.close(), os.RemoveAll(dir))
	}
	old := *c
	if *c = fresh; old.State == "" {
		return nil
	}
	return errors.Join(old.close(), os.RemoveAll(old.stateDir()))
}

func (c *bucketCopy) stateDir() string { return filepath.Join(c.root, c.State) }

// open opens the states' directory.
func (c *bucketCopy) open() (err error) {
	if c.self, err = identity.Open(c.stateDir(), c.options.Name, c.Header.Node); err != nil {
		return err
	}
	if c.b, err = openWorkspace(c.stateDir(), c.self.Identity().Node, c.Header, c.options.Logger); err != nil {
		return err
	}
	c.b.blobs.store, c.b.blobs.held, c.b.blobs.listed = c.blobs, true, map[blob.Hash]bool{}
	return nil
}

func (c *bucketCopy) close() (err error) {
	if c.b != nil {
		err = c.b.close()
	}
	if c.self != nil {
		c.self.Close()
	}
	c.b, c.self = nil, nil
	return err
}

func (c *bucketCopy) until() int64 {
	if c.options.At.IsZero() {
		return math.MaxInt64
	}
	return c.options.At.UnixMicro()
}

// catchUp applies the log up to its end or the requested time. Where the log cannot be applied, it
// continues with a later base if there is one.
func (c *bucketCopy) catchUp(ctx context.Context) (err error) {
	if c.heartbeat, err = c.folder.Heartbeat(ctx); err != nil {
		return err
	}
	if err := c.validate(ctx); err != nil {
		return err
	}
	for {
		failure := c.applyLog(ctx)
		if !c.gap && !bucket.Unusable(failure) && !bucket.WrongKey(failure) {
			return failure
		}
		bases, err := c.folder.Bases(ctx)
		if err != nil {
			return err
		}
		later := bucket.Latest(bases, c.options.At)
		if later.Number < c.Next || later.Number == c.Next && later.Time <= c.Position {
			return withHint(failure, "to restore only the changes before this object, add --at %s", bucket.Format(c.Position))
		}
		if err := c.load(ctx, later); err != nil {
			return err
		}
		if failure != nil {
			c.warnf("%v; continuing with the base backup of %s", failure, bucket.Format(later.Time))
		}
	}
}

func (c *bucketCopy) applyLog(ctx context.Context) error {
	if c.gap || c.Position >= c.until() {
		return nil
	}
	plan, err := c.folder.Plan(ctx, c.applied())
	if err != nil {
		return err
	}
	for s, err := range c.segments(ctx, c.folder, plan.Log) {
		switch {
		case err != nil:
			return err
		case s.object.Kind == bucket.KindClaim:
			c.claim = s.object
			return nil
		case s.object.Kind == bucket.KindStart || s.header.Groups != c.Header.Groups:
			c.gap = true
			return nil
		}
		if err := c.apply(ctx, s); err != nil || c.Position >= c.until() {
			return err
		}
	}
	return cmp.Or(ctx.Err(), plan.Problem)
}

// apply applies the next segment.
func (c *bucketCopy) apply(ctx context.Context, s segment) error {
	if s.header.Network != c.Header.Network || len(s.header.Whole) == 0 || !s.object.Generation.Matches(c.Generation) {
		return bucket.Damaged(c.folder.LogKey(s.number), "it belongs to a different backup")
	}
	for _, r := range s.blobs {
		c.b.blobs.listed[r.Hash] = true
	}
	if c.eager {
		if err := c.fetchBlobs(ctx, s.blobs, true); err != nil {
			return err
		}
	}
	if err := trust.KeepKeys(c.stateDir(), s.keys); err != nil {
		return err
	}
	for i, g := range c.b.groups {
		g.extend(s.entries[i])
		if err := g.applyUntil(c.until(), s.header.Whole[i]); err != nil {
			return err
		}
	}
	if err := c.b.fit(); err != nil {
		return err
	}
	c.Next, c.Position, c.named = c.Next+1, max(c.Position, s.header.Began), s.object.Base
	c.Written, c.Heartbeats = s.object.Time, s.object.Heartbeat
	return nil
}

// checkEnd reports a stop or a gap at the end of the log, and a later base that is missing.
func (c *bucketCopy) checkEnd(ctx context.Context) error {
	if stop, err := c.folder.Stopped(ctx, c.Position); err != nil {
		return err
	} else if stop.Kind != "" && stop.Time < c.until() {
		c.warnf("%s, so later changes are not restored", stop.Ending())
	}
	if c.gap {
		_, last, err := c.folder.Tail(ctx, c.Next)
		if err != nil {
			return err
		}
		c.named = last.Base
	}
	bases, err := c.folder.Bases(ctx)
	if err != nil {
		return err
	}
	missing := c.named.Time > c.Header.Began && c.named.Time <= c.until() && c.named.Number >= bucket.Latest(bases, c.options.At).Number && !slices.Contains(bases, c.named)
	switch {
	case missing && c.gap:
		return bucket.Missing(c.folder.BaseKey(c.named)).WithHint("to restore only the changes before this object, add --at %s", bucket.Format(c.Position))
	case missing:
		c.warnf("%v; an earlier base backup and the log have all of its data", bucket.Missing(c.folder.BaseKey(c.named)))
	case c.gap:
		c.warnf("the backup has a gap after %s, so later changes are not restored", bucket.Format(c.Position))
	case c.truncated() && c.Position < c.until():
		c.warnf("%s", c.truncation())
	}
	return nil
}

func (c *bucketCopy) warnf(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(c.warnings, text) {
		c.warnings = append(c.warnings, text)
	}
}

// withHint adds a hint to an error of the API's type that has none.
func withHint(err error, format string, args ...any) error {
	if e, ok := errors.AsType[*messages.Error](err); ok && e.Hint == "" {
		return e.WithHint(format, args...)
	}
	return err
}

// finish turns the copy into the data directory of a new network.
func (c *bucketCopy) finish(r Restored) (_ Restored, err error) {
	r.Header, r.Node, r.Warnings = c.Header, c.self.Identity().Name, c.warnings
	r.As, r.Known = c.b.latest(), time.UnixMicro(c.Position)
	if r.Calls, err = c.b.calls(); err != nil {
		return r, err
	}
	if c.options.inspect != nil {
		return r, c.options.inspect(c.b, r)
	}
	if err := c.forget(); err != nil {
		return r, err
	}
	err = c.b.bootstrap(c.self, r.Network, c.options.now())
	if err == nil {
		err = c.self.SetNetwork(r.Network)
	}
	if err = errors.Join(err, c.close()); err == nil {
		err = os.Rename(filepath.Join(c.root, blob.Dir), filepath.Join(c.stateDir(), blob.Dir))
	}
	if err == nil {
		err = moveIntoPlace(c.stateDir(), c.options.Dir)
	}
	if err != nil {
		return r, err
	}
	return r, os.RemoveAll(c.root)
}
