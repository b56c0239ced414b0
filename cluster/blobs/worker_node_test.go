package blobs

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

// fakeClaims lets a node use every blob except the denied ones.
type fakeClaims struct{ denied []messages.Reference }

func (f *fakeClaims) Check(_ context.Context, _ *messages.CallClaim, _ messages.GroupID, refs []messages.Reference) error {
	if slices.ContainsFunc(refs, func(r messages.Reference) bool { return slices.Contains(f.denied, r) }) {
		return messages.Errorf(messages.Denied, "use blob", "", "denied")
	}
	return nil
}

func (*fakeClaims) Receipts(_ *messages.CallClaim, refs []messages.Reference) (all []byte) {
	for _, r := range refs {
		all = append(all, r.Hash[:cluster.ReceiptSize]...)
	}
	return all
}

// brittleConn fails after it has read some bytes.
type brittleConn struct {
	net.Conn
	left int
}

func (c *brittleConn) Read(p []byte) (int, error) {
	if c.left == 0 {
		return 0, errors.Join(errors.New("connection reset"), c.Close())
	}
	n, err := c.Conn.Read(p[:min(len(p), c.left)])
	c.left -= n
	return n, err
}

// workerClient returns a worker node whose connections each deliver at most limit bytes.
func (w *world) workerClient(claims *fakeClaims, limit int) *Client {
	store, err := blob.Open(blob.Config{Dir: w.t.TempDir()})
	w.must(err)
	return &Client{Store: store, Dial: func(ctx context.Context) (net.Conn, error) {
		here, there := net.Pipe()
		go w.nodes["a"].ServeWorker(ctx, "worker", claims, there)
		return &brittleConn{here, limit}, nil
	}}
}

// storeFromWorker stores a blob in partition 1.
func (w *world) storeFromWorker(text string) []messages.Reference {
	client := w.workerClient(&fakeClaims{}, 1<<20)
	r, release, err := client.Store.Put(strings.NewReader(text))
	w.must(err)
	defer release()
	w.must(client.Bring(w.t.Context(), &cluster.Claim{}, 1, []messages.Reference{r}))
	return []messages.Reference{r}
}

func TestWorkerNodeResumesAnInterruptedDownload(t *testing.T) {
	inWorld(t, "a", func(w *world) {
		refs := w.storeFromWorker(strings.Repeat("0123456789", 1000))
		client := w.workerClient(&fakeClaims{}, 999)
		w.must(client.Fetch(w.t.Context(), &cluster.Claim{}, 1, refs))
		w.must(client.Store.Check(refs[0]))
	})
}

func TestWorkerNodeUploadsACachedBlobThatItMayNotName(t *testing.T) {
	inWorld(t, "a", func(w *world) {
		refs, claims, claim := w.storeFromWorker("checkpoint"), &fakeClaims{}, &cluster.Claim{}
		client, stranger := w.workerClient(claims, 1<<20), w.workerClient(claims, 1<<20)
		w.must(client.Fetch(w.t.Context(), claim, 1, refs))
		claims.denied = refs
		if err := stranger.Bring(w.t.Context(), claim, 1, refs); !errors.Is(err, messages.Denied) {
			w.t.Errorf("without the data: %v", err)
		}
		w.must(client.Bring(w.t.Context(), claim, 1, refs))
		if got := claim.Receipts(refs); !slices.Equal(got, claims.Receipts(nil, refs)) {
			w.t.Errorf("got the receipt %x", got)
		}
	})
}
