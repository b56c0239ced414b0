package harness

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
)

// corpusBytes is far more than a store compresses at a time, so reusing the corpus saves no space.
const corpusBytes = 16 << 20

// Corpus returns text that resembles order records, with repeated keys and random values. It needs
// no escaping in JSON.
var Corpus = sync.OnceValue(func() string {
	random := rand.New(rand.NewPCG(1, 2))
	cities := strings.Fields("Berlin Chicago Lagos Lima Mumbai Osaka Oslo Sydney")
	states := strings.Fields("pending paid shipped delivered returned")
	text := make([]byte, 0, corpusBytes+256)
	for len(text) < corpusBytes {
		text = fmt.Appendf(text, "order=%016x customer=%d city=%s sku=%08X total=%.2f state=%s; ",
			random.Uint64(), random.IntN(1e7), cities[random.IntN(len(cities))],
			random.Uint32(), 1000*random.Float64(), states[random.IntN(len(states))])
	}
	return string(text)
})

// payloadBytes counts the bytes of all payloads so far.
var payloadBytes atomic.Int64

// UniquePayload returns a JSON string of size bytes, from 20 to half of corpusBytes, that differs
// from all earlier ones. Identical payloads would be deduplicated or compressed away.
//
// It copies the next part of the corpus after a serial number. Generating new text for each call
// would take CPU time from the nodes.
func UniquePayload(size int) string {
	position := payloadBytes.Add(int64(size))
	prefix := `"` + strconv.FormatInt(position, 36) + " "
	// The divisor is odd, so that later passes over the corpus cut it at other offsets.
	start := int(position % (corpusBytes/2 - 1))
	return prefix + Corpus()[start:start+size-len(prefix)-1] + `"`
}

// floatCorpus returns random floats, each preceded by a comma.
var floatCorpus = sync.OnceValue(func() string {
	random := rand.New(rand.NewPCG(3, 4))
	var text []byte
	for len(text) < corpusBytes {
		text = strconv.AppendFloat(append(text, ','), random.NormFloat64(), 'g', -1, 64)
	}
	return string(text)
})

// UniqueFloats returns a new list of about 1 MiB, and the data of a call with that list as its argument.
func UniqueFloats() (data, list string) {
	const size = 1 << 20
	position := payloadBytes.Add(size)
	part := floatCorpus()[position%(corpusBytes/2-1):][:size]
	data = "[[" + strconv.FormatInt(position, 10) + part[strings.IndexByte(part, ','):strings.LastIndexByte(part, ',')] + "]]"
	return data, data[1 : len(data)-1]
}

// UniqueBatch returns n unique payloads of the default size.
func UniqueBatch(n int) []string {
	data := make([]string, n)
	for i := range data {
		data[i] = UniquePayload(len(Payload))
	}
	return data
}
