package restore

import (
	"bytes"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestAReaderFindsTheCallsThatWereOnTheirWay(t *testing.T) {
	w := blobWorld(t, t.TempDir(), "old", "photo")
	atHome := &messages.ConfigureSocket{Socket: "T", Name: "p.g", Processor: "P", Function: "g", Route: &messages.Route{Partitions: []uint32{2, 1}, Widths: []uint32{1}}}
	w.do(2, &messages.SetFeatureLevel{Level: messages.FeatureLevel})
	w.do(1, atHome)
	w.do(2, atHome)
	large := []byte(`"` + strings.Repeat("x", 1000) + `"`)
	ref := messages.ReferenceTo(large)
	w.do(1, &messages.PutChunk{Hash: ref.Hash[:], Size: ref.Size, Data: large})
	follower := messages.NewCallID("misplaced", 1, 0)
	w.do(1, &messages.SendCall{Name: "p.g", Call: &messages.Enqueue{Id: follower.Bytes(), Socket: "T",
		Arguments: &messages.Arguments{Positional: [][]byte{blobOf("photo").Stored(), ref.Value()}}}})
	var file bytes.Buffer
	w.write(&file, unchanged)

	err := Read(func(o Options) (Restored, error) { return Restore(&file, o) }, Options{}, func(c *Contents) error {
		response, err := c.Query(t.Context(), 2, &messages.QueryRequest{Query: &messages.QueryRequest_List{List: &messages.ListCallsRequest{Socket: "T"}}})
		if calls := response.GetPage().GetCalls(); err == nil && (len(calls) != 1 || messages.CallIDFrom(calls[0].RelayOf) != follower) {
			t.Errorf("the receiver has the calls %v, want the relayed one", calls)
		}
		return err
	})
	must(t, err)
}
