package rabbitmq

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"time"
	"unicode/utf8"

	amqp "github.com/rabbitmq/amqp091-go"
)

// maxDepth limits the nesting of tables and arrays in a header.
const maxDepth = 100

var errMalformed = errors.New("the headers are malformed")

// decoder reads AMQP field values. After an error, it continues with the next enclosing value.
type decoder struct {
	rest []byte
	err  error // the first one
}

func (d *decoder) fail(err error) { d.rest, d.err = nil, cmp.Or(d.err, err) }

func (d *decoder) take(n uint64) (b []byte) {
	if n > uint64(len(d.rest)) {
		d.fail(errMalformed)
		return nil
	}
	b, d.rest = d.rest[:n], d.rest[n:]
	return b
}

// number reads an unsigned integer of width bytes.
func (d *decoder) number(width uint64) (n uint64) {
	for _, b := range d.take(width) {
		n = n<<8 | uint64(b)
	}
	return n
}

// sized reads a length of width bytes, and then that many bytes.
func (d *decoder) sized(width uint64) []byte { return d.take(d.number(width)) }

// each calls read for every entry of a table or an array.
func (d *decoder) each(depth int, read func()) {
	content := d.sized(4)
	after := d.rest
	if d.rest = content; depth > maxDepth {
		d.fail(fmt.Errorf("a header is nested too deeply (limit %d levels)", maxDepth))
	}
	for len(d.rest) > 0 {
		read()
	}
	d.rest = after
}

func (d *decoder) table(depth int) map[string]any {
	all := map[string]any{}
	d.each(depth, func() {
		name := string(d.sized(1))
		all[name] = d.value(depth + 1)
	})
	return all
}

func (d *decoder) value(depth int) any {
	switch d.number(1) {
	case 'V':
		return nil
	case 't':
		return d.number(1) != 0
	case 'b':
		return int8(d.number(1))
	case 'B':
		return d.number(1)
	case 's':
		return int16(d.number(2))
	case 'u':
		return d.number(2)
	case 'I':
		return int32(d.number(4))
	case 'i':
		return d.number(4)
	case 'l', 'L':
		return int64(d.number(8))
	case 'f':
		return math.Float32frombits(uint32(d.number(4)))
	case 'd':
		return math.Float64frombits(d.number(8))
	case 'D':
		return amqp.Decimal{Scale: uint8(d.number(1)), Value: int32(d.number(4))}
	case 'T':
		return time.Unix(int64(d.number(8)), 0)
	case 'x':
		return d.sized(4)
	case 'S':
		text := d.sized(4)
		if utf8.Valid(text) {
			return string(text)
		}
		return text
	case 'F':
		return d.table(depth)
	case 'A':
		all := []any{}
		d.each(depth, func() { all = append(all, d.value(depth+1)) })
		return all
	}
	d.fail(errMalformed)
	return nil
}
