package processor

import (
	"bytes"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// counts is the prefix of these keys, which exist while the configuration has a canary:
//
//	P# id function   the outcomes of calls on both commits: protobuf CanaryFunction
const counts = "P#"

func countsKey(id, function string) []byte {
	return append(codec.Text([]byte(counts), id), function...)
}

// Count lets update change the counts of a function, and stores them if it returns true.
func Count(tx kv.Tx, id, function string, update func(*messages.CanaryFunction) bool) {
	key := countsKey(id, function)
	value, _ := tx.Get(key)
	if f := decodeCounts(id, value); update(f) {
		putCode(tx, key, f)
	}
}

// Counts returns what Count has recorded, sorted by function.
func Counts(view kv.View, id string) (all []*messages.CanaryFunction) {
	prefix := countsKey(id, "")
	for key, value := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
		f := decodeCounts(id, value)
		f.Function = string(key[len(prefix):])
		all = append(all, f)
	}
	return all
}

// DropCounts deletes what Count has recorded.
func DropCounts(tx kv.Tx, id string) {
	var keys [][]byte
	prefix := countsKey(id, "")
	for key := range tx.Scan(prefix, kv.PrefixEnd(prefix)) {
		keys = append(keys, bytes.Clone(key))
	}
	for _, key := range keys {
		tx.Delete(key)
	}
}

func decodeCounts(id string, value []byte) *messages.CanaryFunction {
	f := new(messages.CanaryFunction)
	if err := proto.Unmarshal(value, f); err != nil {
		codec.Fail("cannot decode the canary counts of processor %s: %v", id, err)
	}
	return f
}
