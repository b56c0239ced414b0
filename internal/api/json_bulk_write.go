package api

import (
	"strconv"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/elasticcode/flow/internal/api/bulk"
	"github.com/elasticcode/flow/messages"
)

// marshalWait encodes a response of Tasks/Wait. It writes successful calls itself, because protojson
// visits every field of each CallInfo.
func marshalWait(m *messages.WaitResponse) ([]byte, error) {
	if len(m.Results) == 0 {
		return []byte("{}"), nil
	}
	text, err := appendList([]byte(`{"results":`), m.Results, appendWaitResult)
	return append(text, '}'), err
}

func appendWaitResult(text []byte, result *messages.WaitResult) ([]byte, error) {
	if result.Error != nil || len(result.Calls) == 0 {
		return protojson.MarshalOptions{}.MarshalAppend(text, result)
	}
	text = append(text, '{')
	if result.Item != 0 {
		text = append(strconv.AppendUint(append(text, `"item":`...), uint64(result.Item), 10), ',')
	}
	text, err := appendList(append(text, `"calls":`...), result.Calls, appendOutcome)
	return append(text, '}'), err
}

func appendOutcome(text []byte, call *messages.CallInfo) ([]byte, error) {
	if !bulk.HasOnlyResult(call) || !utf8.ValidString(*call.Result) {
		return protojson.MarshalOptions{}.MarshalAppend(text, call)
	}
	text = append(append(text, `{"id":"`...), call.Id...)
	text = appendQuoted(append(text, `","state":"finished","result":"`...), messages.SharedBytes(*call.Result))
	return append(text, `"}`...), nil
}

func appendList[T any](text []byte, elements []T, appendOne func([]byte, T) ([]byte, error)) (_ []byte, err error) {
	text = append(text, '[')
	for i, element := range elements {
		if i > 0 {
			text = append(text, ',')
		}
		if text, err = appendOne(text, element); err != nil {
			return nil, err
		}
	}
	return append(text, ']'), nil
}
