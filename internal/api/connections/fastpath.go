package connections

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"runtime"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/admission"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/tasks"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// FastPath serves calls that clients send by themselves (client/straight.go). Of what such a
// request costs a node, net/http and Connect are the half. It knows one form of it, and
// leaves any other to them.
type FastPath struct {
	tasks     *tasks.Service
	running   *admission.InFlight
	guard     *guard.Guard
	memory    *admission.Budget
	errors    *rpc.ErrorMapper
	writer    *connect.ErrorWriter
	recovered func(context.Context, connect.Spec, http.Header, any) error
}

// NewFastPath makes what serves single calls, with the same checks and errors as for all others.
func NewFastPath(tasks *tasks.Service, running *admission.InFlight, guard *guard.Guard, memory *admission.Budget, errors *rpc.ErrorMapper, logger *slog.Logger) *FastPath {
	return &FastPath{tasks: tasks, running: running, guard: guard, memory: memory, errors: errors, recovered: rpc.Recovered(logger),
		writer: connect.NewErrorWriter(connect.WithCodec(messages.Codec{}))}
}

var runSpec = connect.Spec{Procedure: messagesconnect.TasksRunProcedure}

// serve answers the calls that come on a connection, one after the other, until it ends or
// something else comes: then rest is the connection as if nobody had read of it.
func (s *FastPath) serve(ctx context.Context, conn *connection) (rest net.Conn) {
	ctx, leave := context.WithCancel(ctx)
	defer leave()
	stays := context.AfterFunc(ctx, func() {
		_ = conn.SetReadDeadline(time.Unix(1, 0))
		_ = conn.SetWriteDeadline(time.Now().Add(StopTimeout))
	})
	defer func() { // beside the call itself there is little to fail, and the node must not end with it
		if p := recover(); p != nil {
			_ = s.recovered(ctx, runSpec, nil, p)
			_ = conn.Close()
		}
	}()
	l := newFastConn(conn, leave)
	l.lane = s.guard.Lane(conn)
	for {
		r, err := l.next(ctx)
		if err == nil {
			err = s.answer(ctx, l, r)
		}
		switch {
		case err == errOther && stays():
			_ = conn.SetReadDeadline(time.Time{})
			return handOver(conn, l.buffer[:l.have])
		case err != nil:
			_ = conn.Close()
			return nil
		}
	}
}

// answer runs a call and tells its end. An error means that the client is gone.
func (s *FastPath) answer(ctx context.Context, l *fastConn, r *singleCall) error {
	from := admission.NewClient(s.memory, l.conn, l.conn.Conn)
	h := admission.NewReservation(from)
	defer h.Release()
	l.begin()
	as, header := l.lane.As(ctx, r.header, r.token)
	r.header = header
	info, err := s.run(admission.WithReservation(as, h), r)
	l.end()
	// Answers become ready together, as an entry of the log is applied: whoever writes first wakes
	// up the client for one.
	runtime.Gosched()
	if err != nil {
		return s.refuse(l, s.errors.Wire(ctx, messagesconnect.TasksRunProcedure, err))
	}
	return l.tell(info, from)
}

func (s *FastPath) run(ctx context.Context, r *singleCall) (info *messages.CallInfo, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = s.recovered(ctx, runSpec, nil, p)
		}
	}()
	if err := s.guard.Allow(ctx, runSpec.Procedure, &r.run); err != nil {
		return nil, err
	}
	if err := s.running.Enter("run"); err != nil {
		return nil, err
	}
	defer s.running.Leave()
	if r.timeout > 0 {
		bounded, cancel := context.WithTimeout(ctx, r.timeout)
		defer cancel()
		ctx = bounded
	}
	return s.tasks.RunAs(ctx, r.header, &r.run)
}

// refuse answers with an error, as Connect does.
func (s *FastPath) refuse(l *fastConn, err error) error {
	asked := &http.Request{Method: http.MethodPost, Header: http.Header{"Content-Type": {protoType}, "Connect-Protocol-Version": {"1"}}}
	w := &written{header: http.Header{}, status: http.StatusOK}
	if err := s.writer.Write(w, asked, err); err != nil {
		return err
	}
	w.header.Set("Date", time.Now().UTC().Format(http.TimeFormat))
	response := http.Response{StatusCode: w.status, ProtoMajor: 1, ProtoMinor: 1, Header: w.header, ContentLength: int64(w.body.Len()), Body: io.NopCloser(&w.body)}
	whole := bufio.NewWriter(l.conn)
	if err := response.Write(whole); err != nil {
		return err
	}
	return whole.Flush()
}

// written is what Connect writes an error to.
type written struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (w *written) Header() http.Header         { return w.header }
func (w *written) WriteHeader(status int)      { w.status = status }
func (w *written) Write(b []byte) (int, error) { return w.body.Write(b) }
