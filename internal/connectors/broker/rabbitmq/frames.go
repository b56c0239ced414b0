package rabbitmq

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
)

// The layout of AMQP frames.
const (
	headerFrame, bodyFrame = 2, 3
	frameStart             = 7 // bytes of the type, the channel and the size
	frameEnd               = 0xce
	minPayload             = 4096 - frameStart - 1 // every connection allows this size

	bodySizeAt, flagsAt, propertiesAt       = 4, 12, 14 // in the payload of a header frame
	hasContentType, hasEncoding, hasHeaders = 0x80, 0x40, 0x20

	maxHeaderFrame = 128 << 20
)

// headerMover moves the header table of each incoming message to the start of its body, where splitBody
// reads it.
//
// The library closes the connection if a table is deeply nested, has many entries, or exceeds the frame
// size, which happens when RabbitMQ adds headers of its own. The broker would then redeliver all
// prefetched messages until it discards them.
type headerMover struct {
	net.Conn
	in        *bufio.Reader
	rewritten []byte // frames that were not read yet
	unchanged int64  // bytes that remain of another frame
}

func newHeaderMover(conn net.Conn) *headerMover {
	return &headerMover{Conn: conn, in: bufio.NewReader(conn)}
}

func (m *headerMover) Read(p []byte) (n int, err error) {
	if len(m.rewritten) == 0 && m.unchanged == 0 {
		if err := m.nextFrame(); err != nil {
			return 0, err
		}
	}
	if m.unchanged > 0 {
		n, err = m.in.Read(p[:min(int64(len(p)), m.unchanged)])
		m.unchanged -= int64(n)
		return n, err
	}
	n = copy(p, m.rewritten)
	m.rewritten = m.rewritten[n:]
	return n, nil
}

func (m *headerMover) nextFrame() error {
	start, err := m.in.Peek(frameStart)
	if err != nil {
		return err
	}
	channel, size := binary.BigEndian.Uint16(start[1:]), frameStart+int64(binary.BigEndian.Uint32(start[3:]))+1
	if start[0] != headerFrame {
		m.unchanged = size
		return nil
	}
	if size > maxHeaderFrame {
		return fmt.Errorf("a message's headers are too large: %d bytes (limit %d)", size, maxHeaderFrame)
	}
	frame := make([]byte, size)
	if _, err := io.ReadFull(m.in, frame); err != nil {
		return err
	}
	header, table, err := cutTable(frame[frameStart : size-1])
	if err != nil {
		return err
	}
	m.rewritten = appendFrame(nil, headerFrame, channel, header)
	for chunk := range slices.Chunk(table, minPayload) {
		m.rewritten = appendFrame(m.rewritten, bodyFrame, channel, chunk)
	}
	return nil
}

// cutTable removes the table from the payload of a header frame, and adds its size to that of the body.
func cutTable(payload []byte) (header, table []byte, err error) {
	d := decoder{rest: payload}
	if d.take(propertiesAt); d.err != nil {
		return nil, nil, d.err
	}
	for _, flag := range []byte{hasContentType, hasEncoding} {
		if payload[flagsAt]&flag != 0 {
			d.sized(1)
		}
	}
	from := len(payload) - len(d.rest)
	table = make([]byte, 4) // an empty one
	if payload[flagsAt]&hasHeaders != 0 {
		d.sized(4)
		table = payload[from : len(payload)-len(d.rest)]
	}
	header = slices.Concat(payload[:from], d.rest)
	header[flagsAt] &^= hasHeaders
	binary.BigEndian.PutUint64(header[bodySizeAt:], binary.BigEndian.Uint64(header[bodySizeAt:])+uint64(len(table)))
	return header, table, d.err
}

func appendFrame(b []byte, kind byte, channel uint16, payload []byte) []byte {
	b = binary.BigEndian.AppendUint16(append(b, kind), channel)
	b = binary.BigEndian.AppendUint32(b, uint32(len(payload)))
	return append(append(b, payload...), frameEnd)
}

// splitBody returns the headers and the original body of a delivery. An error affects only some headers.
func splitBody(moved []byte) (headers map[string]any, body []byte, err error) {
	d := decoder{rest: moved}
	headers = d.table(0)
	return headers, d.rest, d.err
}
