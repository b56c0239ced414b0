//go:build portable

package guard

import (
	"net"
	"os"
	"testing"
)

func TestAConnectionDoesNotBelongToAnotherUser(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	from, to := client.LocalAddr().(*net.TCPAddr), client.RemoteAddr().(*net.TCPAddr)
	if own, other := hasSocket(os.Getuid(), from, to), hasSocket(os.Getuid()+1, from, to); !own || other {
		t.Errorf("this user has the socket: %t; another user has it: %t", own, other)
	}
}
