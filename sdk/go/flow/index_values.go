package flow

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/elasticcode/flow/sdk/go/internal/schema"
)

// indexFunction computes an indexed field for old actors. docs/internals/worker-protocol.md has its rules.
const indexFunction = "?index"

const (
	maxIndexBytes = 32 << 10
	maxIndexTime  = 250 * time.Millisecond
)

type indexRequest struct {
	Method, Attribute string
	Sources           []string
	Actors            []struct{ ID, Digest, State string }
}

func (a app) indexValues(argument []byte) ([]byte, error) {
	var r indexRequest
	if err := unmarshal(argument, &r); err != nil {
		return nil, err
	}
	loaded, size, start := []raw{}, 0, time.Now()
	for _, actor := range r.Actors {
		result := object{"id": actor.ID, "digest": actor.Digest}
		err := catchPanic(func() (err error) {
			result["value"], err = r.load(a[r.Method], raw(actor.State))
			return err
		})
		if err != nil {
			result["error"] = fmt.Sprintf("%.500s", failureOf(err).Message)
		}
		loaded = append(loaded, mustMarshal(result))
		if size += len(loaded[len(loaded)-1]); size > maxIndexBytes || time.Since(start) > maxIndexTime {
			break
		}
	}
	return marshal(loaded)
}

// load returns the JSON of the field as a method would see it, or "" if the state omits it.
func (r indexRequest) load(f *function, stored raw) (string, error) {
	if f == nil || f.state == nil {
		return "", fmt.Errorf("the program has no method %s", r.Method)
	}
	l, state := f.layout(), reflect.New(f.state).Interface()
	hasOwnDecoder := schema.Fields(f.state) == nil // it may read any field
	if !hasOwnDecoder {
		l.conversions = slices.DeleteFunc(slices.Clone(l.conversions), func(c conversion) bool { return !slices.Contains(r.Sources, c.From) })
	}
	text, _, err := l.read(noBlobs{}, stored)
	if err == nil && hasOwnDecoder {
		if err = decode(emptyBlobs{}, "the state", text, state); err == nil {
			text, err = marshal(state)
		}
	}
	var members map[string]raw
	if err == nil {
		err = unmarshal(text, &members)
	}
	value := members[spelling(members, r.Attribute)]
	if len(value) > maxIndexBytes {
		return "", fmt.Errorf("the value is too long: %d bytes (limit %d)", len(value), maxIndexBytes)
	}
	return string(value), err
}
