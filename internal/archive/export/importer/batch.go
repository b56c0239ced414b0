package importer

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/archive/export"
	"github.com/elasticcode/flow/messages"
)

const (
	batchBytes = 512 << 10
	// BusyTimeout is how long an import waits for an actor's method to complete.
	BusyTimeout = 30 * time.Second
	firstPause  = 20 * time.Millisecond
	maxPause    = 2 * time.Second
)

// mode says how a request treats its actors.
type mode int

const (
	preview mode = iota
	separately
	together
)

// batch has the actors of one request.
type batch struct {
	class  string
	actors []*line
	bytes  int
}

// add appends an actor, and reports whether the batch is full.
func (b *batch) add(l *line) bool {
	b.actors, b.bytes = append(b.actors, l), b.bytes+proto.Size(l.actor)
	return len(b.actors) >= messages.MaxPageRows || b.bytes >= batchBytes
}

func (b *batch) take() (actors []*line) {
	actors, b.actors, b.bytes = b.actors, nil, 0
	return actors
}

// flush sends a batch. It defers the busy actors, and those whose unique value a later actor may release.
func (r *run) flush(ctx context.Context, b *batch) error {
	actors := b.take()
	results, err := r.send(ctx, b.class, actors)
	for i := 0; i < len(results) && err == nil; i++ {
		outcome, later := results[i].Outcome, r.deferred[b.class]
		if outcome != messages.ImportOutcome_IMPORT_BUSY && outcome != messages.ImportOutcome_IMPORT_NOT_UNIQUE {
			r.count(actors[i], results[i])
		} else if later.add(actors[i]) {
			err = r.retry(ctx, later)
		}
	}
	return err
}

// retry sends a batch until each of its actors has a final outcome, or BusyTimeout has passed.
func (r *run) retry(ctx context.Context, b *batch) error {
	for start, pause := time.Now(), firstPause; len(b.actors) > 0; pause = min(2*pause, maxPause) {
		actors, last := b.take(), time.Since(start) >= BusyTimeout
		results, err := r.send(ctx, b.class, actors)
		if err != nil {
			return err
		}
		busy, wrote := false, false
		for _, result := range results {
			busy, wrote = busy || result.Outcome == messages.ImportOutcome_IMPORT_BUSY, wrote || writes(result)
		}
		for i, result := range results {
			waits := result.Outcome == messages.ImportOutcome_IMPORT_BUSY || result.Outcome == messages.ImportOutcome_IMPORT_NOT_UNIQUE
			if waits && (busy || wrote) && !last {
				b.add(actors[i])
			} else {
				r.settle(actors[i], result)
			}
		}
		if busy && !last {
			select {
			case <-time.After(pause):
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
	return nil
}

// send imports actors. It first uploads the blobs of those that a dry run would write.
func (r *run) send(ctx context.Context, class string, actors []*line) ([]*messages.ImportResult, error) {
	if !r.DryRun && !slices.ContainsFunc(actors, func(l *line) bool { return len(l.blobs) > 0 }) {
		return r.request(ctx, class, actors, separately, nil)
	}
	results, err := r.request(ctx, class, actors, preview, nil)
	if err != nil || r.DryRun {
		return results, err
	}
	var written []*line
	var places []int
	for i, result := range results {
		if writes(result) {
			written, places = append(written, actors[i]), append(places, i)
		}
	}
	final, err := r.upload(ctx, class, written, separately)
	for i, result := range final {
		results[places[i]] = result
	}
	return results, err
}

// upload writes actors with their blobs.
func (r *run) upload(ctx context.Context, class string, actors []*line, how mode) ([]*messages.ImportResult, error) {
	var blobs []messages.Reference
	for _, l := range actors {
		blobs = append(blobs, l.blobs...)
	}
	var files []func() (io.ReadCloser, error)
	for _, b := range messages.Distinct(blobs) {
		files = append(files, func() (io.ReadCloser, error) { return r.folder.Open(export.BlobFile(b.Hash)) })
	}
	urls, release, err := r.to.Upload(ctx, files)
	defer release()
	if err != nil {
		return nil, err
	}
	return r.request(ctx, class, actors, how, urls)
}

func (r *run) request(ctx context.Context, class string, actors []*line, how mode, uploads []string) ([]*messages.ImportResult, error) {
	if len(actors) == 0 {
		return nil, nil
	}
	if how != preview {
		if err := r.checkErasures(ctx, class); err != nil {
			return nil, err
		}
	}
	m := &messages.ImportRequest{Class: class, ReplaceUntil: r.ReplaceUntil, DryRun: how == preview, Together: how == together && len(actors) > 1, Uploads: uploads, ImportId: r.id}
	for _, l := range actors {
		m.Actors = append(m.Actors, l.actor)
	}
	response, err := r.to.Import(ctx, m)
	if err != nil {
		return nil, err
	}
	if len(response.Results) != len(actors) {
		return nil, fmt.Errorf("internal error: the network returned %d results for %d actors", len(response.Results), len(actors))
	}
	return response.Results, nil
}
