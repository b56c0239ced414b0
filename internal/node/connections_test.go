//go:build !wasip1

package node

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

// TestClientsTakeTurnsWhereThereIsRoomForOne: each finds its connection closed, and makes another
// without a word, be it of HTTP/1.1 or, for what is large, of HTTP/2.
func TestClientsTakeTurnsWhereThereIsRoomForOne(t *testing.T) {
	address := serveUnreadableModel(t, 1)
	for _, size := range []int{1, 20 << 10} {
		data := strconv.Quote(strings.Repeat("x", size))
		var clients []*client.Client
		for range 2 {
			c, err := client.New(client.Options{Addresses: []string{address}, Apart: true, Patience: time.Nanosecond})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			clients = append(clients, c)
		}
		for i := range 4 {
			if _, err := clients[i%2].Call(t.Context(), &messages.RunRequest{Socket: "s", Data: &data}); !errors.Is(err, messages.Invalid) {
				t.Errorf("call %d with %d bytes: %v", i, size, err)
			}
		}
	}
}
