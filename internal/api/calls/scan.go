package calls

import (
	"context"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/node/query"
	"github.com/elasticcode/flow/internal/node/query/callinfo"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/messages"
)

// maxScanBytes is the size of results and outputs at which a page of a scan ends early.
const maxScanBytes = 4 << 20

// Scan returns a function that reads a long list page by page, and reports whether more follows. It is faster than
// following the tokens of ListCalls, because it keeps the rows that it has read from each partition. It ignores the
// request's rows and page number, and must not be called again after an error.
//
// Unless withEvents is true, the calls may lack their events, and the function may overwrite the calls in used. That
// is an earlier page, or nil.
func (s *Service) Scan(m *messages.ListCallsRequest, withEvents bool) func(ctx context.Context, used []*messages.Call) (page []*messages.Call, more bool, err error) {
	var pages *merge
	var buffer call.Buffer
	return func(ctx context.Context, used []*messages.Call) (page []*messages.Call, more bool, err error) {
		if !withEvents {
			buffer.Release(used)
			ctx = query.WithBuffer(ctx, &buffer)
		}
		bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
		defer cancel()
		if pages == nil {
			if pages, err = s.startMerge(ctx, bounded, m, true); err != nil {
				return nil, false, err
			}
			pages.chunk = s.scanChunk(bounded, m)
		}
		for size := 0; len(page) < messages.MaxPageRows && size < maxScanBytes; {
			calls, err := pages.take(bounded, MaxResultRows, m.Results)
			if err != nil || !pages.more() {
				return append(page, calls...), false, rpc.Annotate(ctx, err, "list", "calls")
			}
			page = append(page, calls...)
			for _, c := range calls {
				size += len(c.Result) + len(c.Output)
			}
		}
		return page, true, nil
	}
}

// scanChunk returns how many rows to request from a partition. Older nodes do not limit the bytes of their results.
func (s *Service) scanChunk(ctx context.Context, m *messages.ListCallsRequest) int {
	var level uint32
	_ = s.reads.View(ctx, func(view kv.View, _ uint64) error { level = model.FeatureLevel(view); return nil }) // a small chunk always works
	if m.Results && level < messages.Level080 {
		return MaxResultRows
	}
	return messages.MaxPageRows
}

// Listed returns a call of a scan as ListCalls shows it. The result is valid until the buffer is used again.
func (s *Service) Listed(ctx context.Context, c *messages.Call, buffer *callinfo.Buffer) *messages.CallInfo {
	info := buffer.Info(c)
	s.noteExpected(ctx, info)
	return info
}
