//go:build e2e && linux

package features

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/sim/chaos"
)

// livePage is the WebSocket of an end user.
type livePage struct {
	*lab
	conn *websocket.Conn
	last int // ID
}

func (l *lab) openPage(token string) *livePage {
	l.T.Helper()
	conn, _, err := websocket.Dial(l.T.Context(), "http://"+l.Network.Nodes[0].Address()+"/flow.v1/scoped", nil) //nolint:bodyclose // Dial closes it
	l.Must(err)
	l.T.Cleanup(func() { _ = conn.CloseNow() })
	p := &livePage{lab: l, conn: conn}
	l.Must(conn.Write(l.T.Context(), websocket.MessageText, fmt.Appendf(nil, `{"op": "token", "handle": 1, "token": %s}`, token)))
	return p
}

// subscribe returns the first result of a new subscription. members are those of the request.
func (p *livePage) subscribe(members string) string {
	p.T.Helper()
	p.last++
	p.Must(p.conn.Write(p.T.Context(), websocket.MessageText, fmt.Appendf(nil, `{"handle": 1, "id": %d, %s}`, p.last, members)))
	return p.next()
}

// next returns the next value of the last subscription, or "error: " and its error.
func (p *livePage) next() string {
	p.T.Helper()
	ctx, cancel := context.WithTimeout(p.T.Context(), 6*soon)
	defer cancel()
	for {
		_, data, err := p.conn.Read(ctx)
		p.Must(err)
		var frame struct {
			ID           int
			Value, Error json.RawMessage
		}
		if p.Must(json.Unmarshal(data, &frame)); frame.ID == p.last && frame.Error != nil {
			return "error: " + string(frame.Error)
		} else if frame.ID == p.last && frame.Value != nil {
			return strings.Trim(string(frame.Value), `"`)
		}
	}
}

// awaitView subscribes to the method view, and waits for a value.
func (p *livePage) awaitView(want string) {
	p.T.Helper()
	for got := p.subscribe(`"op": "view", "method": "view"`); got != want; got = p.next() {
		p.T.Logf("the view is %q, and must become %q", got, want)
	}
}

func TestLiveActorsInEachLanguage(t *testing.T) {
	m := newGoModule(t)
	l := &lab{m.Lab}
	for folder, to := range map[string]string{"python": "", "nodejs": "", "go": "/cmd/shop"} {
		l.Must(os.CopyFS(m.dir+to, os.DirFS("testdata/live/"+folder)))
	}
	m.sh(0, commitAndSpawn+" && flowcli spawn --app rooms && flowcli spawn -g . -m halls")
	for app, ways := range map[string]string{"rooms": "constructor,pickle,copy,context,bound,task", "halls": "spread,json,timer,bound", "shop": "attempt,goroutine"} {
		l.WantText(app+": a backend's loop", l.Run(app+".follow", "", "finished").GetResult(), `["/","./"]`)
		tokens := []string{l.Run(app+".token", `"ada"`, "finished").GetResult(), l.Run(app+".token", `"bob"`, "finished").GetResult()}
		ada := l.openPage(tokens[0])
		ada.awaitView("+adaada/ada")
		bob := l.openPage(tokens[1])
		bob.awaitView("+adaada +bobbob/ada bob")

		checkCallers := func(argument string) {
			for _, way := range strings.Split("subject,tags,set tag,"+ways, ",") {
				request := fmt.Sprintf(`"op": "view", "method": "who", %s`, fmt.Sprintf(argument, way))
				l.WantText(app+": "+way, ada.subscribe(request)+" "+bob.subscribe(request), "ada bob")
			}
			request := `"op": "view", "method": "who", ` + fmt.Sprintf(argument, "failure")
			l.WantText(app+": a failure", ada.subscribe(request)+" "+bob.subscribe(request)[:6], "ada error:")
			request = `"op": "view", "method": "who", ` + fmt.Sprintf(argument, "nothing") // its result is random
			if first := ada.subscribe(request); strings.HasPrefix(first, "error") || bob.subscribe(request) != first {
				t.Errorf("%s: two users do not share the view %s", app, first)
			}
		}
		checkCallers(`"args": [%q]`)
		if got := ada.subscribe(`"op": "view", "method": "who", "args": ["other actor"]`); !strings.HasPrefix(got, "error") {
			t.Errorf("%s: a live read of another actor has returned %s", app, got)
		}
		if app == "shop" {
			const request = `"op": "view", "method": "wrapped"`
			l.WantText("middleware", ada.subscribe(request)+" "+bob.subscribe(request), "ada bob")
		}
		m.sh(0, "flowcli actor show "+app+".Room lobby", "bob")
		if app == "rooms" && !conditions.NodesAreSharded() { // a rate limit needs the log, and one shard
			l.CLI("update", "socket", "rooms.Room.who", "--rate-limit", "1000/s")
			checkCallers(`"args": {"way": %q}`)
		}
		l.Must(bob.conn.Close(websocket.StatusGoingAway, ""))
		ada.awaitView("+adaada +bobbob -bob/ada")
		l.Must(ada.conn.CloseNow())
		if got := l.openPage(l.Run(app+".metrics", "", "finished").GetResult()).subscribe(`"op": "metrics"`); !strings.Contains(got, app+".token") {
			t.Errorf("%s: the metrics are %s", app, got)
		}
	}
	checkEndsOfVisits(m, l)
}

// checkEndsOfVisits revokes the creator of one page's token, erases the actor of another page, and restarts the node.
func checkEndsOfVisits(m goModule, l *lab) {
	l.CLI("add", "user", "-n", "web", "--service")
	l.CLI("add", "privilege", "-u", "web", "-n", "RUN_TASK", "--on", "halls")
	const create = "flowcli token add --actor halls.Room/study --methods view --visit --subject "
	open := func(command string) *livePage {
		token, err := m.command(command).Output()
		l.Must(err)
		return l.openPage(fmt.Sprintf("%q", strings.TrimSpace(string(token))))
	}
	ada := open(create + "ada")
	ada.awaitView("+adaada/ada")
	bob := open("FLOW_TOKEN=$(flowcli token add -u web) " + create + "bob")
	bob.awaitView("+adaada +bobbob/ada bob")
	endsAfter := func(p *livePage, code string, command ...string) {
		l.CLI(command...)
		began, got := time.Now(), p.next()
		for !strings.HasPrefix(got, "error") { // an earlier result
			got = p.next()
		}
		if took := time.Since(began); !strings.Contains(got, code) || took > chaos.SpeedTarget(time.Second) {
			l.T.Errorf("%v after %q, the subscription has ended with %s", took, command, got)
		}
	}
	endsAfter(bob, "unauthenticated", "token", "revoke", "--all", "-u", "web")
	ada.awaitView("+adaada +bobbob -bob/ada")
	endsAfter(ada, "the actor was erased", "erase", "--actor", "halls.Room/study", "--reason", "test", "--yes")
	open(create + "cy").awaitView("+cycy/cy") // no hook has run for ada

	// A restart runs no hook for a user who returns. The view waits until the earlier visit has expired.
	l.Must(l.Network.Nodes[0].Stop())
	l.Must(l.Network.Nodes[0].Start())
	l.AwaitReady()
	open(create + "cy").awaitView("+cycy/cy")
}
