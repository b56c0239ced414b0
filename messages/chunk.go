package messages

import (
	"fmt"

	"github.com/klauspost/compress/s2"
)

// PackChunk compresses a chunk of a value once, before it is logged, replicated and stored. It is
// used from LevelBlake3. A chunk that does not shrink is left as is, so its length shows whether it
// is compressed.
func PackChunk(level uint32, text []byte) []byte {
	if level < LevelBlake3 {
		return text
	}
	// Numbers and base64 do not shrink. A sample from the middle shows that at a fraction of the cost.
	if len(text) >= 4*sampleBytes && len(compress(text[len(text)/2:][:sampleBytes])) == sampleBytes {
		return text
	}
	return compress(text)
}

const sampleBytes = 8 << 10

// compress returns the compressed text, or the text itself if compression saves too little.
func compress(text []byte) []byte {
	if packed := s2.Encode(nil, text); len(packed) < len(text)-len(text)/8 {
		return packed
	}
	return text
}

// AppendChunk appends the uncompressed chunk at an index of a value.
func (r Reference) AppendChunk(text, chunk []byte, index uint32) ([]byte, error) {
	from, to := r.Chunk(index)
	size := int(to - from)
	if len(chunk) == size {
		return append(text, chunk...), nil
	}
	if n, err := s2.DecodedLen(chunk); err != nil || n != size {
		return text, fmt.Errorf("corrupt data: chunk %d of value %x does not have the expected %d bytes", index, r.Hash, size)
	}
	if cap(text)-len(text) < size {
		text = append(make([]byte, 0, max(int(r.Size), len(text)+size)), text...)
	}
	whole, err := s2.Decode(text[len(text):len(text)+size:len(text)+size], chunk)
	if err != nil {
		return text, fmt.Errorf("corrupt data: cannot unpack chunk %d of value %x: %w", index, r.Hash, err)
	}
	return text[:len(text)+len(whole)], nil
}
