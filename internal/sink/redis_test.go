package sink

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/sink/sinktest"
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
		for _, large := range []bool{false, true} { // The server reports no limit, so a large value is retried too.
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
