package workflow

import (
	"bytes"
	"encoding/json"

	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// failureValue encodes a failure as the input of a handler. input is the failed part's input, or
// nil to omit it.
func failureValue(f *messages.Failure, input []byte) []byte {
	var b bytes.Buffer
	w := json.NewEncoder(&b)
	w.SetEscapeHTML(false)
	err := w.Encode(struct {
		Type      string `json:"type"`
		Message   string `json:"message"`
		Traceback string `json:"traceback"`
		Call      string `json:"call"`
		Path      string `json:"path"`
	}{f.Type, f.Message, f.Traceback, f.Call, f.Path})
	if err != nil {
		codec.Fail("encode a failure: %v", err)
	}
	text := bytes.TrimRight(b.Bytes(), "}\n")
	if input != nil {
		text = append(append(text, `,"input":`...), input...)
	}
	return append(text, '}')
}

// told returns the input of the or_else of a failed part. It omits an original input that is too
// large.
func (e *Engine) told(f *messages.Failure, input []byte) []byte {
	if messages.ValueSize(input) > MaxCopy {
		input = orNull(nil)
	}
	return e.values.Keep(failureValue(f, e.values.Text(input)), messages.MaxInline)
}
