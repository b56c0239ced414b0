// Package ratelimit keeps a rate limit: when what it holds back may go on.
//
// What is let through is spread evenly: of 5/s one every 200 ms, and nothing is
// saved up while there is nothing to do. Of limits so high that this would be
// finer than a burst lasts, a burst is let through at once, and the next when the
// first is over. So at no time more than the limit goes through, a burst aside.
package ratelimit

import (
	"encoding/binary"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages/rate"
)

// Keys. What is below is rewritten with each lease of what has a limit.
//
//	L/p id         of a processor
//	L/s number(4)  of a socket
const (
	processors = "L/p"
	sockets    = "L/s"
)

// OfProcessor and OfSocket give the keys of their paces.
func OfProcessor(id string) []byte { return append([]byte(processors), id...) }
func OfSocket(number uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte(sockets), number)
}

// burst is how long what is let through at once may last: a timer that ends a
// rest is then set no more often than that.
const burst = int64(50 * time.Millisecond)

// Limit is how far a limit is used up. The zero Limit is unused.
type Limit struct {
	spent int64 // until when what was let through uses up the limit, nanoseconds
	until int64 // while it rests: until when, microseconds; 0: it does not
}

// Rests says whether nothing may go through, and until when, microseconds.
func (p Limit) Rests() (until int64, rests bool) { return p.until, p.until != 0 }

// Pass lets one through at a time in microseconds, and says whether nothing may
// follow until another. The caller has seen that the limit does not rest, and
// wakes it then.
func (p *Limit) Pass(limit rate.Limit, now int64) (until int64, rests bool) {
	each := int64(limit.Each())
	p.spent = max(p.spent, now*1000) + each
	if p.spent+each-now*1000 > burst {
		p.until = (p.spent + 999) / 1000
	}
	return p.Rests()
}

// Wake ends a rest.
func (p *Limit) Wake() { p.until = 0 }

// Load reads a rate limit. One that was not saved is unused.
func Load(view kv.View, key []byte) (p Limit) {
	if value, ok := view.Get(key); ok {
		r := codec.Reader{What: "rate limit", Rest: value}
		p = Read(&r)
	}
	return p
}

// Save writes a rate limit.
func (p Limit) Save(tx kv.Tx, key []byte) {
	tx.Set(key, p.Append(nil))
}

// Delete forgets a rate limit.
func Delete(tx kv.Tx, key []byte) { tx.Delete(key) }

// UsedUntil returns the time in microseconds from which the limit is as good as unused.
func (p Limit) UsedUntil() int64 { return (p.spent + 999) / 1000 }

// Append appends the encoded limit to b.
func (p Limit) Append(b []byte) []byte {
	return binary.AppendVarint(binary.AppendVarint(b, p.spent), p.until)
}

// Read decodes a limit that Append encoded.
func Read(r *codec.Reader) Limit { return Limit{r.Int(), r.Int()} }
