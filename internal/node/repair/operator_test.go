package repair

import (
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/discovery"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

func TestOnlyAServersDirectoryTakesARequest(t *testing.T) {
	for _, c := range []struct {
		files, join string
		accepted    bool
	}{
		{"identity", "", true}, {"groups", "127.0.0.1:7000", true},
		{"", "", false}, {"identity " + trust.WorkerKeyFile, "", false}, {"identity", "127.0.0.1:port", false}, {"identity", "flow1", false},
	} {
		dir := t.TempDir()
		for name := range strings.FieldsSeq(c.files) {
			os.WriteFile(filepath.Join(dir, name), nil, 0o600)
		}
		sent, _, err := Submit(dir, c.join)
		got := (&Repairer{Dir: dir}).readRequest()
		if (err == nil) != c.accepted || (got != nil) != c.accepted || got != nil && (got.ID != sent.ID || got.Join != c.join) {
			t.Errorf("%+v: the server reads %+v, and the error is %v", c, got, err)
		}
	}
}

func TestAwaitReturnsOnlyItsOwnReply(t *testing.T) {
	for _, c := range []struct {
		server    string
		reply     Reply
		obstacles []string
		problem   string
		took      time.Duration
	}{
		{"running", Reply{ID: "own", Refusal: "no"}, nil, "", replyPoll},
		{"running", Reply{Waiting: "own", Obstacle: "busy"}, []string{"busy"}, "", replyTimeout},
		{"running", Reply{ID: "other"}, nil, "has not responded", replyTimeout},
		{"running", Reply{Waiting: "other", Obstacle: "busy"}, nil, "has not responded", replyTimeout},
		{"stopped", Reply{}, nil, ErrNoServer.Error(), absentAfter},
		{"new", Reply{}, nil, ErrNoServer.Error(), absentAfter},
	} {
		synctest.Test(t, func(t *testing.T) {
			dir, start := t.TempDir(), time.Now()
			if c.server != "new" {
				lock, _, _ := discovery.Lock(filepath.Join(dir, "lock"))
				defer lock.Close()
				if c.server == "stopped" {
					lock.Close()
				}
			}
			writeRecord(dir, replyFile, c.reply)
			var obstacles []string
			got, err := Request{ID: "own", OnWait: func(o string) { obstacles = append(obstacles, o) }}.Await(t.Context(), dir)
			if c.problem == "" && (err != nil || got != c.reply) || !strings.Contains(fmt.Sprint(err), c.problem) {
				t.Errorf("%+v: got %+v and %v", c, got, err)
			}
			if !slices.Equal(obstacles, c.obstacles) || time.Since(start) != c.took {
				t.Errorf("%+v: reported %q in %v", c, obstacles, time.Since(start))
			}
			if exists(dir, replyFile) == (c.reply.ID == "own") || exists(dir, "lock") == (c.server == "new") {
				t.Errorf("%+v: the wrong files remain", c)
			}
			lock, free, _ := discovery.Lock(filepath.Join(dir, "lock"))
			if free {
				lock.Close()
			}
			if free == (c.server == "running") {
				t.Errorf("%+v: the lock is free: %t", c, free)
			}
		})
	}

	// Neither a restart of the server nor a malformed reply ends the wait.
	synctest.Test(t, func(t *testing.T) {
		dir, want := t.TempDir(), Reply{ID: "own", OldFiles: "old"}
		lock, _, _ := discovery.Lock(filepath.Join(dir, "lock"))
		go func() {
			for _, reply := range []any{Reply{Waiting: "own", Obstacle: "busy"}, map[string]any{"ID": "own", "Refusal": 1}, want} {
				time.Sleep(absentAfter + replyPoll/3)
				lock.Close()
				writeRecord(dir, replyFile, reply)
			}
		}()
		if got, err := (Request{ID: "own"}).Await(t.Context(), dir); got != want || err != nil {
			t.Errorf("got %+v and %v", got, err)
		}
	})
}

func TestParkedServerAsksClientsToRetryElsewhere(t *testing.T) {
	server := httptest.NewServer(&ParkedAPI{Reason: "REASON", Open: true})
	defer server.Close()
	response, err := server.Client().Get(server.URL + "/healthz")
	if err != nil || response.Header.Get("Flow-Protocol") != response.Proto {
		t.Fatalf("got %v and %v", response, err)
	}
	response.Body.Close()
	_, err = messagesconnect.NewTasksClient(server.Client(), server.URL).Run(t.Context(), connect.NewRequest(new(messages.RunRequest)))
	var refusal *connect.Error
	if !errors.As(err, &refusal) || len(refusal.Details()) == 0 {
		t.Fatalf("got %v", err)
	}
	detail, _ := refusal.Details()[0].Value()
	if info, _ := detail.(*messages.ErrorInfo); info.GetRetryAfter() == 0 || !strings.Contains(info.GetHint(), "use another server") {
		t.Errorf("got %v", detail)
	}
}

func TestParkedServerShowsItsReasonOnlyToTrustedClients(t *testing.T) {
	const local, remote = "127.0.0.1:1", "192.0.2.1:1"
	for _, c := range []struct {
		open, trustsLocal bool
		from              string
		shown             bool
	}{{true, false, remote, true}, {false, true, local, true}, {false, true, remote, false}, {false, false, local, false}} {
		api := &ParkedAPI{Reason: "REASON", Open: c.open, TrustsLocal: c.trustsLocal}
		api.Explain("ADVICE")
		for path, status := range map[string]int{"/healthz": 200, "/readyz": 503, "/other": 503} {
			w, r := httptest.NewRecorder(), httptest.NewRequest("GET", path, nil)
			r.RemoteAddr = c.from
			api.ServeHTTP(w, r)
			body, shown := w.Body.String(), c.shown && status != 200
			if w.Code != status || strings.Contains(body, "REASON") != shown || strings.Contains(body, "ADVICE") != shown ||
				w.Header().Get("Content-Type") != "application/json" || (w.Header().Get("Retry-After") != "") != (path == "/other") {
				t.Errorf("%+v, %s: got %d %v %s", c, path, w.Code, w.Header(), body)
			}
		}
	}
}

func TestDamageIsShownUntilTheServerReturnsOrTheReportExpires(t *testing.T) {
	for name, c := range map[string]struct {
		reporter, id, status string
		boot                 uint64
		age                  time.Duration
		shown                bool
	}{
		"running":           {"old", "old", model.Up, 1, reportLifetime - 1, true},
		"expired":           {"old", "old", model.Up, 1, reportLifetime, false},
		"restarted":         {"old", "old", model.Up, 2, 0, false},
		"replaced":          {"old", "new", "down", 1, 0, false},
		"identity lost":     {"", "old", "down", 2, 0, true},
		"identity restored": {"", "old", model.Up, 1, 0, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := new(HealthService)
			s.store(report{Node: messages.NodeID(c.reporter), Boot: 1, Name: "a"}, "old")
			s.store(report{Name: "b"}, "other")
			time.Sleep(c.age)
			nodes := []*messages.Object{{Id: c.id, Name: "a", Status: c.status, Spec: &messages.Object_Node{Node: &messages.Node{Boot: c.boot}}}}
			if got := s.Damaged(nodes, nil); (len(got) == 1) != c.shown {
				t.Errorf("%s: got %v", name, got)
			}
			if got := s.Damaged(nodes, []string{"a"}); len(got) != 1 || got[0].Parked == c.shown {
				t.Errorf("%s, known to be parked: got %v", name, got)
			}
		})
	}
}

func TestAdviceFitsTheObstacle(t *testing.T) {
	other := errors.New("other")
	for _, c := range []struct {
		condition        *Condition
		obstacle, secret error
		want             string
	}{
		{nil, noQuorumError(""), other, "start the missing servers"},
		{nil, errOldNetwork, other, "aside"},
		{nil, errNeedsInvitation, nil, " --join INVITE`"},
		{nil, other, other, " --join INVITE`"},
		{&Condition{Cause: Foreign}, other, nil, " --join INVITE`"},
		{&Condition{Cause: Diverged}, other, nil, "--data 'my data'`"},
		{nil, other, nil, "--data 'my data'`"},
	} {
		r := &Repairer{Dir: "my data", Secret: func() (*trust.Secret, error) { return nil, c.secret }}
		if got := r.adviceFor(c.condition, c.obstacle); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
	if got := Command("/var/lib/flow", ""); got != "flow-node repair --data /var/lib/flow" {
		t.Errorf("for a directory that needs no quotes, got %s", got)
	}
}
