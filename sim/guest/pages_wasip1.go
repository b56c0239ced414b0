package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/coder/websocket"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
	"github.com/elasticcode/flow/sim/standin"
	"github.com/elasticcode/flow/sim/twin"
)

// pageSilence is how long a page waits for a frame. A node sends one every three seconds.
const pageSilence = 5 * time.Second

// A page visits a room over the WebSocket of docs/internals/live-protocol.md.
type page struct {
	name, room, subject string
	methods             []string // that it subscribes to
	token               string
}

// newPage returns a page with a scoped token. It returns nil if ctx ends first.
func newPage(ctx context.Context, c *client.Client, name, room, subject string, methods ...string) *page {
	p := &page{name: name, room: room, subject: subject, methods: methods}
	m := &messages.CreateScopedTokenRequest{Class: standin.Lobby().Socket(standin.Room), ActorId: room, Subject: subject, Visit: true}
	for _, method := range methods {
		m.Methods = append(m.Methods, shortName(method))
	}
	for ; ctx.Err() == nil; pause(ctx) {
		if made, err := client.Ask(ctx, c, messagesconnect.AccessClient.CreateScopedToken, m); err == nil {
			p.token = made.Token
			return p
		}
	}
	return nil
}

func shortName(method string) string {
	_, name := messages.SplitMethod(method)
	return name
}

// open notes the page's results until ctx ends, its WebSocket fails, or a subscription ends.
func (p *page) open(ctx context.Context, address string) {
	twin.Note(fmt.Sprintf("page-opens %s %s %s", p.name, p.room, p.subject))
	defer twin.Note("page-closes " + p.name)
	conn, err := dialWebSocket(ctx, address)
	if err != nil {
		return
	}
	defer conn.CloseNow() //nolint:errcheck // it may be closed already
	requests := []map[string]any{{"op": "token", "handle": 1, "token": p.token}}
	for i, method := range p.methods {
		requests = append(requests, map[string]any{"op": "view", "handle": 1, "id": i + 1, "method": shortName(method)})
		twin.Note(fmt.Sprintf("page-lacks %s %s", p.name, method))
	}
	for _, r := range requests {
		if conn.Write(ctx, websocket.MessageText, []byte(toJSON(r))) != nil {
			return
		}
	}
	// Without a close frame, the node would keep the visit for a page that reconnects.
	defer context.AfterFunc(ctx, func() { _ = conn.Close(websocket.StatusGoingAway, "") })() // the node may be gone
	for p.receive(context.WithoutCancel(ctx), conn) {
	}
}

func dialWebSocket(ctx context.Context, address string) (*websocket.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, pageSilence)
	defer cancel()
	transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return twin.Network{}.Dial(ctx, address) }}
	defer transport.CloseIdleConnections()
	conn, _, err := websocket.Dial(ctx, "ws://"+address+"/flow.v1/scoped", &websocket.DialOptions{HTTPClient: &http.Client{Transport: transport}}) //nolint:bodyclose // Dial closes it
	return conn, err
}

// receive notes the next frame, and reports whether the page stays open.
func (p *page) receive(ctx context.Context, conn *websocket.Conn) bool {
	ctx, cancel := context.WithTimeout(ctx, pageSilence)
	defer cancel()
	_, data, err := conn.Read(ctx)
	if err != nil {
		return false
	}
	var frame struct {
		ID              int
		Value, Error    json.RawMessage
		Last, Reconnect bool
	}
	if err := json.Unmarshal(data, &frame); err != nil {
		panic(fmt.Sprintf("read the frame %q: %v", data, err))
	}
	switch {
	case frame.ID > 0 && frame.Value != nil:
		twin.Note(fmt.Sprintf("page-sees %s %s %s", p.name, p.methods[frame.ID-1], frame.Value))
	case frame.ID > 0 && frame.Error != nil:
		twin.Note(fmt.Sprintf("page-lacks %s %s %s", p.name, p.methods[frame.ID-1], frame.Error))
	}
	return !frame.Last && !frame.Reconnect
}
