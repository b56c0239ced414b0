package flow_test

import (
	"runtime"
	"strings"
	"testing"
	"unsafe"
	"weak"

	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flowtest"
)

func TestALargeScanFreesItsEntries(t *testing.T) {
	t.Parallel()
	const (
		rows                              = flow.StoredMap[int, string]("rows")
		fill, scan flow.Method[int, bool] = "t.Log.fill", "t.Log.scan"
	)
	text := strings.Repeat("x", 60_000)
	n := flowtest.Start(t,
		flow.HandleMethod(fill, func(_ *Stock, tx *flow.Tx, start int) (bool, error) {
			for i := range 4 {
				rows.Set(tx, start+i, text)
			}
			return true, nil
		}),
		flow.HandleMethod(scan, func(_ *Stock, tx *flow.Tx, _ int) (bool, error) {
			var seen []weak.Pointer[byte]
			for e := range rows.Range(tx, flow.Range[int]{}) {
				seen = append(seen, weak.Make(unsafe.StringData(e.Value)))
			}
			runtime.GC()
			rows.Set(tx, 0, text) // an equal value is no write, even after its entry was dropped
			return len(seen) == 88 && seen[0].Value() == nil, nil
		}, flow.ReadOnly()))
	for start := 0; start < 88; start += 4 {
		must(fill.Run(t.Context(), n.Client, "a", start))
	}
	equal(t, must(scan.Run(t.Context(), n.Client, "a", 0)), true)
}
