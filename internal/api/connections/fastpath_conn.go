package connections

import (
	"context"
	"errors"
	"net/http"
	"os"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/elasticcode/flow/internal/api/admission"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/messages"
)

const (
	// lineBuffer has room for most requests. It is there for as long as the connection is.
	lineBuffer = 4 << 10
	// stepStraight is how much of a request must come within HeaderTimeout.
	stepStraight = 16 << 10
	// answerHead is room for what stands before the content of an answer.
	answerHead = 160
	// lookAfter is how long a call runs before somebody hears whether its client still waits.
	lookAfter = time.Second
	// idleSpread is by how much less than IdleTimeout a client may have: to set a new deadline for each
	// call costs more than to write the answer's head.
	idleSpread = IdleTimeout / 40
)

// errOther says that something else than a single call came.
var errOther = errors.New("not a single call")

// fastConn is a connection on which calls come one at a time. The goroutine that serves it reads
// and writes; while it waits for a call that takes long, another hears whether the client
// goes away.
type fastConn struct {
	conn   *connection
	buffer []byte
	have   int         // bytes of buffer that were read and are of no request yet
	who    http.Header // who sent the latest request
	answer []byte      // memory for the next answer
	until  time.Time   // by when the next request has to come
	date   []byte      // of the latest answer
	second int64       // that it was in

	lane    *guard.Lane        // nil: it takes everybody
	gone    context.CancelFunc // to be called when the client is
	look    *time.Timer        // begins to hear; nil: it never was set
	hearing chan struct{}      // told when somebody begins to
	looked  chan []byte        // what was heard, when somebody did
}

func newFastConn(conn *connection, gone context.CancelFunc) *fastConn {
	l := &fastConn{conn: conn, buffer: make([]byte, lineBuffer), gone: gone, hearing: make(chan struct{}, 1), looked: make(chan []byte, 1)}
	l.allow(HeaderTimeout)
	return l
}

// allow says how long the client may take for what it sends next.
func (l *fastConn) allow(d time.Duration) {
	l.until = time.Now().Add(d)
	_ = l.conn.SetReadDeadline(l.until)
}

// next waits for a request. After errOther the buffer has what came in its place.
func (l *fastConn) next(ctx context.Context) (*singleCall, error) {
	for begun := 0; ; { // bytes for which there is a deadline
		if l.have > 0 {
			r := &singleCall{header: l.who}
			size, f := r.read(l.buffer[:l.have])
			if f == formWhole && !l.lane.Takes(r.token) {
				f = formOther // net/http says who may not, and why
			}
			switch {
			case f == formWhole:
				l.who = r.header
				l.use(size)
				return r, nil
			case f == formOther || size == 0 && l.have == len(l.buffer):
				return nil, errOther
			case size > len(l.buffer):
				l.resize(size)
			}
			if begun == 0 || l.have >= begun+stepStraight {
				begun = l.have
				l.allow(HeaderTimeout)
			}
		}
		if ctx.Err() != nil { // its end sets a deadline, but that may have been just before ours
			return nil, ctx.Err()
		}
		read := l.conn.Read // of the rest of a request
		if l.have == 0 {
			read = l.conn.await
		}
		n, err := read(l.buffer[l.have:])
		if l.have += n; n == 0 && err != nil {
			return nil, err
		}
	}
}

// use takes a request out of the buffer.
func (l *fastConn) use(size int) {
	rest := l.buffer[size:l.have]
	if len(l.buffer) > lineBuffer { // the request keeps the buffer
		l.buffer = make([]byte, max(lineBuffer, len(rest)))
	}
	l.have = copy(l.buffer, rest)
}

func (l *fastConn) resize(size int) {
	b := make([]byte, size)
	copy(b, l.buffer[:l.have])
	l.buffer = b
}

// begin says that the client waits from now on.
func (l *fastConn) begin() {
	if l.look == nil {
		l.look = time.AfterFunc(lookAfter, l.hear)
		return
	}
	l.look.Reset(lookAfter)
}

// hear reads a byte: there will be none while a client waits that is still there.
func (l *fastConn) hear() {
	_ = l.conn.SetReadDeadline(time.Time{})
	l.hearing <- struct{}{}
	b := make([]byte, 1)
	n, err := l.conn.Read(b)
	if n == 0 && !errors.Is(err, os.ErrDeadlineExceeded) {
		l.gone()
	}
	l.looked <- b[:n]
}

// end says that the client gets its answer now, and has until then to send more.
func (l *fastConn) end() {
	if !l.look.Stop() {
		<-l.hearing
		_ = l.conn.SetReadDeadline(time.Unix(1, 0))
		l.have += copy(l.buffer[l.have:], <-l.looked)
		l.until = time.Time{}
	}
	if time.Until(l.until) < IdleTimeout-idleSpread {
		l.allow(IdleTimeout)
	}
}

// today is the time as HTTP writes it, which is the same for a second.
func (l *fastConn) today() []byte {
	if now := time.Now(); now.Unix() != l.second {
		l.second, l.date = now.Unix(), now.UTC().AppendFormat(l.date[:0], http.TimeFormat)
	}
	return l.date
}

// tell writes the end of a call.
func (l *fastConn) tell(info *messages.CallInfo, to *admission.Client) error {
	var large []byte // the result, which is not copied
	if result := info.GetResult(); len(result) > messages.MaxInline && utf8.ValidString(result) {
		large, info.Result = messages.SharedBytes(result), nil
	}
	b, err := messages.Append(append(l.answer[:0], make([]byte, answerHead)...), info)
	if err != nil {
		return err
	}
	if large != nil {
		b = messages.AppendResultHead(b, len(large)) // fields of a message may come in any order
	}
	var room [answerHead]byte
	head := append(room[:0], messages.AnswerBegin...)
	head = append(head, l.today()...)
	head = append(head, messages.AnswerSize...)
	head = strconv.AppendInt(head, int64(len(b)-answerHead+len(large)), 10)
	head = append(head, "\r\n\r\n"...)
	begin := answerHead - len(head)
	copy(b[begin:], head)
	if _, err = to.Send(l.conn, b[begin:]); err == nil && large != nil {
		_, err = to.Send(l.conn, large)
	}
	if l.answer = b; cap(b) > lineBuffer {
		l.answer = nil
	}
	return err
}
