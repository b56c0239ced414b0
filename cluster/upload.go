package cluster

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/elasticcode/flow/messages"
)

// A partition stores a large value under its hash, and does not verify the chunks. A worker
// node that could propose chunks could store false data under the hash of another pool's value. So
// it sends the whole value to a server, which computes the hash and proposes the chunks.
//
// On the stream, each value is an uploadHeader and its bytes. The server responds to each with
// WriteStatus.

const (
	uploadTimeout  = 2 * time.Minute       // for one value
	uploadIdle     = 10 * time.Second      // for one read of a value
	maxUploadBytes = 4 * messages.MaxValue // in memory on a server
	maxUploadShare = maxUploadBytes / 2    // for the nodes of one join token
)

type uploadHeader struct{ Group, Size uint32 }

// Upload sends large values to a server over a StreamValues connection, and closes the connection.
func Upload(ctx context.Context, c net.Conn, group messages.GroupID, all []messages.Large) error {
	defer c.Close()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	for _, value := range all {
		_ = c.SetDeadline(time.Now().Add(uploadTimeout)) // if this fails, so does the write
		if err := binary.Write(c, binary.BigEndian, uploadHeader{uint32(group), uint32(len(value.Text))}); err != nil {
			return err
		}
		if _, err := c.Write(value.Text); err != nil {
			return err
		}
		if err := errors.Join(ReadStatus(c)); err != nil {
			return err
		}
	}
	return nil
}

// Uploads receives the large values of worker nodes.
type Uploads struct {
	router *Router
	memory *semaphore.Weighted
	shares sync.Map // *semaphore.Weighted by join token ID
}

// NewUploads returns the receiver for a server's router.
func NewUploads(r *Router) *Uploads {
	return &Uploads{router: r, memory: semaphore.NewWeighted(maxUploadBytes)}
}

// Serve stores the values on a StreamValues connection, and closes the connection. token is the ID
// of the sender's join token.
func (u *Uploads) Serve(ctx context.Context, token string, c net.Conn) {
	defer c.Close()
	for {
		var h uploadHeader
		if c.SetDeadline(time.Now().Add(uploadTimeout)) != nil || binary.Read(c, binary.BigEndian, &h) != nil {
			return
		}
		if err := u.store(ctx, token, c, h); WriteStatus(c, err) != nil || err != nil {
			return
		}
	}
}

func (u *Uploads) store(ctx context.Context, token string, c net.Conn, h uploadHeader) error {
	if h.Size == 0 || h.Size > messages.MaxValue || h.Group == uint32(messages.Meta) || h.Group > messages.MaxPartitions {
		return messages.Errorf(messages.Invalid, "store large value", "", "internal error: the upload has an invalid size or destination (%d bytes, Raft group %d)", h.Size, h.Group)
	}
	ctx, cancel := context.WithTimeout(ctx, uploadTimeout)
	defer cancel()
	stored, _ := u.shares.LoadOrStore(token, semaphore.NewWeighted(maxUploadShare))
	share := stored.(*semaphore.Weighted)
	if err := share.Acquire(ctx, int64(h.Size)); err != nil {
		return err
	}
	defer share.Release(int64(h.Size))
	if err := u.memory.Acquire(ctx, int64(h.Size)); err != nil {
		return err
	}
	defer u.memory.Release(int64(h.Size))
	text := make([]byte, h.Size)
	if _, err := io.ReadFull(uploadReader{ctx, c}, text); err != nil {
		return err
	}
	if !messages.IsJSON(text) || !HasValidHandles(text) { // partitions assume that the proposer has checked this
		return messages.Errorf(messages.Invalid, "store large value", "", "the value is not JSON")
	}
	return u.router.Bring(ctx, messages.GroupID(h.Group), false, []messages.Large{{Reference: messages.ReferenceTo(text), Text: text}})
}

// HasValidHandles reports whether every byte 0xFF in a worker node's JSON starts a stored handle that
// messages.ImportBlobs could have written.
func HasValidHandles(text []byte) bool {
	for count := 0; count <= messages.MaxHandles; count++ {
		mark := bytes.IndexByte(text, 0xFF)
		if mark <= 0 {
			return mark < 0
		}
		end := mark + bytes.IndexByte(text[mark:], '"') + 1
		b, ok := messages.ReadBlob(text[mark-1 : end])
		if !ok || b.Size > messages.MaxBlob || !bytes.Equal(b.Stored(), text[mark-1:end]) || (messages.Handle{Type: b.Type, Name: b.Name}).CheckLabels() != nil {
			return false
		}
		// A handle is exported as an object, so it cannot be part of a string or the name of a member.
		if bytes.HasSuffix(text[:mark-1], []byte(`\`)) || bytes.HasPrefix(bytes.TrimLeft(text[end:], " \t\r\n"), []byte(":")) {
			return false
		}
		text = text[end:]
	}
	return false
}

// uploadReader reads from a connection until ctx ends or the sender is silent for uploadIdle.
type uploadReader struct {
	ctx  context.Context
	conn net.Conn
}

func (r uploadReader) Read(p []byte) (int, error) {
	if err := errors.Join(r.ctx.Err(), r.conn.SetReadDeadline(time.Now().Add(uploadIdle))); err != nil {
		return 0, err
	}
	return r.conn.Read(p)
}
