package connections

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// countedConn counts reads.
type countedConn struct {
	net.Conn
	reads int
}

func (c *countedConn) Read(b []byte) (int, error) {
	c.reads++
	return c.Conn.Read(b)
}

// brought is a connection that brings texts, one after the other; written tells of their end.
func brought(t *testing.T, before string, texts ...string) (conn net.Conn, counted *countedConn, written chan error) {
	t.Helper()
	ours, theirs := net.Pipe()
	counted = &countedConn{Conn: ours}
	conn = handOver(opened(counted), []byte(before))
	t.Cleanup(func() {
		conn.Close()
		theirs.Close()
	})
	written = make(chan error, 1)
	go func() {
		for _, text := range texts {
			if _, err := io.WriteString(theirs, text); err != nil {
				written <- err
				return
			}
		}
		written <- nil
	}()
	return conn, counted, written
}

// read reads texts as net/http does: it asks for as many bytes as they have.
func read(t *testing.T, conn net.Conn, texts ...string) {
	t.Helper()
	for _, want := range texts {
		b := make([]byte, len(want))
		if _, err := io.ReadFull(conn, b); err != nil || string(b) != want {
			t.Fatalf("read %q, %v, want %q", b, err, want)
		}
	}
}

const (
	head1, body1 = "\x00\x00\x05head-1", "body1"
	head2, body2 = "\x00\x00\x07head-2", "body--2"
)

func TestWhatCameTogetherIsReadAtOnce(t *testing.T) {
	conn, counted, written := brought(t, preface+head1[:4], head1[4:]+body1+head2+body2)
	read(t, conn, preface[:14], preface[14:], head1, body1, head2, body2)
	if err := <-written; err != nil {
		t.Error(err)
	}
	if counted.reads != 1 {
		t.Errorf("the connection was read %d times", counted.reads)
	}
}

// TestLeaveIsTakenBetweenFrames, however much of one has come when the connection is to make way.
func TestLeaveIsTakenBetweenFrames(t *testing.T) {
	const frame = head1 + body1
	for came := range len(frame) {
		synctest.Test(t, func(t *testing.T) {
			ours, theirs := net.Pipe()
			defer theirs.Close()
			conn := handOver(opened(ours), []byte(preface+frame[:came]))
			defer conn.Close()
			read(t, conn, preface)
			go func() {
				synctest.Wait() // until who reads below waits for more
				if err := conn.(*http2Conn).takeLeave(); err != nil {
					t.Error(err)
				}
				if _, err := io.WriteString(theirs, frame[came:]); err != nil {
					t.Error(err)
				}
			}()
			if came < frameHead {
				read(t, conn, goAway[:frameHead], goAway[frameHead:], head1, body1)
			} else {
				read(t, conn, head1, body1, goAway[:frameHead], goAway[frameHead:])
			}
		})
	}
}

// TestADeadlineEndsOneRead: net/http breaks a read off so, and reads on.
func TestADeadlineEndsOneRead(t *testing.T) {
	conn, _, written := brought(t, "", "more")
	if err := conn.SetReadDeadline(time.Unix(1, 0)); err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Read(make([]byte, 4)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("a read behind its deadline: %v", err)
	}
	if err := conn.SetReadDeadline(time.Time{}); err != nil {
		t.Fatal(err)
	}
	read(t, conn, "more")
	if err := <-written; err != nil {
		t.Error(err)
	}
}
