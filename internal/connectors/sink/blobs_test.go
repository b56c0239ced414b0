package sink

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// OpenBlob returns a run of the letter x. A blob whose hash starts with 0 is lost.
func (p *fakePartition) OpenBlob(_ context.Context, r messages.Reference) (BlobFile, error) {
	if r.Hash[0] == 0 {
		return nil, messages.Errorf(messages.Gone, "read blob", "", "lost")
	}
	return struct {
		io.ReaderAt
		io.Closer
	}{strings.NewReader(strings.Repeat("x", int(r.Size))), io.NopCloser(nil)}, nil
}

// exportBlob writes a call that returns a blob, and whose argument is a lost blob.
func exportBlob(t *testing.T, to Target, withBlobs bool, b messages.Blob) *messages.Call {
	t.Helper()
	s := &stream{Carrier: &Carrier{partition: &fakePartition{}}, target: to, logger: slog.New(slog.DiscardHandler),
		sink: &messages.Object{Spec: &messages.Object_Sink{Sink: &messages.Sink{WithBlobs: withBlobs}}}}
	c := &messages.Call{Id: messages.NewCallID("a", 1, 0).Bytes(), Name: "s", Result: b.Stored(), Arguments: messages.Only(messages.Blob{Size: 1}.Stored())}
	if err := s.write(t.Context(), []*messages.Call{c}); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestDirectoryCopiesBlobsOnRequest(t *testing.T) {
	b := messages.Blob{Hash: [32]byte{1}, Size: 3}
	for withBlobs, want := range map[bool]string{false: "", true: "xxx"} {
		d := directory{t.TempDir()}
		c := exportBlob(t, &redactingTarget{Target: d}, withBlobs, b)
		record, _ := os.ReadFile(d.file(c))
		data, _ := os.ReadFile(filepath.Join(d.path, blobName(b.Reference())))
		if string(data) != want || !strings.Contains(string(record), b.Handle(messages.CallIDFrom(c.Id)).URL) || messages.HasBlobs(record) {
			t.Errorf("with blobs %v: copied %q, record %s", withBlobs, data, record)
		}
	}
}

func TestBucketCopiesBlobs(t *testing.T) {
	isolateAWS(t)
	store := newStore()
	url := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPut { // the credentials can only write
			w.WriteHeader(http.StatusForbidden)
			return
		}
		w.Header().Set("ETag", `"1"`)
		store.ServeHTTP(w, r)
	}))
	b := messages.Blob{Hash: [32]byte{1}, Size: 3}
	exportBlob(t, open(t, strings.Replace(url, "http://", "s3://KEY@", 1)+"/results/flow?tls=false"), true, b)
	if objects := store.Objects(); len(objects) != 2 || string(objects["flow/"+blobName(b.Reference())]) != "xxx" {
		t.Errorf("objects: %q", objects)
	}
}
