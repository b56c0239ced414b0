package topics_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	. "github.com/elasticcode/flow/internal/state/model/modeltest"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/messages"
)

// These tests cover what scenarios cannot: permissions, external nodes and large manifests.

// manifest has tasks, of which those that end with ! subscribe to the topic news.
func manifest(w *World, tasks ...string) *messages.Manifest {
	m := w.Manifest(1, strings.Fields(strings.ReplaceAll(strings.Join(tasks, " "), "!", ""))...)
	for i, name := range tasks {
		if strings.HasSuffix(name, "!") {
			m.Functions[i].Parameters, m.Functions[i].Settings = nil, []*messages.Setting{{Name: "subscribe", Value: `[{"topic":"news"}]`}}
		}
	}
	m.Digest = strings.Join(tasks, "")
	return m
}

// wantBound acknowledges all mail, and checks what the topic was sent.
func wantBound(w *World, want string) {
	w.T.Helper()
	for range 2 {
		for p := range store.NetworkObject(w.State).GetNetwork().Partitions {
			w.Acknowledge(messages.GroupID(p + 1))
		}
	}
	var names []string
	for _, b := range topics.Bindings(w.State, topics.Named(w.State, "news").GetId()) {
		names = append(names, b.Name)
	}
	w.Equal("the bound sockets", strings.Join(names, " "), want)
	w.Equal("whether the processor is held", topics.Holds(w.State, w.Processor("shop").Id), false)
}

func TestExternalNodesAddRenameAndRollBackSubscribers(t *testing.T) {
	w := WithExternal(t)
	w.StartWith("v1-a", manifest(w, "a.f"))
	w.StartWith("v2-a", manifest(w, "a.f", "a.old!"))
	w.Elapse(time.Minute)
	w.WantCurrent("v2")
	w.Equal("whether the processor waits for its binding", topics.Holds(w.State, w.Processor("shop").Id), true)
	wantBound(w, "a.old")

	w.StartWith("v3-a", manifest(w, "a.f", "a.old", "a.new!"))
	w.Elapse(time.Minute)
	w.WantCurrent("v3")
	wantBound(w, "a.new")

	w.Do(w.ShopRollback())
	w.WantCurrent("v2")
	wantBound(w, "a.old")
}

func TestAnExternalProcessorNeedsItsOwnPermissions(t *testing.T) {
	for privileges, missing := range map[string]string{"": "ADD_QUEUE", "ADD_QUEUE news": "READ_SOCKET", "ADD_QUEUE news,READ_SOCKET news": ""} {
		w := ClosedWith(t, messages.FeatureLevel)
		w.Do(ProcessorToken("shop"))
		if privileges != "" {
			w.Set("shop", &messages.Processor{Privileges: strings.Split(privileges, ",")}, "processor.privileges")
		}
		w.StartWith("v1-a", manifest(w, "a.f!"))
		if missing == "" {
			wantBound(w, "a.f")
		} else {
			w.WantNode("v1-a", false, "needs the permission "+missing)
			w.Equal("whether the topic exists", topics.Named(w.State, "news") != nil, false)
		}
	}
}

func TestAnEmbeddedServerNeedsNoPermissions(t *testing.T) {
	w := ClosedWith(t, messages.FeatureLevel)
	up := EmbeddedUp("e", 1, "v1")
	up.Node.FeatureLevel = messages.FeatureLevel
	w.Do(up)
	w.Do(&messages.Report{Node: up.Node.Id, Boot: 1, VersionManifest: manifest(w, "a.f!")})
	wantBound(w, "a.f")
}

func TestADeploymentNeedsThePermissionsOfItsUser(t *testing.T) {
	w := WithApp(t)
	w.Do(Person("ann", &messages.User{Roles: []string{"admin"}}))
	w.Do(Person("joe", &messages.User{Privileges: []string{"ALL shop", "ALL a.*", "ADD_QUEUE news"}}))
	w.Do(SetNetwork(store.AccessField, &messages.Network{Access: store.Closed}))
	w.ReportsApp(manifest(w, "a.f"))
	deploy := func(commit string, tasks ...string) {
		m := ProcessorUpdate("shop", &messages.Processor{ResolvedCommit: commit}, "processor.resolved_commit")
		m.By = &messages.By{User: "joe", Limited: true}
		w.Do(m)
		w.ReportsApp(manifest(w, tasks...))
	}
	grant := func(privileges ...string) {
		w.Do(&messages.Update{Kind: messages.Kind_KIND_USER, Name: "joe", Fields: []string{"user.privileges"},
			Object: &messages.Object{Spec: &messages.Object_User{User: &messages.User{Privileges: append(privileges, "ALL shop", "ALL a.*")}}}})
	}
	deploy("c2", "a.f!")
	w.Mentions("the processor's message", w.Processor("shop").Message, "to subscribe to topic news, joe needs the permission READ_SOCKET")
	w.Set("shop", &messages.Processor{Env: []string{"A=1"}}, "processor.env") // by an administrator
	w.ReportsApp(manifest(w, "a.f!"))
	w.Equal("the subscribers after another user's change", len(topics.Subscribers(w.State, "news")), 0)

	grant("ADD_QUEUE news", "READ_SOCKET news")
	deploy("c3", "a.f!")
	wantBound(w, "a.f")

	grant() // the subscription stays, also in later deployments
	deploy("c4", "a.f!", "a.g")
	w.WantApp("c4", "a.f a.g")
	wantBound(w, "a.f")
}

func TestATopicHasAtMostAThousandSubscribers(t *testing.T) {
	if testing.Short() {
		t.Skip("the conditions replay a thousand sockets")
	}
	w := WithApp(t)
	var tasks []string
	for i := range messages.MaxBindings {
		tasks = append(tasks, fmt.Sprintf("a.f%d!", i))
	}
	w.ReportsApp(manifest(w, tasks...))
	w.Equal("the subscribers", len(topics.Subscribers(w.State, "news")), messages.MaxBindings)

	other := Processor("mail", 1)
	other.Object.GetProcessor().App = messages.AppPython
	w.Do(other)
	m, o := manifest(w, "b.f!"), w.Processor("mail")
	m.Revision = o.GetProcessor().AppRevision()
	w.Do(&messages.Report{Node: "node-a", Boot: 1, Deployments: []*messages.DeploymentReport{{Processor: o.Id, Commit: o.GetProcessor().ResolvedCommit,
		Status: store.Running, Running: 1, Epoch: w.Index, Manifest: m, ManifestDigest: m.Digest}}})
	w.Mentions("the processor's message", w.Processor("mail").Message, "too many subscribers: 1001 (limit 1000)")
}
