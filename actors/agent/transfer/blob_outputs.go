package transfer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

// Importer stores the blobs and large values of outcomes and items in one partition.
type Importer struct {
	ctx    context.Context // ends when the node stops
	group  messages.GroupID
	values Values
	blobs  Blobs
}

// NewImporter returns the importer for a partition. It retries transfers until ctx ends.
func NewImporter(ctx context.Context, group messages.GroupID, values Values, blobs Blobs) *Importer {
	return &Importer{ctx, group, values, blobs}
}

// AttemptBlobs is what an agent needs to import the handles in a worker's outcome, items or checkpoints.
type AttemptBlobs struct {
	Ctx       context.Context // the attempt's lifetime
	Call      messages.CallID
	Processor string                        // the ID of the call's processor
	Named     []messages.Reference          // by the call's arguments, inputs and state, so the partition has them
	Restored  []messages.Reference          // by the checkpoint that the attempt resumed from, which it may have replaced
	Staged    map[string]messages.Reference // by URL
	Artifacts []byte                        // as the worker sent them
	Err       error                         // as in Done.BlobError
	brought   []messages.Large              // to the partition so far
	Stopped   bool                          // the attempt did not complete, so it only has artifacts
}

// NeedsImport reports whether a worker's JSON may name a stored blob, or must be rejected. A
// partition checks the encoding of the values in a command, but not that of large values.
func NeedsImport(text []byte) bool {
	return !utf8.Valid(text) ||
		messages.HasHandles(text) && (bytes.Contains(text, []byte(messages.BlobPath)) || bytes.Contains(text, []byte(`"`+messages.NewBlobURL)) ||
			bytes.Contains(text, []byte(`\u00`)) || bytes.Contains(text, []byte(`\/`)))
}

// HasImports reports whether NeedsImport is true for any value of an outcome.
func HasImports(c *messages.Complete) (needed bool) {
	eachValue(c, func(place *[]byte) { needed = needed || NeedsImport(*place) })
	return needed
}

// eachValue calls f for each value of an unresolved outcome that may contain stored blobs.
func eachValue(c *messages.Complete, f func(place *[]byte)) {
	f(&c.Result)
	f(&c.Output)
	f(&c.Workflow)
	if c.Changes != nil {
		f(&c.Changes.State)
		for i := range c.Changes.Items {
			f(&c.Changes.Items[i])
		}
	}
	for _, r := range c.Routed {
		f(&r.Value)
	}
	for _, m := range c.Members {
		f(&m.Result)
	}
	for _, r := range c.Changes.GetRequests() {
		f(&r.Workflow)
	}
	for _, place := range requested(c) {
		f(place)
	}
}

// handlesIn returns the URLs of the stored blobs that a worker's JSON names.
func handlesIn(text []byte) (urls []string, err error) {
	if !utf8.Valid(text) {
		return nil, messages.Errorf(messages.Invalid, "read value", "", "the value is not valid UTF-8")
	}
	_, err = messages.ImportBlobs(text, func(h messages.Handle) (messages.Reference, error) {
		urls = append(urls, h.URL)
		return messages.Reference{}, nil
	})
	return urls, err
}

// StoreBlobs imports the handles in an outcome, and makes their blobs durable in the partition. If
// that is impossible, it replaces the outcome with a failure.
func (s *Importer) StoreBlobs(c *messages.Complete, b *AttemptBlobs) {
	var places []*[]byte
	eachValue(c, func(place *[]byte) { places = append(places, place) })
	problem := stagingError(b.Err)
	if problem == nil {
		problem = s.importValues(b, places)
	}
	// Artifacts are retained even if the attempt fails, but do not wait for disk space a second time.
	if len(b.Artifacts) > 0 && (problem == nil || problem.Kind != messages.FailureNoSpace) {
		if failed := s.importArtifacts(c, b); problem == nil {
			problem = failed
		}
	}
	if problem != nil {
		problem.Replace(c)
	}
}

// importArtifacts validates and stores an attempt's artifacts.
func (s *Importer) importArtifacts(c *messages.Complete, b *AttemptBlobs) *AttemptError {
	var byName map[string]messages.Handle
	if json.Unmarshal(b.Artifacts, &byName) != nil {
		return BadResult(errors.New("internal error: the worker sent an invalid list of artifacts"))
	}
	if len(byName) == 0 {
		return nil
	}
	text, _ := json.Marshal(byName) // handles always have a JSON form
	if len(byName) > messages.MaxArtifacts || len(text) > messages.MaxInline/4 {
		return tooLarge(fmt.Errorf("the call has too many artifacts, or their names are too long (limit %d artifacts)", messages.MaxArtifacts))
	}
	if problem := s.importValues(b, []*[]byte{&text}); problem != nil {
		return problem
	}
	if len(messages.BlobsIn(text)) != len(byName) {
		return BadResult(errors.New("internal error: the worker reported an artifact (output file) that was not stored"))
	}
	c.Artifacts = text
	return nil
}

// importValues replaces the handles in values with stored handles, and brings their blobs.
func (s *Importer) importValues(b *AttemptBlobs, places []*[]byte) *AttemptError {
	refs := map[string]messages.Reference{}
	for _, place := range places {
		urls, err := handlesIn(*place)
		if errors.Is(err, messages.Exhausted) {
			return tooLarge(err)
		} else if err != nil {
			return BadResult(err)
		}
		for _, url := range urls {
			refs[url] = messages.Reference{}
		}
	}
	if len(refs) == 0 {
		return nil
	}
	missing, err := s.resolveHandles(b, refs)
	if err != nil {
		return BadResult(err)
	}
	for _, place := range places {
		*place, _ = messages.ImportBlobs(*place, func(h messages.Handle) (messages.Reference, error) { return refs[h.URL], nil }) // handlesIn has checked it
		if len(*place) > messages.MaxValue {
			return tooLarge(fmt.Errorf("a value that the function produced is too large: %d bytes of JSON, not counting file contents (limit %d)", len(*place), messages.MaxValue))
		}
	}
	if len(missing) == 0 {
		return nil
	}
	// Bring keeps only its own blobs from expiring, so it must include those of the result while it
	// transfers large artifacts.
	missing = slices.Concat(b.brought, missing)
	if err := s.bringBlobs(b, missing); err != nil {
		return transferError(err)
	}
	b.brought = missing
	return nil
}

// bringBlobs makes blobs durable in the partition. A stopped attempt gets one try, so that a full disk or
// an outage cannot delay a cancellation or a retry.
func (s *Importer) bringBlobs(b *AttemptBlobs, blobs []messages.Large) error {
	transfer := func() error { return s.values.Bring(b.Ctx, s.group, false, blobs) }
	if b.Stopped {
		return transfer()
	}
	return awaitSpace(b.Ctx, transfer, s.isRunning)
}

func (s *Importer) isRunning() bool { return s.ctx.Err() == nil }

// resolveHandles sets the blob of each URL in refs. It returns those that the partition may lack.
func (s *Importer) resolveHandles(b *AttemptBlobs, refs map[string]messages.Reference) (missing []messages.Large, err error) {
	named := make(map[blob.Hash]messages.Reference, len(b.Named))
	for _, r := range b.Named {
		named[r.Hash] = r
	}
	restored := make(map[blob.Hash]messages.Reference, len(b.Restored))
	for _, r := range b.Restored {
		restored[r.Hash] = r
	}
	var foreign []string
	for _, url := range slices.Sorted(maps.Keys(refs)) {
		_, hash, valid := messages.ParseBlobURL(url)
		if r, ok := b.Staged[url]; ok {
			refs[url], missing = r, append(missing, messages.Large{Reference: r})
		} else if r, ok := named[hash]; ok && valid {
			refs[url] = r
		} else if r, ok := restored[hash]; ok && valid {
			refs[url], missing = r, append(missing, messages.Large{Reference: r})
		} else if strings.HasPrefix(url, messages.NewBlobURL) {
			return nil, fmt.Errorf("internal error: the worker did not send the data of blob %.40q", url)
		} else {
			foreign = append(foreign, url)
		}
	}
	for urls := range slices.Chunk(foreign, messages.MaxBlobBatch) {
		allowed, err := s.allow(b, urls)
		if err != nil {
			return nil, err
		}
		for i, r := range allowed {
			refs[urls[i]], missing = r, append(missing, messages.Large{Reference: r})
		}
	}
	return missing, nil
}

// allow checks that a call may name the blobs of other calls. It retries after temporary errors.
func (s *Importer) allow(b *AttemptBlobs, urls []string) ([]messages.Reference, error) {
	for pause := actors.FirstRetryPause; ; pause = min(2*pause, actors.MaxRetryPause) {
		ctx, cancel := context.WithTimeout(b.Ctx, FetchTimeout)
		refs, err := s.blobs.Allow(ctx, b.Call, b.Processor, urls)
		cancel()
		if err == nil || !actors.Temporary(err) || !s.isRunning() || !actors.Sleep(b.Ctx, pause) {
			return refs, err
		}
	}
}
