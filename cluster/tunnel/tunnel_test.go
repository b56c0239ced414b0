package tunnel

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/messages"
)

// pipeListener accepts one connection.
type pipeListener struct {
	net.Listener
	conn net.Conn
}

func (l *pipeListener) Accept() (c net.Conn, err error) {
	if c, l.conn = l.conn, nil; c == nil {
		return l.Listener.Accept()
	}
	return c, nil
}

// cuttable discards what is written once it is cut, like a link that has lost its NAT mapping.
type cuttable struct {
	net.Conn
	cut *atomic.Bool
}

func (c cuttable) Write(p []byte) (int, error) {
	if c.cut.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

// inTunnel runs a test with both ends of a tunnel, and a fake clock.
func inTunnel(t *testing.T, test func(t *testing.T, node, server net.Conn, cut *atomic.Bool)) {
	synctest.Test(t, func(t *testing.T) {
		here, there := net.Pipe()
		cut, accepted := new(atomic.Bool), make(chan net.Conn, 1)
		n, err := NewNetwork([]string{"http://127.0.0.1"})
		if err != nil {
			t.Fatal(err)
		}
		n.client.Transport.(*http.Transport).DialContext = func(context.Context, string, string) (net.Conn, error) { return here, nil }
		idle, _ := n.Listen("")
		defer idle.Close()
		go http.Serve(&pipeListener{idle, cuttable{there, cut}}, Handler(func(_ context.Context, _ messages.NodeID, accept func() (net.Conn, error)) error {
			c, err := accept()
			accepted <- c
			return err
		}))
		node, err := n.Dial(t.Context(), messages.TunnelAddress)
		if err != nil {
			t.Fatal(err)
		}
		server := <-accepted
		test(t, node, server, cut)
		node.Close()
		server.Close()
		time.Sleep(time.Minute) // for the closing handshake
	})
}

func TestIdleTunnelStaysOpen(t *testing.T) {
	inTunnel(t, func(t *testing.T, node, server net.Conn, _ *atomic.Bool) {
		sent := bytes.Repeat([]byte("flow"), 1<<18)
		go func() {
			go io.Copy(io.Discard, server)
			time.Sleep(time.Hour)
			server.Write(sent)
		}()
		got := make([]byte, len(sent))
		if _, err := io.ReadFull(node, got); err != nil || !bytes.Equal(got, sent) {
			t.Errorf("the data did not arrive: %v", err)
		}
	})
}

func TestSilentTunnelIsClosed(t *testing.T) {
	inTunnel(t, func(t *testing.T, node, _ net.Conn, cut *atomic.Bool) {
		cut.Store(true)
		began := time.Now()
		if _, err := node.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) || time.Since(began) != maxSilence {
			t.Errorf("got %v after %v", err, time.Since(began))
		}
	})
}

func TestDeadlineThatPassesWithoutAReadLeavesTheTunnelOpen(t *testing.T) {
	inTunnel(t, func(t *testing.T, node, server net.Conn, _ *atomic.Bool) {
		node.SetReadDeadline(time.Now())
		if _, err := node.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("after the deadline: %v", err)
		}
		node.SetReadDeadline(time.Time{})
		go func() { server.Write([]byte("last words")); server.Close() }()
		if got, err := io.ReadAll(node); string(got) != "last words" || err != nil {
			t.Errorf("without a deadline: %q, %v", got, err)
		}
	})
}

func TestDeadlineAndCloseInterruptARead(t *testing.T) {
	for name, interrupt := range map[string]func(net.Conn){
		"deadline": func(c net.Conn) { c.SetDeadline(time.Unix(1, 0)) },
		"close":    func(c net.Conn) { c.Close() },
	} {
		inTunnel(t, func(t *testing.T, node, _ net.Conn, _ *atomic.Bool) {
			began := time.Now()
			time.AfterFunc(time.Second, func() { interrupt(node) })
			if _, err := node.Read(make([]byte, 1)); err == nil || time.Since(began) != time.Second {
				t.Errorf("%s: got %v after %v", name, err, time.Since(began))
			}
		})
	}
}

func TestFailedHandshakeNamesItsCause(t *testing.T) {
	refusing := Handler(func(_ context.Context, server messages.NodeID, _ func() (net.Conn, error)) error {
		return messages.Errorf(messages.Denied, "open tunnel", "", "no way to %s", server)
	})
	mux := http.NewServeMux()
	mux.Handle("/flow"+Path, refusing)
	mux.HandleFunc("/stripped"+Path, func(w http.ResponseWriter, r *http.Request) { r.Header.Del("Upgrade"); refusing.ServeHTTP(w, r) })
	mux.Handle("/moved"+Path, http.RedirectHandler("/flow", http.StatusFound))
	mux.HandleFunc("/down"+Path, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) })
	plain, secure := httptest.NewServer(mux), httptest.NewTLSServer(mux)
	defer plain.Close()
	defer secure.Close()
	for address, want := range map[string]string{
		plain.URL + "/flow/":    "no way to s1",
		plain.URL + "/stripped": "proxy_set_header Upgrade $http_upgrade;",
		plain.URL + "/moved":    "redirect to /flow",
		plain.URL + "/down":     "check that the proxy can reach the servers",
		plain.URL + "/other":    "404 Not Found",
		secure.URL + "/flow":    "SSL_CERT_FILE",
	} {
		n, err := NewNetwork([]string{address})
		if err == nil {
			_, err = n.Dial(t.Context(), "s1")
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", address, err, want)
		}
	}

	n, _ := NewNetwork([]string{plain.URL + "/down", plain.URL + "/flow"})
	for _, want := range []string{"502", "no way", "no way"} {
		if _, err := n.Dial(t.Context(), "s1"); !strings.Contains(err.Error(), want) {
			t.Errorf("with two URLs: got %v, want %q", err, want)
		}
	}
}
