package export

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/internal/node/query/selection"
	"github.com/elasticcode/flow/messages"
)

// pieceBytes is the size from which a piece is sent.
const pieceBytes = 256 << 10

// writer collects actors and calls into pieces.
type writer struct {
	from    Source
	send    func(*messages.ExportPiece) error
	summary *messages.ExportSummary

	omitsRelayed bool // only the call that runs is written, and not the one that follows it

	lines     bytes.Buffer
	calls     []*messages.ExportedCall
	callBytes int
	blobs     map[blob.Hash]bool // false if the blob is lost
	buffer    []byte
}

func newWriter(from Source, send func(*messages.ExportPiece) error, summary *messages.ExportSummary) *writer {
	return &writer{from: from, send: send, summary: summary, blobs: map[blob.Hash]bool{}, buffer: make([]byte, pieceBytes)}
}

func (w *writer) actor(ctx context.Context, c *selection.Class, a *messages.ActorData) error {
	if err := w.convert(ctx, c.Shards().Owner(a.ActorId), &a.State); err != nil {
		return err
	}
	if err := appendLines(&w.lines, c.FullName(), a); err != nil {
		return fmt.Errorf("an actor of class %s has invalid JSON: %w", c.FullName(), err)
	}
	if selection.Exists(a) {
		w.summary.Actors++
	}
	for _, m := range a.Maps {
		w.summary.MapEntries += uint64(len(m.Entries))
	}
	return w.flushIfFull()
}

func (w *writer) add(c *messages.ExportedCall) error {
	w.calls, w.callBytes = append(w.calls, c), w.callBytes+proto.Size(c)
	return w.flushIfFull()
}

func (w *writer) flushIfFull() error {
	if w.lines.Len()+w.callBytes < pieceBytes {
		return nil
	}
	return w.flush(nil)
}

func (w *writer) flush(summary *messages.ExportSummary) error {
	err := w.send(&messages.ExportPiece{Actors: w.lines.Bytes(), Calls: w.calls, Summary: summary})
	w.lines.Reset()
	w.calls, w.callBytes = nil, 0
	return err
}

func (w *writer) finish() error {
	for hash, sent := range w.blobs {
		if sent {
			w.summary.Blobs++
		} else {
			w.summary.LostBlobs = append(w.summary.LostBlobs, hex.EncodeToString(hash[:]))
		}
	}
	slices.Sort(w.summary.LostBlobs)
	return w.flush(w.summary)
}

// convert replaces stored values with their exported form, and sends the blobs that they name.
func (w *writer) convert(ctx context.Context, group messages.GroupID, values ...*[]byte) (err error) {
	for _, value := range values {
		if r, large := messages.ReadReference(*value); large {
			if *value, err = w.fetch(ctx, group, r); err != nil {
				return err
			}
		}
		for _, r := range messages.BlobsIn(*value) {
			if err := w.blob(ctx, group, r); err != nil {
				return err
			}
		}
		*value = toFiles(*value)
	}
	return nil
}

// fetch returns a large value.
func (w *writer) fetch(ctx context.Context, group messages.GroupID, r messages.Reference) (text []byte, _ error) {
	for i := uint32(0); i < r.Chunks(); {
		q := &messages.ChunksQuery{Hash: r.Hash[:], First: i, Count: r.Chunks() - i}
		response, err := w.from.Query(ctx, group, &messages.QueryRequest{Query: &messages.QueryRequest_Chunks{Chunks: q}})
		if err != nil {
			return nil, err
		}
		if len(response.GetChunks().GetData()) == 0 {
			return nil, fmt.Errorf("the large value %x is missing from %s", r.Hash, group.Name())
		}
		for _, chunk := range response.Chunks.Data {
			if text, err = r.AppendChunk(text, chunk, i); err != nil {
				return nil, err
			}
			i++
		}
	}
	return text, nil
}

// blob sends a blob, unless it was already sent.
func (w *writer) blob(ctx context.Context, group messages.GroupID, r messages.Reference) error {
	if w.blobs[r.Hash] {
		return nil
	}
	data, err := w.from.OpenBlob(ctx, group, r)
	if w.blobs[r.Hash] = err == nil; errors.Is(err, messages.Gone) {
		return nil
	} else if err != nil {
		return err
	}
	defer data.Close()
	for left := r.Size; ; {
		piece := w.buffer[:min(left, pieceBytes)]
		if _, err := io.ReadFull(data, piece); err != nil {
			return fmt.Errorf("read blob %x: %w", r.Hash, err)
		}
		if err := w.send(&messages.ExportPiece{BlobHash: r.Hash[:], BlobData: piece}); err != nil {
			return err
		}
		if left -= uint64(len(piece)); left == 0 {
			return nil
		}
	}
}
