package apps

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/coder/websocket"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/internal/testsupport/testports"
	"github.com/elasticcode/flow/sim/chaos"
)

// What a page subscribes to. centrifuge has one channel for all of them.
const (
	sharedView  = "view"
	privateView = "hand"
	presence    = "presence"
)

// pushSystem is a server that sends the changes of rooms to WebSockets.
type pushSystem struct {
	url string
	pid int
	// greeting returns the frames that subscribe a page to one of its rooms, whose numbers start at 1.
	greeting func(ctx context.Context, page, number int, room, what string) ([]string, error)
	ready    *regexp.Regexp // matches the frame that confirms a subscription
	change   func(ctx context.Context, room string) error
	// move returns the frame that sets a page's presence.
	move  func(room string, x int) string
	pong  bool // an empty object must be sent back
	close func()
	// profile starts the profiles that -profiles requests.
	profile func() (wait func() error)
}

func startLiveNode(ctx context.Context, o harness.Options, dir string) (*pushSystem, error) {
	o.Flags = append([]string{"--max-websockets", strconv.Itoa(2*o.Pages + visitors)}, o.Flags...)
	w, err := harness.StartNetwork(ctx, o, dir, 1)
	if err != nil {
		return nil, err
	}
	address, transport := w.Addresses()[0], &http.Transport{MaxIdleConnsPerHost: dialers}
	s := &pushSystem{url: "ws://" + address + "/flow.v1/scoped", pid: w.Nodes[0].PID(), ready: regexp.MustCompile(`"value"`), close: w.Close}
	s.profile = func() func() error { return w.Profiles.Take(ctx, filepath.Base(dir), o.Each) }
	s.greeting = func(ctx context.Context, page, number int, room, what string) ([]string, error) {
		text, err := postJSON(ctx, transport, "http://"+address+"/flow.v1.Access/CreateScopedToken", fmt.Sprintf(
			`{"class": "rooms.Room", "actorId": %q, "methods": ["view", "hand"], "subject": "user%d", "visit": %[3]t, "presence": %[3]t}`, room, page, what == presence))
		var response struct{ Token string }
		if err == nil {
			err = json.Unmarshal([]byte(text), &response)
		}
		subscribe := fmt.Sprintf(`{"op": "view", "handle": %d, "id": %[1]d, "method": %q}`, number, what)
		if what == presence {
			subscribe = `{"op": "presence", "handle": 1, "id": 1}`
		}
		return []string{fmt.Sprintf(`{"op": "token", "handle": %d, "token": %q}`, number, response.Token), subscribe}, err
	}
	s.change = func(ctx context.Context, room string) error {
		call, err := w.Clients[0].Run(ctx, "rooms.Room.change", room)
		if err == nil && call.GetState() != "finished" {
			err = fmt.Errorf("the change is %s: %v", call.GetState(), call.GetError())
		}
		return err
	}
	s.move = func(_ string, x int) string {
		return fmt.Sprintf(`{"op": "setPresence", "handle": 1, "value": {"x": %d}}`, x)
	}
	if err := (orderProject{"live", "rooms"}).deploy(ctx, w, ordersKept); err != nil {
		w.Close()
		return nil, err
	}
	return s, nil
}

func startCentrifuge(ctx context.Context, _ harness.Options, dir string) (*pushSystem, error) {
	program := filepath.Join(dir, "centrifuge")
	if out, err := exec.CommandContext(ctx, "go", "build", "-C", "cmd/bench/testdata/centrifuge", "-o", program).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("build centrifuge: %w: %s", err, out)
	}
	port, err := testports.Reserve("127.0.0.1")
	if err != nil {
		return nil, err
	}
	address := "127.0.0.1:" + strconv.Itoa(port)
	server := exec.CommandContext(ctx, program, address)
	if err := server.Start(); err != nil {
		return nil, err
	}
	s := &pushSystem{url: "ws://" + address, pid: server.Process.Pid, ready: regexp.MustCompile(`"subscribe"`), pong: true}
	s.close = func() { _, _ = server.Process.Kill(), server.Wait() }
	s.profile = func() func() error { return func() error { return nil } }
	s.greeting = func(_ context.Context, _, number int, room, _ string) (frames []string, _ error) {
		if number == 1 {
			frames = []string{`{"id": 1, "connect": {}}`}
		}
		return append(frames, fmt.Sprintf(`{"id": %d, "subscribe": {"channel": %q}}`, 1+number, room)), nil
	}
	publish := func(room, data string) string {
		return fmt.Sprintf(`{"id": 3, "publish": {"channel": %q, "data": %s}}`, room, data)
	}
	s.move = func(room string, x int) string { return publish(room, fmt.Sprintf(`{"x": %d}`, x)) }
	var publisher *audience
	var changes atomic.Int64
	s.change = func(ctx context.Context, room string) error {
		return publisher.pages[0].Write(ctx, websocket.MessageText, []byte(publish(room, fmt.Sprintf(`{"run":"%032d"}`, changes.Add(1)))))
	}
	if err := chaos.Until(ctx, "centrifuge", func() bool {
		publisher, err = s.gather(ctx, 1, sharedView, inRoom("publisher"))
		return err == nil
	}); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// audience is a number of pages that read all their frames.
type audience struct {
	pages      []*websocket.Conn
	deliveries atomic.Int64
	runs       sync.Map // the distinct results
	lost       atomic.Int64
}

const (
	dialers         = 32
	pagesPerAddress = 1_000 // the kernel finds a free port slowly once a local address has used many
)

var runMember = regexp.MustCompile(`"run": ?"([^"]*)"`)

func inRoom(room string) func(int) []string { return func(int) []string { return []string{room} } }

// gather connects pages, and waits until each has subscribed.
func (s *pushSystem) gather(ctx context.Context, n int, what string, rooms func(page int) []string) (*audience, error) {
	a := &audience{pages: make([]*websocket.Conn, n)}
	err := harness.Parallel(dialers, n, func(i int) error {
		dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, byte(2+i/pagesPerAddress%250))}}
		page, _, err := websocket.Dial(ctx, s.url, &websocket.DialOptions{HTTPClient: &http.Client{Transport: &http.Transport{DialContext: dialer.DialContext}}}) //nolint:bodyclose // Dial closes it
		if err != nil {
			return err
		}
		a.pages[i] = page
		page.SetReadLimit(-1)
		for at, room := range rooms(i) {
			frames, err := s.greeting(ctx, i, 1+at, room, what)
			if err == nil {
				err = s.subscribe(ctx, page, frames)
			}
			if err != nil {
				return err
			}
		}
		go a.read(ctx, page, s.pong)
		return nil
	})
	if err != nil {
		_ = a.leave() // the first error explains more
	}
	return a, err
}

// subscribe sends a greeting, and waits for its confirmation.
func (s *pushSystem) subscribe(ctx context.Context, page *websocket.Conn, frames []string) (err error) {
	for _, frame := range frames {
		err = errors.Join(err, page.Write(ctx, websocket.MessageText, []byte(frame)))
	}
	for frame := []byte(nil); err == nil && !s.ready.Match(frame); {
		if _, frame, err = page.Read(ctx); bytes.Contains(frame, []byte(`"error"`)) {
			return fmt.Errorf("subscribe: %s", frame)
		}
	}
	return err
}

func (a *audience) read(ctx context.Context, page *websocket.Conn, pong bool) {
	defer a.lost.Add(1)
	for {
		_, frame, err := page.Read(ctx)
		if err == nil && pong && string(frame) == "{}" {
			err = page.Write(ctx, websocket.MessageText, frame)
		}
		if err != nil {
			return
		}
		for _, match := range runMember.FindAllSubmatch(frame, -1) {
			a.deliveries.Add(1)
			a.runs.LoadOrStore(string(match[1]), true)
		}
	}
}

// leave disconnects the pages. It fails if one was disconnected earlier, which spoils a measurement.
func (a *audience) leave() (err error) {
	if lost := a.lost.Load(); lost > 0 {
		err = fmt.Errorf("%d of %d pages were disconnected", lost, len(a.pages))
	}
	for _, page := range a.pages {
		if page != nil {
			_ = page.CloseNow() // it may be closed already
		}
	}
	return err
}
