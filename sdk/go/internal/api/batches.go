package api

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"strings"
	"sync/atomic"
)

// batchOf returns the request of Tasks/SubmitBatch for calls that differ only in their generated keys and
// positional arguments. A node stores a batch for a fraction of the cost of separate calls.
func batchOf(members []*member) (_ Request, ok bool) {
	fields, data := maps.Clone(members[0].Fields), make([]string, len(members))
	delete(fields, "id")
	delete(fields, "positional")
	for i, m := range members {
		positional, ok := m.Fields["positional"].([]string)
		if !ok || !m.HasNewKey || m.Fields["named"] != nil || len(m.Fields) != len(fields)+2 {
			return Request{}, false
		}
		for name, value := range fields {
			if !reflect.DeepEqual(value, m.Fields[name]) {
				return Request{}, false
			}
		}
		data[i] = "[" + strings.Join(positional, ",") + "]"
	}
	fields["id"], fields["data"] = NewKey(), data
	return Request{Method: "Tasks/SubmitBatch", Fields: fields}, true
}

type batchResponse struct{ First string }

// A call's index in its batch is in the last four digits of its ID.
const indexDigits = 4

func (b *batchResponse) Valid() bool { return len(b.First) > indexDigits }

func (b *batchResponse) assignIDs(members []*member) {
	for i, m := range members {
		m.id = fmt.Sprintf("%s%0*x", b.First[:len(b.First)-indexDigits], indexDigits, i)
	}
}

// resendBatch retries a batch that may be stored, for as long as one of its members waits. The members
// cannot send their own requests, because their keys would create second calls.
func (t *Transport) resendBatch(batch Request, members []*member) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var left atomic.Int64
	for _, m := range members {
		stop := context.AfterFunc(m.ctx, func() {
			if left.Add(1) == int64(len(members)) {
				cancel()
			}
		})
		defer stop()
	}
	var response batchResponse
	err := t.postAlone(ctx, batch, &response)
	if err == nil {
		response.assignIDs(members)
		return
	}
	for _, m := range members { // a refusal may concern another member, and the first attempt may have succeeded
		m.err = Errorf(ErrUnreachable, "the call may have been stored in a batch: %s", strings.TrimPrefix(err.Error(), "flow: "))
	}
}
