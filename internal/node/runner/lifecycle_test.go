package runner

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/elasticcode/flow/actors/agent"
	"github.com/elasticcode/flow/internal/code/gosdk"
	"github.com/elasticcode/flow/internal/fault/failtest"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/host"
	"github.com/elasticcode/flow/internal/state/model/pools"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

func TestWorkerHoldsItsTokenAndItsCountUntilItExits(t *testing.T) {
	type env = messages.Environment
	forking := env{Concurrency: 2, Language: messages.Python, App: messages.AppPython, Code: "template"}
	for _, c := range []struct {
		env        env
		ownProgram bool
		want       string // the scope of the token, the variables, and the counted processes of two workers
	}{
		{env{Code: "template", Commit: "commit"}, true, "token: [] 2"},
		{env{Sharing: &messages.Sharing{Code: "shared"}}, false, "token:shared [] 2"},
		{env{Sharing: &messages.Sharing{Code: "shared"}, Commit: "commit"}, true, "token:commit [] 2"},
		{env{Sharing: &messages.Sharing{Code: "pool", Processes: 1}, EarlySecrets: true}, false, "token:pool [A=node] 0"},
		{env{EarlySecrets: true, Env: []string{"A=own"}}, false, "token: [A=node A=own] 2"},
		{env{EarlySecrets: true, Container: new(messages.Container)}, false, "token: [] 2"},
		{forking, false, "token:template [] 2"},
	} {
		failtest.Each(t, func(r *failtest.Run) error {
			var started env
			var workers []func(...worker.Event)
			w, tokens := newWorkers(func(_ context.Context, e env, events func(...worker.Event)) (process, error) {
				return failtest.Get(r, "start", func() (process, error) { started, workers = e, append(workers, events); return talker{}, nil })
			}), 0
			w.ownProgram, w.named, w.templates = c.ownProgram, []string{"A=node"}, new(worker.Launcher)
			w.Variables = func(context.Context, []string) (map[string]string, error) {
				return map[string]string{}, r.Check("secrets")
			}
			w.Token = func(_, scope string) (string, func()) { tokens++; return "token:" + scope, func() { tokens-- } }
			_, first := w.Start(t.Context(), c.env, func(...agent.Event) {})
			_, second := w.Start(t.Context(), c.env, func(...agent.Event) {})
			err := r.Reported(errors.Join(first, second))
			if got := fmt.Sprint(started.Variables["FLOW_TOKEN"]+" ", started.Env, w.Alive.Load()); r.Clean() && (got != c.want || tokens != max(1, int(w.Alive.Load()))) {
				return fmt.Errorf("got %s and %d tokens, want %s", got, tokens, c.want)
			}
			release := w.Retain(c.env)
			for _, send := range workers {
				send(worker.Ready{}, worker.Exited{})
			}
			retained := tokens > 0
			Workers{}.Retain(c.env)()
			Workers{templates: w.templates}.Retain(c.env)() // a network without authentication has no tokens
			if release(); retained != (c.env.Concurrency > 0) || tokens != 0 || w.Alive.Load() != 0 {
				return fmt.Errorf("%s: retained is %t, and %d tokens and %d processes remain", c.want, retained, tokens, w.Alive.Load())
			}
			return err
		})
	}
}

func TestAgentReceivesOneCheckedManifest(t *testing.T) {
	const plain = `{"functions":[{"name":"f"}]}`
	app, module := messages.Environment{App: messages.AppPython}, messages.Environment{Module: "m", Manifest: `{"functions":[{"name":"g"}]}`}
	script := module
	script.Language = messages.NodeJS
	for _, c := range []struct {
		env         messages.Environment
		ownProgram  bool
		frame, want string
	}{
		{app, false, plain, "<nil> f;"},
		{app, false, "{", "invalid setting"},
		{app, false, `{"functions":[{"name":"f"}],"sockets":[{"name":"s","socket":{"function":"f","sharedLimit":"llm"}}]}`, "llm"},
		{app, true, gosdk.Release + plain, "<nil> f;"},
		{app, true, plain, "built with the Go SDK of release"},
		{messages.Environment{SkipManifest: true}, false, plain, "<nil>;"},
		{module, false, plain, "<nil> g;"},
		{module, false, `{"functions":[{"name":"C.m","kind":"FUNCTION_METHOD"}]}`, " C.m"},
		{script, false, plain, " f"},
	} {
		w := newWorkers(func(_ context.Context, _ messages.Environment, events func(...worker.Event)) (process, error) {
			events(worker.SharedOutput{}, worker.Ready{Manifest: c.frame})
			return talker{}, nil
		})
		w.ownProgram = c.ownProgram
		w.Start(t.Context(), c.env, func(events ...agent.Event) {
			ready := events[0].(agent.Ready)
			got := fmt.Sprint(ready.Err)
			for _, f := range ready.Parsed.GetFunctions() {
				got += " " + f.Name
			}
			if len(events) == 1 && strings.Contains(got+";", c.want) {
				c.want = ""
			}
			t.Log(len(events), got)
		})
		if c.want != "" {
			t.Errorf("%s: want one event with %q", c.frame, c.want)
		}
	}
	if readyEvent(nil, nil, failtest.Err).Err == nil {
		t.Error("a worker without a manifest is ready")
	}
}

func TestExternalNodePreparesOnlyItsOwnVersion(t *testing.T) {
	t.Setenv("SET_ON_NODE", "")
	pairs := []string{"SET_ON_NODE=1", "UNSET_ON_NODE=2"}
	for _, app := range []string{messages.AppPython, messages.AppCelery} {
		for commit, known := range map[string]bool{"v1~a": true, "v1~b": app == messages.AppCelery, "v10~a": false} {
			for level, early := range map[uint32]bool{messages.LevelEarlySecrets - 1: false, messages.LevelEarlySecrets: true} {
				source := installedSource{&config.Installation{Environment: messages.Environment{App: app, Commit: "v1~a", Root: "sub"}}}
				got, err := source.Prepare(t.Context(), &messages.Processor{ResolvedCommit: commit, CommitLevel: level, AppPrefix: "p", Env: pairs, Secrets: pairs, SecretFiles: pairs}, nil)
				want := messages.Environment{App: app, Commit: commit, Root: ".", AppPrefix: "p", Env: pairs[1:], Secrets: pairs[1:], SecretFiles: pairs[1:], EarlyVariables: true, EarlySecrets: early}
				if (err == nil) != known || known && !reflect.DeepEqual(got, want) {
					t.Errorf("%s %s at level %d: got %+v, %v", app, commit, level, got, err)
				}
			}
		}
	}
}

func TestIsolationDecidesWhetherTheNodesFilesAreHidden(t *testing.T) {
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	c := config.Config{Role: messages.RoleWorker, Data: t.TempDir(), Watchdog: []string{"node", "watchdog"}}
	for _, secured := range []bool{false, true} {
		for mode, want := range map[string]bool{pools.IsolationSpace: true, pools.IsolationOthers: secured, pools.IsolationNone: false, pools.IsolationUnable: false} {
			if space := spaceFor(c, &host.Place{Path: c.Data, Secured: secured}, mode); (space != nil) != want || want && space.Hide != c.Data {
				t.Errorf("isolation %q, secured %t: got %+v", mode, secured, space)
			}
		}
	}
}

type repositorySource struct{ installedSource }

func (repositorySource) Project(context.Context, *messages.Processor) (*messages.Project, error) {
	return nil, failtest.Err
}

func TestTestNodeReadsNoRepositoryForRelayedApps(t *testing.T) {
	failing := repositorySource{installedSource{new(config.Installation)}}
	s := relayedSource{failing, failing, "node"}
	t.Chdir(t.TempDir())
	for p, relayed := range map[*messages.Processor]bool{{App: messages.AppGo}: true, {App: messages.AppNodeJS, Gitrepo: testRepository}: true,
		{App: messages.AppNodeJS, Gitrepo: "file:///other"}: false, {App: messages.AppPython, Gitrepo: testRepository}: false} {
		p.ResolvedCommit = "unknown"
		commit, _, _ := s.Inspect(t.Context(), p)
		_, project := s.Project(t.Context(), p)
		env, err := s.Prepare(t.Context(), p, nil)
		if (commit == relayedCommit) != relayed || (project == nil) != relayed || strings.Contains(fmt.Sprint(err), "has only version") == relayed || (env.Language == messages.Go) != (p.App == messages.AppGo) {
			t.Errorf("%v: got the commit %q, the errors %v and %v, and the language %q", p, commit, project, err, env.Language)
		}
	}
}

func TestReasonForNotForkingShowsNoSecret(t *testing.T) {
	for _, c := range []struct {
		apart  bool
		secret string
		err    error
		want   string
	}{{false, "", failtest.Err, "^$"}, {true, "", nil, "separate user$"}, {true, "separate user", nil, `run as a \*+$`}, {true, "", failtest.Err, "forks cannot share$"}} {
		w := Workers{templates: new(worker.Launcher), Variables: func(context.Context, []string) (map[string]string, error) {
			return map[string]string{"KEY": c.secret}, c.err
		}}
		env := messages.Environment{Concurrency: 2, Language: messages.Python, App: messages.AppPython, Code: "c", Apart: c.apart}
		if got := w.Unforked(env); !regexp.MustCompile(c.want).MatchString(got) || (Workers{}).Unforked(env) != "" {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestManifestKeepsUndeclaredTasksAndTheLimitsOfOtherModules(t *testing.T) {
	m, err := readManifest(`{"functions":[{"name":"f"}],"undeclared":{"functions":[{"name":"g"}],"sockets":[{"name":"s"}]}}`, nil)
	if u := m.GetUndeclared(); err != nil || len(m.Functions) != 1 || len(u.GetFunctions()) != 1 || len(u.GetSockets()) != 1 {
		t.Errorf("got %v, %v", m, err)
	}
	reported := &messages.Function{Name: "f", Settings: []*messages.Setting{{Name: "retries", Value: "3"}, {Name: "limits", Value: "[]"}}}
	if merged := mergeFunction([]*messages.Function{{Name: "f"}}, reported, false); !reflect.DeepEqual(merged[0].Settings, reported.Settings[1:]) {
		t.Errorf("got %v", merged)
	}
}
