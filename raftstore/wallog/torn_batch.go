package wallog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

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

// dropTorn zeroes a batch that was only partly written because the disk was full or the node
// crashed. Its entries were never acknowledged.
//
// The library would leave the batch in place, and treats a segment as sealed if it finds an index
// frame, even in a torn batch. The earlier entries would then be unreachable.
func dropTorn(f types.WritableFile) error {
	end, err := endOfCompleteBatches(f)
	if err != nil {
		return err
	}
	torn := false
	none, b := make([]byte, 1<<20), make([]byte, 1<<20)
	for at := end; ; at += int64(len(b)) {
		n, err := f.ReadAt(b, at)
		if err != nil && !errors.Is(err, io.EOF) {
			return fmt.Errorf("cannot read the end of the Raft log file: %w", err)
		}
		if from, to := written(b[:n]); from < to {
			torn = true
			if _, err := f.WriteAt(none[from:to], at+int64(from)); err != nil {
				return fmt.Errorf("cannot erase an interrupted write from the Raft log: %w", err)
			}
		}
		if err != nil {
			break
		}
	}
	if !torn {
		return nil
	}
	return f.Sync()
}

// written returns the range of b without leading and trailing zeros. Only that range is cleared,
// because a full disk has no space for blocks that were never written.
func written(b []byte) (from, to int) {
	for from < len(b) && b[from] == 0 {
		from++
	}
	for to = len(b); to > from && b[to-1] == 0; {
		to--
	}
	return from, to
}

// endOfCompleteBatches returns the end offset of the last complete batch. A batch followed by more data is
// complete, because the next one starts only after it is synced.
func endOfCompleteBatches(f io.ReaderAt) (end int64, err error) {
	var before int64 // end of the second-to-last batch
	var sum uint32   // expected checksum of the last batch
	at := int64(segmentHeader)
	for head := make([]byte, frameHeader); ; {
		if n, err := f.ReadAt(head, at); n < frameHeader {
			if err != io.EOF {
				return 0, fmt.Errorf("cannot read the Raft log file at byte %d: %w", at, err)
			}
			break
		}
		size := int64(binary.LittleEndian.Uint32(head[4:]))
		switch head[0] {
		case frameEntry, frameIndex:
			at += frameHeader + (size+7)&^7
			continue
		case frameCommit:
			at += frameHeader
			before, end, sum = end, at, uint32(size)
			continue
		}
		break
	}
	if end == 0 || at > end {
		return end, nil
	}
	got := crc32.New(castagnoli)
	if _, err := io.Copy(got, io.NewSectionReader(f, before, end-frameHeader-before)); err != nil {
		return 0, fmt.Errorf("cannot read the last entries of the Raft log: %w", err)
	}
	if got.Sum32() != sum {
		return before, nil
	}
	return end, nil
}

// indexIsValid reports whether a sealed segment's index points to its entries.
func indexIsValid(f io.ReaderAt, s types.SegmentInfo) (bool, error) {
	count := s.MaxIndex + 1 - s.BaseIndex
	if count > s.IndexStart/frameHeader {
		return false, nil
	}
	b := make([]byte, 4*count)
	if n, err := f.ReadAt(b, int64(s.IndexStart)); n < len(b) {
		if errors.Is(err, io.EOF) {
			return false, nil
		}
		return false, fmt.Errorf("cannot read the index: %w", err)
	}
	for last := uint32(0); len(b) > 0; b = b[4:] {
		next := binary.LittleEndian.Uint32(b)
		if next <= last || uint64(next) >= s.IndexStart {
			return false, nil
		}
		last = next
	}
	return true, nil
}
