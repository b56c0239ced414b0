package backup

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// fakeSnapshot is an in-memory snapshot of a group.
type fakeSnapshot struct {
	bytes  []byte
	log    []raftstore.Entry
	broken error
	closed chan struct{}
}

func (h *fakeSnapshot) Entries(_ context.Context, take func(raftstore.Entry) error) error {
	for _, e := range h.log {
		if err := take(e); err != nil {
			return err
		}
	}
	return h.broken
}
func (h *fakeSnapshot) State(_ context.Context, to io.Writer) error {
	_, err := to.Write(h.bytes)
	return err
}
func (h *fakeSnapshot) Close() { close(h.closed) }

func TestSnapshotIsServedToAnotherNode(t *testing.T) {
	here, there := net.Pipe()
	held := &fakeSnapshot{bytes: bytes.Repeat([]byte("state"), maxPart/3), log: []raftstore.Entry{{Index: 7, Term: 2, Data: []byte("one"), Digest: 9, Digested: true}, {Index: 9}}, closed: make(chan struct{})}
	go Serve(t.Context(), there, func(_ context.Context, id messages.GroupID, after []uint64) (Snapshot, error) {
		if id != 2 || len(after) != 0 {
			t.Errorf("group %d was asked for, behind %v", id, after)
		}
		return held, nil
	})
	c, err := Request(t.Context(), here, 2, nil)
	if err != nil {
		t.Fatal(err)
	}
	var got []raftstore.Entry
	take := func(e raftstore.Entry) error { got = append(got, e); return nil }
	if err := c.Entries(t.Context(), take); err != nil || len(got) != 2 || got[0].Digest != 9 || !got[0].Digested || string(got[0].Data) != "one" || got[1].Index != 9 || got[1].Digested {
		t.Errorf("entries %v, %v", got, err)
	}
	var state bytes.Buffer
	if err := c.State(t.Context(), &state); err != nil || !bytes.Equal(state.Bytes(), held.bytes) {
		t.Errorf("%d bytes of state, %v", state.Len(), err)
	}
	held.broken = messages.Errorf(messages.Gone, "", "", "its log was cut")
	if err := c.Entries(t.Context(), take); !errors.Is(err, messages.Gone) || !strings.Contains(err.Error(), "its log was cut") {
		t.Errorf("got %v", err)
	}
	c.Close()
	<-held.closed
}

// The server releases the snapshot when the client disconnects.
func TestSnapshotIsReleasedOnDisconnect(t *testing.T) {
	here, there := net.Pipe()
	held := &fakeSnapshot{closed: make(chan struct{})}
	go func() { _, _ = here.Write([]byte("{}\n")) }()
	err := Serve(t.Context(), there, func(context.Context, messages.GroupID, []uint64) (Snapshot, error) {
		here.Close()
		return held, nil
	})
	select {
	case <-held.closed:
	default:
		t.Errorf("it is still held: %v", err)
	}
}
