package stream

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// recordingConn is a server stream that records what is sent on it.
type recordingConn struct {
	connect.StreamingHandlerConn
	header  http.Header
	sent    []proto.Message
	last    time.Time
	silence time.Duration // the longest
}

func (c *recordingConn) Spec() connect.Spec {
	return connect.Spec{StreamType: connect.StreamTypeServer}
}

func (c *recordingConn) ResponseHeader() http.Header { return c.header }

func (c *recordingConn) Send(m any) error {
	c.sent = append(c.sent, m.(proto.Message))
	c.silence, c.last = max(c.silence, time.Since(c.last)), time.Now()
	return nil
}

func TestSilentStreamsSendHeartbeats(t *testing.T) {
	listening := &messages.Notice{State: "listening", Date: 1}
	place := &messages.LogPlace{Attempt: 2, Own: 5}
	object := &messages.ObjectResponse{Object: &messages.Object{Name: "new"}}
	for name, test := range map[string]struct {
		messages  []proto.Message
		heartbeat proto.Message
	}{
		"listen":          {[]proto.Message{listening, &messages.Notice{Channel: "task", State: "finished"}}, listening},
		"follow":          {[]proto.Message{&messages.LogPiece{}, &messages.LogPiece{Text: "hello", Dropped: 1, Place: place}}, &messages.LogPiece{Place: place}},
		"watch":           {[]proto.Message{&messages.ObjectResponse{}, object}, object},
		"backup":          {[]proto.Message{&messages.BackupPiece{Data: []byte("x")}}, &messages.BackupPiece{}},
		"finished follow": {[]proto.Message{&messages.LogPiece{}, &messages.LogPiece{Call: &messages.CallInfo{}}}, nil},
		"export":          {[]proto.Message{&messages.ExportPiece{Actors: []byte("x")}}, &messages.ExportPiece{}},
		"finished export": {[]proto.Message{&messages.ExportPiece{}, &messages.ExportPiece{Summary: &messages.ExportSummary{}}}, nil},
		"finished backup": {[]proto.Message{&messages.BackupPiece{}, &messages.BackupPiece{Last: true}}, nil},
		"not started":     {nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				conn := &recordingConn{header: http.Header{}, last: time.Now()}
				err := Heartbeats().WrapStreamingHandler(func(_ context.Context, conn connect.StreamingHandlerConn) error {
					for _, m := range test.messages {
						if err := conn.Send(m); err != nil {
							return err
						}
					}
					time.Sleep(5 * time.Minute)
					return nil
				})(t.Context(), conn)
				if err != nil || conn.header.Get("X-Accel-Buffering") != "no" {
					t.Fatalf("error %v, header %v", err, conn.header)
				}
				beats := conn.sent[len(test.messages):]
				for _, beat := range beats {
					if !proto.Equal(beat, test.heartbeat) {
						t.Fatalf("heartbeat %v, want %v", beat, test.heartbeat)
					}
				}
				if silence := max(conn.silence, time.Since(conn.last)); test.heartbeat != nil && silence > 20*time.Second {
					t.Errorf("the stream was silent for %v", silence)
				}
			})
		})
	}
}
