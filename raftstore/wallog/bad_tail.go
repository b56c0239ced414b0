package wallog

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math/bits"
	"slices"
)

// sector is the smallest unit that a disk writes atomically.
const sector = 512

// badTail is what follows a segment's last complete batch, up to the last frame-sized word that is not zero.
type badTail struct {
	data   []byte
	offset int64 // of data in the file
}

// isTorn reports whether an interrupted write explains the tail. That write is a single batch, which
// ends early or has sectors that are still zero. Any other tail may have been synced and acknowledged.
func (t badTail) isTorn() bool {
	if len(t.data) < frameHeader {
		return true
	}
	if t.hasIntactBatch() {
		return false
	}
	if last := len(t.data) - frameHeader; isCommit(t.data[last:]) {
		// Entries can contain zeros too, which must not hide a flipped bit.
		diff := crc32.Checksum(t.data[:last], castagnoli) ^ binary.LittleEndian.Uint32(t.data[last+4:])
		return t.hasZeroSector() && !isOneBit(diff, last)
	}
	return t.endsEarly()
}

// isCommit reports whether b starts with what looks like a commit frame. A checksum of 0 is much more
// likely to be the number 3 in an entry.
func isCommit(b []byte) bool {
	return binary.LittleEndian.Uint32(b) == frameCommit && binary.LittleEndian.Uint32(b[4:]) != 0
}

// hasIntactBatch reports whether the tail contains a batch that is followed by its checksum. Either that
// batch's commit frame is damaged, or the bad data before the batch was synced.
func (t badTail) hasIntactBatch() bool {
	var sum uint32 // of the words since the last commit frame
	for word := range slices.Chunk(t.data, frameHeader) {
		switch {
		case sum != 0 && sum == binary.LittleEndian.Uint32(word[4:]):
			return true
		case isCommit(word):
			sum = 0
		default:
			sum = crc32.Update(sum, castagnoli, word)
		}
	}
	return false
}

func (t badTail) hasZeroSector() bool {
	for at := 0; at < len(t.data); at = t.sectorEnd(at) {
		if t.isZeroSector(at) {
			return true
		}
	}
	return false
}

// sectorEnd returns the end of the sector that contains a byte of the tail.
func (t badTail) sectorEnd(at int) int { return at + sector - int((t.offset+int64(at))%sector) }

// isZeroSector reports whether the tail's share of the sector that contains a byte is zero.
func (t badTail) isZeroSector(at int) bool {
	end := t.sectorEnd(at)
	return len(bytes.TrimLeft(t.data[max(0, end-sector):min(end, len(t.data))], "\x00")) == 0
}

// endsEarly reports whether valid frames without a commit lead to the end of the data or to a zero sector.
func (t badTail) endsEarly() bool {
	at := max(0, segmentHeader-t.offset)
	for at < int64(len(t.data)) {
		frame := t.data[at:]
		switch binary.LittleEndian.Uint32(frame) {
		case frameEntry, frameIndex:
			at += frameHeader + (int64(binary.LittleEndian.Uint32(frame[4:]))+7)&^7
		case frameCommit:
			return len(frame) == frameHeader // its checksum was not written
		default:
			return t.isZeroSector(int(at))
		}
	}
	return true
}

// isOneBit reports whether a single flipped bit, in size bytes of data or in their stored checksum,
// makes the two checksums differ by diff. A CRC is linear, so diff depends only on the bit's position.
func isOneBit(diff uint32, size int) bool {
	effect := uint32(1)
	for range 8 * size {
		if effect = effect>>1 ^ crc32.Castagnoli*(effect&1); effect == diff {
			return true
		}
	}
	return bits.OnesCount32(diff) == 1
}
