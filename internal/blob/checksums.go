package blob

import "hash/crc32"

// blockSize is the number of bytes that one checksum covers. Checksums use 64 KiB of memory per GiB.
const blockSize = 64 << 10

// checksums computes the CRC-32 of each block of the data that is written to it. Unlike a blob's
// hash, they can verify a part of a file.
type checksums struct {
	sums []uint32
	size int64
}

func (c *checksums) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		filled := int(c.size % blockSize)
		if filled == 0 {
			c.sums = append(c.sums, 0)
		}
		n, last := min(len(rest), blockSize-filled), &c.sums[len(c.sums)-1]
		*last = crc32.Update(*last, crc32.IEEETable, rest[:n])
		c.size, rest = c.size+int64(n), rest[n:]
	}
	return len(p), nil
}
