package blobs

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"time"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/messages"
)

// Client stores and reads blobs on a worker node. Such a node has only a cache, and makes every
// transfer through a server.
type Client struct {
	Store *blob.Store
	// Dial opens a connection that a server passes to ServeWorker.
	Dial    func(context.Context) (net.Conn, error)
	flights flights
}

// dial opens a connection for transfers of refs. The claim may be nil.
func (w *Client) dial(ctx context.Context, claim *cluster.Claim, refs []messages.Reference) (net.Conn, error) {
	raw, err := w.Dial(ctx)
	if err != nil || claim == nil {
		return raw, err
	}
	c := newConn(ctx, raw)
	defer c.stop()
	body, err := claim.Encode(refs)
	if err == nil {
		err = c.send(request{Op: opClaim, Size: uint64(len(body))})
	}
	if err == nil {
		_, err = c.Write(body)
	}
	if err != nil {
		return nil, errors.Join(err, raw.Close())
	}
	return raw, nil
}

// Fetch is like Service.Fetch.
func (w *Client) Fetch(ctx context.Context, claim *cluster.Claim, group messages.GroupID, refs []messages.Reference) error {
	server := newSession(ctx, func(string) (net.Conn, error) { return w.dial(ctx, claim, nil) })
	defer server.Close()
	for _, r := range refs {
		if w.Store.Recheck(r) {
			continue
		}
		err := w.flights.do(ctx, w.Store, r, func() error {
			d := &resumingReader{server: server, request: request{Op: opGet, Group: uint32(group), Hash: r.Hash, Size: r.Size}}
			if err := d.connect(); err != nil {
				return err
			}
			return w.Store.Receive(r, d)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// An interrupted download is resumed for up to resumeTimeout, with resumePause between tries.
const (
	resumeTimeout = 20 * time.Second
	resumePause   = 250 * time.Millisecond
)

// resumingReader reads a blob from a server. If the connection fails, it continues on a new one.
type resumingReader struct {
	server  *session
	request request // has the offset of the next Read
	data    io.Reader
}

func (d *resumingReader) connect() (err error) {
	d.data, err = d.server.get("", d.request)
	return err
}

func (d *resumingReader) Read(p []byte) (int, error) {
	if d.request.Offset == d.request.Size {
		return 0, io.EOF
	}
	n, err := d.data.Read(p)
	for began := time.Now(); n == 0 && err != nil; {
		if time.Since(began) > resumeTimeout || !wake.After(d.server.ctx, resumePause) {
			return 0, temporary(err)
		}
		d.server.Close()
		clear(d.server.unreachable)
		if err = d.connect(); err == nil {
			n, err = d.data.Read(p)
		} else if !errors.Is(err, messages.Unavailable) {
			return 0, err
		}
	}
	d.request.Offset += uint64(n)
	return n, nil
}

// Bring is like Service.Bring. It adds the receipts of the blobs to the claim, unless that is nil.
func (w *Client) Bring(ctx context.Context, claim *cluster.Claim, group messages.GroupID, refs []messages.Reference) error {
	err := w.bring(ctx, claim, group, refs, w.Store.Staged)
	if claim != nil && errors.Is(err, messages.Denied) {
		// A call stops referring to a blob when it replaces its checkpoint, but the node still has the data.
		err = w.bring(ctx, claim, group, refs, w.Store.Has)
	}
	return err
}

// bring sends the data of the blobs that upload selects, and only the names of the others.
func (w *Client) bring(ctx context.Context, claim *cluster.Claim, group messages.GroupID, refs []messages.Reference, upload func(messages.Reference) bool) error {
	raw, err := w.dial(ctx, claim, refs)
	if err != nil {
		return temporary(err)
	}
	c := newConn(ctx, raw)
	defer c.Close()
	var total uint64
	for _, r := range refs {
		if total += r.Size + slowestRate/16; upload(r) {
			err = w.put(c, group, r)
		} else {
			err = c.send(request{Op: opName, Hash: r.Hash, Size: r.Size})
		}
		if err != nil {
			return err
		}
	}
	if err := c.send(request{Op: opCommit, Group: uint32(group)}); err != nil {
		return err
	}
	if err := c.readStatus(timeFor(total)); err != nil || claim == nil {
		return err
	}
	return claim.ReadReceipts(c, messages.Distinct(slices.Clone(refs)))
}

func (w *Client) put(c conn, group messages.GroupID, r messages.Reference) error {
	f, err := w.Store.Open(r)
	if err != nil {
		return err
	}
	defer f.Close()
	if err = c.send(request{Op: opPut, Group: uint32(group), Size: r.Size}); err == nil {
		err = c.readStatus(idleTimeout)
	}
	if err == nil {
		_, err = blob.Copy(c, f)
	}
	if err != nil {
		return err
	}
	return c.readStatus(timeFor(r.Size))
}

// maxWorkerBlobs limits the blobs of one opCommit.
const maxWorkerBlobs = 4 * messages.MaxHandles

// ServeWorker serves a worker node's Client, and closes the connection. The server computes the
// hashes of new blobs itself.
func (s *Service) ServeWorker(ctx context.Context, node string, claims cluster.ClaimChecker, raw net.Conn) {
	w := &workerStream{Service: s, conn: newConn(ctx, raw), node: node, claims: claims}
	defer w.conn.Close()
	var err error
	for q, ok := w.conn.next(); ok && len(w.named)+len(w.received) <= maxWorkerBlobs && q.Group <= messages.MaxPartitions; q, ok = w.conn.next() {
		switch group := messages.GroupID(q.Group); {
		case q.Op == opClaim && w.claim == nil:
			w.claim, err = cluster.ReadClaim(w.conn, q.Size)
		case q.Op == opGet && group != messages.Meta:
			err = w.get(ctx, group, q)
		case q.Op == opName:
			w.named = append(w.named, q.ref())
		case q.Op == opPut:
			var release func()
			if release, err = w.put(ctx, group, q.Size); release != nil {
				defer release()
			}
		case q.Op == opCommit:
			w.commit(ctx, group)
			return
		default:
			return
		}
		if err != nil {
			return
		}
	}
}

// workerStream is the state of a connection from a worker node.
type workerStream struct {
	*Service
	conn            conn
	node            string
	claims          cluster.ClaimChecker
	claim           *messages.CallClaim // nil until the node has sent one
	named, received []messages.Reference
}

func (w *workerStream) get(ctx context.Context, group messages.GroupID, q request) error {
	if err := w.claims.Check(ctx, w.claim, group, []messages.Reference{q.ref()}); err != nil {
		return w.conn.writeStatus(err)
	}
	data, err := w.OpenVerified(ctx, group, q.ref())
	return w.conn.respond(q, data, err)
}

// put receives a blob. If release is not nil, the caller must call it.
func (w *workerStream) put(ctx context.Context, group messages.GroupID, size uint64) (release func(), err error) {
	if len(w.received) == 0 {
		err = w.claims.Check(ctx, w.claim, group, nil)
	}
	var r messages.Reference
	if err == nil {
		r, release, err = w.receive(ctx, w.conn, group, size)
	}
	if err != nil {
		return nil, errors.Join(err, w.conn.writeStatus(err))
	}
	w.received = append(w.received, r)
	return release, w.conn.writeStatus(nil)
}

// commit stores the blobs in a partition and responds. If the response is lost, the node retries.
func (w *workerStream) commit(ctx context.Context, group messages.GroupID) {
	refs := messages.Distinct(slices.Concat(w.named, w.received))
	err := w.claims.Check(ctx, w.claim, group, w.named)
	if err == nil {
		err = w.bring(ctx, group, group, refs, w.node, false)
	}
	if w.conn.writeStatus(err) == nil && err == nil && w.claim != nil {
		_, _ = w.conn.Write(w.claims.Receipts(w.claim, refs))
	}
}

func (s *Service) receive(ctx context.Context, c conn, group messages.GroupID, size uint64) (r messages.Reference, release func(), err error) {
	in, err := s.newIntake(ctx, group, size)
	if err != nil {
		return r, nil, err
	}
	if err := c.writeStatus(nil); err != nil {
		in.close()
		return r, nil, err
	}
	return in.receive(io.LimitReader(c, int64(size)))
}
