package actor

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
)

const absences = "A/w/"

// Absence is the record of a method that no version can run.
type Absence struct {
	Processor, Function string

	StallAt  int64 // when its calls stall, in microseconds
	Reported bool  // the processor's on_stall task has been called
}

func (a Absence) key() []byte {
	return append(codec.Text([]byte(absences), a.Processor), a.Function...)
}

// LoadAbsence returns the record of a method, which must have one.
func LoadAbsence(view kv.View, processor, function string) Absence {
	a := Absence{Processor: processor, Function: function}
	value, _ := view.Get(a.key())
	r := codec.Reader{What: "record of a missing method", Rest: value}
	a.StallAt, a.Reported = int64(r.Uint()), r.Flag()
	return a
}

// Save writes the record.
func (a Absence) Save(tx kv.Tx) {
	tx.Set(a.key(), codec.Flag(binary.AppendUvarint(nil, uint64(a.StallAt)), a.Reported))
}

// Delete deletes the record.
func (a Absence) Delete(tx kv.Tx) { tx.Delete(a.key()) }
