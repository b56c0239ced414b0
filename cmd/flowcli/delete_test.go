package main

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/api"
	"github.com/elasticcode/flow/api/apitest"
	"github.com/elasticcode/flow/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/model"
)

// atTheAPI gives a way to type lines against the real API and model, each with the exit code and the words it must give.
func atTheAPI(t *testing.T) func(line string, code int, words string) {
	server := apitest.Serve(t, func(c *api.Config) {
		c.Access.Seal = func(_ context.Context, _ string, value []byte) ([]byte, error) { return value, nil }
	})
	_ = server.View(t.Context(), func(view kv.View, _ uint64) error {
		nodes, _ := model.List(view, messages.Kind_KIND_NODE, model.Filter{}, "", 1)
		server.Must(messages.Meta, &messages.NodeUp{Node: &messages.NodeInfo{Id: nodes[0].Id, Name: nodes[0].Name, Boot: nodes[0].GetNode().Boot, FeatureLevel: messages.FeatureLevel}})
		return nil
	})
	server.Must(messages.Meta, &messages.RaiseFeatureLevel{Level: messages.FeatureLevel})
	s := &shell{t: t, env: map[string]string{"FLOW_API": server.URL}, patience: 10 * time.Second}
	return func(line string, code int, words string) {
		t.Helper()
		if r := s.pipe("a:b", strings.Fields(line)...); r.code != code || !strings.Contains(r.out+r.err, words) {
			t.Errorf("%s: %+v", line, r)
		}
	}
}

func TestAProcessorTakesTheSocketsOfItsPathAlong(t *testing.T) {
	types, refused := atTheAPI(t), exitCode(messages.Errorf(messages.Conflict, "", "", ""))
	const add = "add processor -g file:///repo -m pyfi.processors.sample -a true -e /orders -n "
	types(add+"idle", 0, "idle.http.emit_one")
	for _, name := range []string{"busy", "plugged", "more"} {
		types(add+name, 0, "has the path /orders too")
	}
	types("run busy.http.emit_one 1 --no-wait", 0, "")
	types("add plug -n p --source plugged.http.do_something --target busy.http.emit_one", 0, "")
	types("add socket -n mine -q more.http -pn more -t emit_one", 0, "")
	for _, name := range []string{"busy", "plugged", "more"} {
		types("delete processor "+name, refused, "--force")
	}
	types("delete processor idle", 0, "idle")
	types("ls queue idle.http", 3, "")
}

func TestADropKeepsTheSecretsOfRepositories(t *testing.T) {
	types := atTheAPI(t)
	types("add secret git", 0, "")
	types("add secret other", 0, "")
	types("add repository https://git.example.org/* --secret git", 0, "")
	types("db drop --yes flow", 0, "secret git stays")
	types("ls secret git", 0, "git")
	types("ls secret other", 3, "")
}

func TestADropAsksForItsRightFirst(t *testing.T) {
	f := &fake{}
	complains(t, newShell(t, f).run("db", "drop", "--yes", "flow"), 7, "joe has READ")
	if asked := last[*messages.CanRequest](t, f); asked.Right != "DB_DROP" {
		t.Errorf("it asked for %v", asked)
	}
}
