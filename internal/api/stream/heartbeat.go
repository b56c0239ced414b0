package stream

import (
	"context"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
)

// heartbeatInterval is how often a server stream is checked for silence. A stream is silent for
// less than twice as long. Most proxies close a response after 60 s without data.
const heartbeatInterval = 10 * time.Second

// Heartbeats returns an interceptor that keeps server streams flowing through proxies. It turns off
// nginx's response buffering, and sends a message without news while a stream is silent.
func Heartbeats() connect.Interceptor { return heartbeats{} }

type heartbeats struct{}

func (heartbeats) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc { return next }

func (heartbeats) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

func (heartbeats) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		if conn.Spec().StreamType != connect.StreamTypeServer {
			return next(ctx, conn)
		}
		conn.ResponseHeader().Set("X-Accel-Buffering", "no")
		beating := &heartbeatConn{StreamingHandlerConn: conn}
		done := make(chan struct{})
		var ticking sync.WaitGroup
		defer ticking.Wait()
		defer close(done)
		ticking.Go(func() { beating.run(done) })
		return next(ctx, beating)
	}
}

// heartbeatConn is a server stream that sends heartbeats between its handler's messages.
type heartbeatConn struct {
	connect.StreamingHandlerConn

	mu        sync.Mutex // serializes sends, and guards the fields below
	heartbeat any        // nil before the first message and after the last
	sent      bool       // since the last tick
}

func (c *heartbeatConn) Send(m any) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.heartbeat, c.sent = heartbeatAfter(m, c.heartbeat), true
	return c.StreamingHandlerConn.Send(m)
}

func (c *heartbeatConn) run(done <-chan struct{}) {
	ticker := time.NewTicker(heartbeatInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			c.tick()
		case <-done:
			return
		}
	}
}

func (c *heartbeatConn) tick() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.sent && c.heartbeat != nil {
		_ = c.StreamingHandlerConn.Send(c.heartbeat) // a broken connection also cancels the handler
	}
	c.sent = false
}

// heartbeatAfter returns the heartbeat that may follow m. Each is a message that clients already
// get when they reconnect, or one without content, so clients of every release accept it.
func heartbeatAfter(m, previous any) any {
	switch m := m.(type) {
	case *messages.Notice:
		if m.Channel == "" && m.State == "listening" {
			return m
		}
		return previous
	case *messages.LogPiece:
		if m.Call == nil {
			return &messages.LogPiece{Place: m.Place} // clients resume from the latest place
		}
	case *messages.ObjectResponse:
		return m
	case *messages.MetricsReport:
		return m.WithoutPoints()
	case *messages.ExportPiece:
		if m.Summary == nil {
			return &messages.ExportPiece{}
		}
	case *messages.BackupPiece:
		if !m.Last {
			return &messages.BackupPiece{}
		}
	}
	return nil
}
