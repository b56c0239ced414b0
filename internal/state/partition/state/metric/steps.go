package metric

import (
	"encoding/binary"
	"math"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/cache"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// The keys of the series of steps:
//
//	Ms/ socket(4) name   series(4) Head; socket is the number of the function's socket for steps,
//	                     or of its own socket for the series of child calls
//	Mn/ series(4)        1; the key exists until the series is dropped
//	Mc/                  the number of the latest series
const (
	stepHeads   = "Ms/"
	stepNumbers = "Mn/"
	stepCounter = "Mc/"
)

// firstStepSeries is the number of the first series of steps. Lower numbers belong to sockets.
const firstStepSeries uint32 = 1 << 31

// stepIdle is how long a name must be unused before a new name can replace it. Otherwise, names that
// contain an ID would use up the limit permanently.
const stepIdle = Week

// Step is the series of a durable function's steps that have one name.
type Step struct {
	Socket uint32
	Name   string // empty for the steps whose names exceed the limit
	Series uint32
	Head
}

func stepKey(socket uint32, name string) []byte {
	return append(binary.BigEndian.AppendUint32(append(make([]byte, 0, 48), stepHeads...), socket), name...)
}

func numberKey(series uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte(stepNumbers), series)
}

func readStep(socket uint32, name string, value []byte) *Step {
	r := codec.Reader{What: "metrics of a step", Rest: value}
	return &Step{Socket: socket, Name: name, Series: r.Uint32(), Head: ReadHead(&r)}
}

// Steps returns the series of a socket's steps, sorted by name.
func Steps(view kv.View, socket uint32) (all []*Step) {
	start := stepKey(socket, "")
	for k, value := range view.Scan(start, kv.PrefixEnd(start)) {
		all = append(all, readStep(socket, string(k[len(start):]), value))
	}
	return all
}

// LoadStep returns the series with a name, or nil. The caller must save it after a change.
func LoadStep(view kv.View, socket uint32, name string) *Step {
	key := stepKey(socket, name)
	if s := cache.Decoded[Step](view, key); s != nil { // it can be changed, because Save then replaces the cached bytes
		return s
	}
	if value, ok := view.Get(key); ok {
		return readStep(socket, name, value)
	}
	return nil
}

// OpenStep returns the series that counts a step, and creates it if necessary. It also reports whether
// it has dropped an idle series to make room. The caller must save the result.
func OpenStep(tx kv.Tx, socket uint32, name string, now int64) (_ *Step, dropped bool) {
	if s := LoadStep(tx, socket, name); s != nil {
		return s, false
	}
	var others, idlest *Step
	if value, ok := tx.Get(stepKey(socket, "")); ok {
		if others = readStep(socket, "", value); now < others.Open.End() { // look for room only once a minute
			return others, false
		}
	}
	names := 0
	for _, s := range Steps(tx, socket) {
		if s.Name == "" {
			continue
		}
		if names++; idlest == nil || s.Open.Start < idlest.Open.Start {
			idlest = s
		}
	}
	switch {
	case names < messages.MaxMeasuredSteps:
	case idlest.Open.End()+stepIdle <= now:
		idlest.Drop(tx)
		dropped = true
	case others != nil:
		return others, false
	default:
		name = ""
	}
	return &Step{Socket: socket, Name: name, Series: newStepSeries(tx)}, dropped
}

// newStepSeries allocates a number. It starts again after 2³¹ series, and skips those that still exist.
func newStepSeries(tx kv.Tx) uint32 {
	series := uint32(math.MaxUint32)
	if value, ok := tx.Get([]byte(stepCounter)); ok {
		series = binary.BigEndian.Uint32(value)
	}
	series = max(series+1, firstStepSeries)
	for HasStep(tx, series) {
		series = max(series+1, firstStepSeries)
	}
	tx.Set([]byte(stepCounter), binary.BigEndian.AppendUint32(nil, series))
	tx.Set(numberKey(series), []byte{1})
	return series
}

// Save writes the head of the series.
func (s *Step) Save(tx kv.Tx) {
	cache.Write(tx, stepKey(s.Socket, s.Name), s.Append(binary.BigEndian.AppendUint32(make([]byte, 0, 4+s.SizeHint()), s.Series)), s)
}

// Drop deletes the series. Its closed rows stay until the next compaction.
func (s *Step) Drop(tx kv.Tx) {
	tx.Delete(stepKey(s.Socket, s.Name))
	tx.Delete(numberKey(s.Series))
}

// IsStep reports whether a number belongs to a series of steps instead of a socket.
func IsStep(series uint32) bool { return series >= firstStepSeries }

// HasStep reports whether a series of steps exists.
func HasStep(view kv.View, series uint32) bool {
	_, ok := view.Get(numberKey(series))
	return ok
}
