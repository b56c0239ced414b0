package journal

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

func pinKey(prefix, processor, commit string) []byte {
	return append(codec.Text(append(make([]byte, 0, 96), prefix...), processor), commit...)
}

// Retain pins one more call to a processor's code, and stores the code if it is the first.
func Retain(tx kv.Tx, processor string, code *messages.Code) {
	if add(tx, pinKey(pinCounts, processor, code.Commit), 1) == 1 {
		tx.Set(pinKey(pinCodes, processor, code.Commit), encode(nil, code))
	}
}

// Share pins one more call to a commit, and reports false if no call is pinned to it.
func Share(tx kv.Tx, processor, commit string) bool {
	k := pinKey(pinCounts, processor, commit)
	return count(tx, k) > 0 && add(tx, k, 1) > 0
}

// Release unpins a call. The code is deleted with its last call.
func Release(tx kv.Tx, processor, commit string) {
	if add(tx, pinKey(pinCounts, processor, commit), -1) == 0 {
		tx.Delete(pinKey(pinCodes, processor, commit))
	}
}

// Code returns pinned code, or nil if no call is pinned to the commit.
func Code(view kv.View, processor, commit string) *messages.Code {
	value, ok := view.Get(pinKey(pinCodes, processor, commit))
	if !ok {
		return nil
	}
	return decode(value, new(messages.Code))
}

// Pins returns the pinned code of a processor, or of all processors if it is empty.
func Pins(view kv.View, processor string) (pins []*messages.Pin) {
	prefix := pinCodes
	if processor != "" {
		prefix = string(pinKey(pinCodes, processor, ""))
	}
	for k, value := range scan(view, prefix) {
		r := codec.Reader{What: "key of a pin", Rest: k[len(pinCodes):]}
		pins = append(pins, &messages.Pin{Processor: r.Text(), Code: decode(value, new(messages.Code))})
	}
	for _, p := range pins {
		p.Calls = uint64(count(view, pinKey(pinCounts, p.Processor, p.Code.Commit)))
	}
	return pins
}
