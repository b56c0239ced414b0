package socket

import (
	"encoding/binary"
	"iter"

	"github.com/elasticcode/flow/internal/state/kv"
)

// retrying is the prefix of the unfinished calls that have a failed attempt:
//
//	K/y/ socket(4) seq(8)   the time of the first failure
const retrying = "K/y/"

// Retries counts a socket's failed attempts. It is zero below LevelFailedAttempts.
type Retries struct {
	Retrying       uint64 // Invariant: the number of the socket's keys under the prefix retrying
	FailedAttempts uint64 // since the last success
}

func (s *Socket) retryingKey(seq uint64) []byte {
	return binary.BigEndian.AppendUint64(numbered(retrying, s.Number), seq)
}

// AddRetrying records a call's first failed attempt. It ignores later ones.
func (s *Socket) AddRetrying(tx kv.Tx, seq uint64, now int64) {
	if _, ok := tx.Get(s.retryingKey(seq)); !ok {
		tx.Set(s.retryingKey(seq), binary.BigEndian.AppendUint64(nil, uint64(now)))
		s.Retrying++
	}
}

// RemoveRetrying forgets a call, if AddRetrying has recorded it.
func (s *Socket) RemoveRetrying(tx kv.Tx, seq uint64) {
	if _, ok := tx.Get(s.retryingKey(seq)); ok {
		tx.Delete(s.retryingKey(seq))
		s.Retrying--
	}
}

// RetryingCalls yields the position of each recorded call and the time of its first failure, oldest
// call first.
func (s *Socket) RetryingCalls(view kv.View) iter.Seq2[uint64, int64] {
	return func(yield func(uint64, int64) bool) {
		for k, value := range view.Scan(numbered(retrying, s.Number), numbered(retrying, s.Number+1)) {
			if !yield(binary.BigEndian.Uint64(k[len(retrying)+4:]), int64(binary.BigEndian.Uint64(value))) {
				return
			}
		}
	}
}
