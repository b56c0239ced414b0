package sink

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/connectors/sink/sinktest"
	"github.com/elasticcode/flow/messages"
)

// fakeRedis answers each command with OK, except the SET of "call 2". An empty reply disconnects.
func fakeRedis(t *testing.T, reply string) string {
	return listen(t, func(c net.Conn) {
		in := bufio.NewReader(c)
		for {
			var arguments, size int
			if _, err := fmt.Fscanf(in, "*%d\r\n", &arguments); err != nil {
				return
			}
			response := "+OK"
			for range arguments {
				_, _ = fmt.Fscanf(in, "$%d\r\n", &size)
				argument := make([]byte, size+2)
				if _, _ = io.ReadFull(in, argument); strings.Contains(string(argument), "call 2") {
					response = reply
				} else if string(argument) == "CONFIG\r\n" && strings.HasPrefix(reply, "-OOM") {
					response = "*2\r\n$18\r\nproto-max-bulk-len\r\n$9\r\n536870912"
				}
			}
			if response == "" {
				_ = c.(*net.TCPConn).CloseWrite() // A reset could discard the earlier replies.
			}
			_, _ = io.WriteString(c, response+"\r\n")
		}
	})
}

func TestRedisFailuresKeepTheCallsBeforeThem(t *testing.T) {
	for reply, want := range map[string]string{
		"-MOVED 3999 127.0.0.1:1":             "MOVED",
		"-OOM command not allowed":            "OOM",
		"-LOADING the dataset":                "LOADING",
		"-WRONGPASS not " + sinktest.Password: "not ***",
		"+QUEUED":                             "unexpected reply",
		"":                                    "EOF",
	} {
		for _, large := range []bool{false, true} { // A large value is retried too, unless it is above a known limit.
			calls := numbered(4)
			if large {
				calls[2].Output = quoted(strings.Repeat("x", smallestBulkLimit))
			}
			err := open(t, "redis://"+fakeRedis(t, reply)).Write(t.Context(), calls)
			if outcome(err) != "retry from 2" || !strings.Contains(err.Error(), want) {
				t.Errorf("reply %q: %s, %v", reply, outcome(err), err)
			}
		}
	}
}

func TestRedissNeverSendsThePasswordInPlaintext(t *testing.T) {
	first := make(chan byte, 1)
	address := listen(t, func(c net.Conn) {
		b, _ := bufio.NewReader(c).ReadByte()
		first <- b
	})
	_, err := Open(t.Context(), &messages.Sink{To: "rediss://" + address, Secret: "s"}, func(string) (string, error) { return sinktest.Password, nil })
	const tlsHandshake = 22
	if b := <-first; err == nil || b != tlsHandshake {
		t.Errorf("the first byte is %q: %v", b, err)
	}
}

func TestRedisRejectsAnInvalidTTL(t *testing.T) {
	for _, ttl := range []string{"soon", "1ms"} {
		if _, err := Open(t.Context(), &messages.Sink{To: "redis://" + fakeRedis(t, "+OK") + "?ttl=" + ttl}, nil); err == nil {
			t.Errorf("ttl=%s was accepted", ttl)
		}
	}
}
