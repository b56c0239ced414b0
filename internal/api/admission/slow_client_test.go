package admission

import (
	"context"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

// pipes is a network in memory, on which time is the test's.
type pipes struct {
	come   chan net.Conn
	closed chan struct{}
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.come:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *pipes) Close() error   { close(p.closed); return nil }
func (p *pipes) Addr() net.Addr { return &net.TCPAddr{} }

func (p *pipes) dial(context.Context, string, string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	p.come <- theirs
	return ours, nil
}

// overBoth runs a test against a handler that counts what it holds, over HTTP/1.1 and HTTP/2.
func overBoth(t *testing.T, m func() *Budget, handler http.HandlerFunc, test func(t *testing.T, client *http.Client)) {
	for name, choose := range map[string]func(*http.Protocols, bool){"HTTP/1.1": (*http.Protocols).SetHTTP1, "HTTP/2": (*http.Protocols).SetUnencryptedHTTP2} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				protocols := new(http.Protocols)
				choose(protocols, true)
				network := &pipes{come: make(chan net.Conn), closed: make(chan struct{})}
				server := &http.Server{Handler: LimitMemory(m(), handler), Protocols: protocols}
				go func() { _ = server.Serve(network) }()
				transport := &http.Transport{DialContext: network.dial, Protocols: protocols}
				test(t, &http.Client{Transport: transport})
				transport.CloseIdleConnections()
				_ = server.Close()
				time.Sleep(time.Second) // net/http waits before it closes a connection
			})
		})
	}
}

// upload is a body of 4 MiB, with a pause before each.
func upload(pause func(i int)) io.Reader {
	r, w := io.Pipe()
	go func() {
		defer w.Close()
		for i := range 4 {
			pause(i)
			if _, err := w.Write(make([]byte, 1<<20)); err != nil {
				return
			}
		}
	}()
	return r
}

func TestUploadThatStallsMakesRoom(t *testing.T) {
	read := func(w http.ResponseWriter, r *http.Request) {
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			w.WriteHeader(http.StatusTooManyRequests)
		}
	}
	overBoth(t, func() *Budget { return room(3, 0) }, read, func(t *testing.T, client *http.Client) {
		send := func(pause func(i int)) int {
			response, err := client.Post("http://node/flow.v1.Tasks/Run", "", upload(pause))
			if err != nil {
				return 0
			}
			response.Body.Close()
			return response.StatusCode
		}
		if status := send(func(int) { time.Sleep(stalledAfter / 2) }); status != http.StatusOK {
			t.Errorf("a slow client got %d", status)
		}
		stalls, goes, ended := make(chan struct{}), make(chan struct{}), make(chan int, 1)
		go func() {
			ended <- send(func(i int) {
				if i == 3 {
					close(stalls)
					<-goes
				}
			})
		}()
		<-stalls
		synctest.Wait()
		if status := send(func(int) {}); status == http.StatusOK {
			t.Error("there is room for both: nothing is tested")
		}
		time.Sleep(2 * stalledAfter)
		if status := send(func(int) {}); status != http.StatusOK {
			t.Errorf("beside one that stalls a client got %d", status)
		}
		close(goes)
		if status := <-ended; status == http.StatusOK {
			t.Error("the upload that stalled was taken")
		}
	})
}

func TestAnswerThatNobodyTakesMakesRoom(t *testing.T) {
	const size = 8 << 20
	answer := func(w http.ResponseWriter, r *http.Request) {
		if err := ReservationOf(r.Context()).ReserveAnswer(r.Context(), size); err != nil {
			w.WriteHeader(http.StatusTooManyRequests)
			return
		}
		_, _ = w.Write(make([]byte, size))
	}
	overBoth(t, func() *Budget { return room(0, 8) }, answer, func(t *testing.T, client *http.Client) {
		ask := func() *http.Response {
			response, err := client.Get("http://node/flow.v1.Tasks/Result")
			if err != nil {
				t.Fatal(err)
			}
			return response
		}
		take := func(r *http.Response, pause time.Duration) (n int, err error) {
			defer r.Body.Close()
			for b := make([]byte, pieceBytes); err == nil; time.Sleep(pause) {
				var some int
				some, err = io.ReadFull(r.Body, b)
				n += some
			}
			return n, err
		}
		if n, err := take(ask(), stalledAfter/2); n != size {
			t.Errorf("a slow client got %d bytes, %v", n, err)
		}
		deaf := ask()
		if n, err := take(ask(), 0); n != size {
			t.Errorf("beside one that does not read a client got %d bytes, %v", n, err)
		}
		if n, _ := take(deaf, 0); n == size {
			t.Error("the answer that nobody took was kept")
		}
	})
}
