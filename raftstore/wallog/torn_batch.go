package wallog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"github.com/hashicorp/raft-wal/types"
)

// The segment format of raft-wal (segment/format.go) is a header followed by frames. Each frame has
// a type and a length, and is padded to 8 bytes. A batch of entries ends with a commit frame, which
// holds the checksum of everything since the previous commit frame. In the last batch of a full
// segment, an index frame with the offset of each entry precedes the commit frame.
const (
	segmentHeader = 32
	frameHeader   = 8

	frameEntry  = 1
	frameIndex  = 2
	frameCommit = 3
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// dropTorn zeroes what follows the last complete batch. Usually that is a batch that was only partly
// written because the disk was full or the node crashed. Its entries were never acknowledged. If it is
// anything else, dropTorn first calls doubt. The caller must sync the file.
//
// The library would leave the batch in place, and treats a segment as sealed if it finds an index
// frame, even in a torn batch. The earlier entries would then be unreachable.
func dropTorn(f types.WritableFile, doubt func() error) error {
	_, end, err := completeBatches(f)
	if err != nil {
		return err
	}
	tail, size, err := readTail(f, end)
	if err != nil || len(tail) == 0 {
		return err
	}
	words := min(int64(len(tail)+7), size-end) &^ 7 // a file that ends within a word ends early
	if !(badTail{append(tail, make([]byte, 7)...)[:words], end}).isTorn() {
		if err := doubt(); err != nil {
			return err
		}
	}
	// Only what was written is cleared, because a full disk has no space for other blocks.
	for at := 0; at < len(tail); at += tailChunk {
		if from, to := written(tail[at:min(at+tailChunk, len(tail))]); from < to {
			if _, err := f.WriteAt(make([]byte, to-from), end+int64(at+from)); err != nil {
				return fmt.Errorf("cannot erase an interrupted write from the Raft log: %w", err)
			}
		}
	}
	return nil
}

// tailChunk is how much of a segment's tail is read or cleared at a time.
const tailChunk = 1 << 20

// readTail returns the bytes from an offset to the last one that is not zero, and the file's size.
func readTail(f io.ReaderAt, offset int64) (tail []byte, size int64, err error) {
	b := make([]byte, 8*sector) // enough for a full segment
	for size = offset; ; {
		n, err := f.ReadAt(b, size)
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, 0, fmt.Errorf("cannot read the end of the Raft log file: %w", err)
		}
		if from, to := written(b[:n]); from < to {
			tail = append(tail, make([]byte, int(size-offset)-len(tail))...)
			tail = append(tail, b[:to]...)
		}
		if size += int64(n); err != nil {
			return tail, size, nil
		}
		if len(b) < tailChunk {
			b = make([]byte, tailChunk)
		}
	}
}

// written returns the range of b without leading and trailing zeros.
func written(b []byte) (from, to int) {
	for bytes.HasPrefix(b[from:], zeros[:sector]) { // most of a new segment is zero
		from += sector
	}
	for from < len(b) && b[from] == 0 {
		from++
	}
	for to = len(b); to > from && b[to-1] == 0; {
		to--
	}
	return from, to
}

// completeBatches returns the end offset of the last batch that matches its checksum, and the offsets of the
// entries before it. The library would silently drop a last batch that does not match. Earlier entries are
// verified when they are read.
func completeBatches(f io.ReaderAt) (entries []uint32, end int64, err error) {
	type batch struct {
		start, end int64
		sum        uint32
		entries    int // up to its end
	}
	var batches []batch
	start, at := int64(0), int64(segmentHeader)
	for head := make([]byte, frameHeader); ; {
		if n, err := f.ReadAt(head, at); n < frameHeader {
			if err != io.EOF {
				return nil, 0, fmt.Errorf("cannot read the Raft log file at byte %d: %w", at, err)
			}
			break
		}
		size := int64(binary.LittleEndian.Uint32(head[4:]))
		switch head[0] {
		case frameEntry:
			entries = append(entries, uint32(at))
			fallthrough
		case frameIndex:
			at += frameHeader + (size+7)&^7
			continue
		case frameCommit:
			at += frameHeader
			batches, start = append(batches, batch{start, at, uint32(size), len(entries)}), at
			continue
		}
		break
	}
	for _, b := range slices.Backward(batches) {
		got := crc32.New(castagnoli)
		if _, err := io.Copy(got, io.NewSectionReader(f, b.start, b.end-frameHeader-b.start)); err != nil {
			return nil, 0, fmt.Errorf("cannot read the last entries of the Raft log: %w", err)
		}
		if got.Sum32() == b.sum {
			return entries[:b.entries], b.end, nil
		}
	}
	return nil, 0, nil
}

// readIndex returns the offsets in a sealed segment's index, or nil if they cannot be those of its entries.
func readIndex(f io.ReaderAt, s types.SegmentInfo) ([]uint32, error) {
	count := s.MaxIndex + 1 - s.BaseIndex
	if count > s.IndexStart/frameHeader {
		return nil, nil
	}
	b := make([]byte, 4*count)
	if n, err := f.ReadAt(b, int64(s.IndexStart)); n < len(b) {
		if errors.Is(err, io.EOF) {
			return nil, nil
		}
		return nil, fmt.Errorf("cannot read the index: %w", err)
	}
	offsets := make([]uint32, 0, count)
	for last := uint32(0); len(b) > 0; b = b[4:] {
		next := binary.LittleEndian.Uint32(b)
		if next <= last || uint64(next) >= s.IndexStart {
			return nil, nil
		}
		offsets, last = append(offsets, next), next
	}
	return offsets, nil
}
