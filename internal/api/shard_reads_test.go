package api_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/internal/api/tables/sqlite"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// otherShard is the partition of the second shard of a loadedShop.
const otherShard = 2

type loadedShop struct{ *apitest.Server }

// newLoadedShop serves a processor with slots, whose sockets emit_one and fails run, and whose socket add_two is paused.
func newLoadedShop(t *testing.T, shards int) loadedShop {
	t.Helper()
	conditions.Skip(t, conditions.CannotHaveShards, conditions.Sharded) // it chooses its own
	s := loadedShop{apitest.Serve(t, func(c *api.Config) { c.SQL, c.Expressions = sqlite.Select, unusedExpressions{} })}
	s.Quickstart(0)
	s.must("Objects/Update", ofProc1("shards", fmt.Sprint(shards)))
	s.must("Objects/Update", `{"kind": "KIND_SOCKET", "name": "sample.add_two", "fields": ["socket.calls_paused"], "object": {"socket": {"callsPaused": true}}}`)
	s.Grant("proc1", 1)
	return s
}

func (s loadedShop) must(method, request string) string {
	s.T.Helper()
	status, _, text := s.Post(method, request)
	if status != http.StatusOK {
		s.T.Fatalf("%s %s: %d %s", method, request, status, text)
	}
	return text
}

// load makes 12 calls that succeed, 12 that fail, and 12 that stay queued.
func (s loadedShop) load() {
	s.T.Helper()
	for i := range 12 {
		s.must("Tasks/Run", fmt.Sprintf(`{"socket": "sample.emit_one", "id": "good-%d", "data": "1", "tags": ["user=ann"]}`, i))
		s.must("Tasks/Run", fmt.Sprintf(`{"socket": "sample.fails", "id": "bad-%d"}`, i))
		s.must("Tasks/Submit", fmt.Sprintf(`{"socket": "sample.add_two", "id": "queued-%d", "data": "1"}`, i))
	}
}

// shardedReads lists requests, each with a pattern for the part of its response that needs all calls of load.
var shardedReads = []struct{ method, request, want string }{
	{"Tasks/ListCalls", `{"socket": "sample.emit_one", "rows": 1}`, `"total":"12"`},
	{"Tasks/FindCalls", `{"socket": "sample.fails", "rows": 100}`, `("ValueError".*){12}`},
	{"Tasks/ListDead", `{"socket": "sample.fails", "rows": 100}`, `("ValueError".*){12}`},
	{"Tasks/SummarizeDead", `{}`, `"count":"?12`},
	{"Tasks/Erase", `{"tag": "user=ann", "reason": "r", "dryRun": true}`, `"calls":"?12`},
	{"Tables/Select", `{"statement": "select 'n=' || count(*) from call where name = 'sample.emit_one'"}`, `n=12`},
	{"Tables/Select", `{"statement": "select 'n=' || sum(succeeded) || '+' || sum(failed) from metric"}`, `n=12\+12`},
	{"Metrics/Query", `{"sockets": ["sample.emit_one"]}`, `"summary":\{[^{]*"succeeded":"12"`},
	{"Metrics/Query", `{"busiest": 5}`, `^[^]]*"series":\[(\{[^[]*"points":\[[^]]*\][^[]*){2}\]`},
	{"Metrics/GetHealth", `{}`, `"completed":"12", ?"failed":"12"`},
	{"Metrics/GetHealth", `{"sockets": ["sample.add_two"]}`, `"queued":"12"`},
	{"Objects/Topology", `{"waiting": true}`, `"queued":"12"`},
	{"Objects/GetRates", `{}`, `"queued":"12"`},
	{"Objects/Delete", `{"kind": "KIND_SOCKET", "name": "sample.add_two"}`, `while 12 calls have not completed`},
	{"Objects/Delete", `{"kind": "KIND_PROCESSOR", "name": "proc1"}`, `destroy: 12 unfinished calls`},
}

func TestReadsAreTheSameWithShards(t *testing.T) {
	for _, shards := range []int{1, 2} {
		s := newLoadedShop(t, shards)
		s.load()
		other, err := s.Query(s.Within(), &messages.QueryRequest{Group: otherShard, Query: &messages.QueryRequest_Stats{}})
		if err != nil || (other.Stats.Total > 0) != (shards > 1) {
			t.Fatalf("with %d shards, partition %d has {%v}, %v", shards, otherShard, other, err)
		}
		// A socket that has gone home still has calls in the other shard.
		for _, home := range []bool{false, true} {
			s.must("Objects/Update", fmt.Sprintf(`{"kind": "KIND_SOCKET", "name": "sample.add_two", "fields": ["socket.home"], "object": {"socket": {"home": %v}}}`, home))
			for _, read := range shardedReads {
				if _, _, text := s.Post(read.method, read.request); !regexp.MustCompile(read.want).MatchString(text) {
					t.Errorf("%d shards, %s %s: got %.1500s, want %s", shards, read.method, read.request, text, read.want)
				}
			}
		}
	}
}

func TestReadsFailWhileAShardIsDown(t *testing.T) {
	s := newLoadedShop(t, 2)
	s.load()
	s.Mu.Lock()
	s.OnQuery = func(q *messages.QueryRequest, view kv.View) (kv.View, error) {
		if q.Group == otherShard {
			return nil, messages.Errorf(messages.Conflict, "query", "", "the shard is down") // the API does not retry this kind
		}
		return view, nil
	}
	proposed := len(s.Proposed)
	s.Mu.Unlock()
	for _, read := range shardedReads {
		status, _, text := s.Post(read.method, strings.Replace(read.request, `"dryRun": true`, `"dryRun": false`, 1))
		if read.method == "Objects/Topology" { // a socket without figures is unknown
			if strings.Contains(text, `"queued"`) {
				t.Errorf("the topology has the counts of one shard: %s", text)
			}
		} else if status == http.StatusOK || !strings.Contains(text, "the shard is down") {
			t.Errorf("%s %s: %d %.500s", read.method, read.request, status, text)
		}
	}
	// Home knows that this socket has no open calls, but the other shard may have some.
	if status, _, text := s.Post("Objects/Delete", `{"kind": "KIND_SOCKET", "name": "sample.emit_one"}`); status == http.StatusOK {
		t.Errorf("deleted a socket: %s", text)
	}
	if changes := s.Proposed[proposed:]; len(changes) > 0 {
		t.Errorf("proposed %v", changes)
	}
}

func TestHealthUsesTheLatestCallOfAllShards(t *testing.T) {
	s := newLoadedShop(t, 2)
	run := func(fails string, wanted messages.GroupID) {
		s.Fails = fails
		for i := 0; ; i++ {
			if key := fmt.Sprint(fails, i); shard.ForKey([]uint32{1, otherShard}, messages.NewCallID(key, 1, 0)) == wanted || shard.AvoidsHome {
				s.must("Tasks/Run", fmt.Sprintf(`{"socket": "sample.emit_one", "id": "%s", "data": "1"}`, key))
				return
			}
		}
	}
	run("emit_one", otherShard)
	if text := s.must("Metrics/GetHealth", `{}`); !strings.Contains(text, "the latest call failed") {
		t.Errorf("after a failure: %s", text)
	}
	run("none", 1)
	if text := s.must("Metrics/GetHealth", `{}`); strings.Contains(text, "the latest call failed") {
		t.Errorf("after a success in another shard: %s", text)
	}
}

func TestAMisplacedCallIsRelayedAndErasedWithItsLeader(t *testing.T) {
	s := newLoadedShop(t, 2)
	socket := s.Create(&messages.Object{Name: "at.home", Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: &messages.Socket{
		Processor: "proc1", Queue: "q", Task: "emit_one", Home: true}}}).Object
	for _, named := range []string{"follower", "leader"} {
		follower := messages.NewCallID(named, otherShard, 0)
		s.Must(otherShard, &messages.Enqueue{Id: follower.Bytes(), Socket: socket.Id, Arguments: &messages.Arguments{Positional: [][]byte{[]byte(`"secret"`)}}})
		_, unfinished := s.Await(s.Within(), follower)
		listed, err := s.Tasks.ListCalls(s.Within(), connect.NewRequest(&messages.ListCallsRequest{Socket: "at.home"}))
		if unfinished != nil || err != nil || len(listed.Msg.Calls) != 1 {
			t.Fatal(listed, unfinished, err)
		}
		ids := map[string]string{"follower": follower.String(), "leader": listed.Msg.Calls[0].Id}
		s.must("Tasks/Erase", fmt.Sprintf(`{"ids": ["%s"], "reason": "r"}`, ids[named]))
		for role, id := range ids {
			if status, _, text := s.Post("Tasks/GetCall", fmt.Sprintf(`{"id": "%s"}`, id)); status == http.StatusOK {
				t.Errorf("after erasing the %s, the %s remains: %s", named, role, text)
			}
		}
	}
}

func TestAClientCannotPlaceShards(t *testing.T) {
	conditions.Skip(t, conditions.CannotHaveShards, conditions.Sharded)
	s := loadedShop{apitest.Serve(t)}
	s.Quickstart(0)
	for _, object := range []string{
		`"kind": "KIND_PROCESSOR", "processor": {"gitrepo": "file:///repo", "module": "pyfi.processors.sample", "shardPartitions": [1, 2], "openShards": 2}`,
		`"kind": "KIND_SOCKET", "socket": {"processor": "proc1", "queue": "q", "task": "hold", "shardPartitions": [1, 2]}`,
	} {
		if text := s.must("Objects/Create", `{"object": {"name": "placed", `+object+`}}`); strings.Contains(strings.ToLower(text), "shard") {
			t.Errorf("created %s", text)
		}
	}
}

// withoutQuorum reports that the other shard's partition has no quorum.
type withoutQuorum struct{ *apitest.Server }

func (withoutQuorum) Info(context.Context) (*messages.NetworkInfo, error) {
	return &messages.NetworkInfo{Groups: []*messages.GroupInfo{{Group: otherShard, Problem: "no quorum"}}}, nil
}

func TestShardsAreNotAddedInAPartitionWithoutAQuorum(t *testing.T) {
	s := newLoadedShop(t, 1)
	handler := api.New(api.Config{}, s.Server, s.Server, s.Server, withoutQuorum(s))
	compose := func(name string) string {
		return fmt.Sprintf(`{"text": "processors: [{name: %s, gitrepo: 'file:///repo', module: pyfi.processors.sample, concurrency: 2, shards: 2}]"}`, name)
	}
	for _, test := range [][2]string{{"Objects/Update", ofProc1("shards", "2")}, {"Compose/Apply", compose("proc1")}, {"Compose/Apply", compose("fresh")}} {
		request, response := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "http://127.0.0.1/flow.v1."+test[0], strings.NewReader(test[1])), httptest.NewRecorder()
		request.Header.Set("Content-Type", "application/json")
		if handler.ServeHTTP(response, request); !strings.Contains(response.Body.String(), "partition 2 is unavailable: no quorum") {
			t.Errorf("%s: %s", test, response.Body)
		}
	}
	if text := s.must("Objects/List", `{"kind": "KIND_PROCESSOR"}`); strings.Contains(text, "shardPartitions") {
		t.Errorf("got %s", text)
	}
}
