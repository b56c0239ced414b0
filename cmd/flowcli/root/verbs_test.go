package root

import (
	"cmp"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/messages"
)

func TestProc(t *testing.T) {
	s := newShell(t, processorIn(1))
	for _, c := range []struct{ line, action, status string }{
		{"proc stop proc1", "stop", "stopped"},
		{"proc start -n proc1", "start", "running"},
		{"proc pause --name proc1", "pause", "paused"},
		{"proc resume proc1", "resume", "running"},
		{"proc --id 00000000-0000-4000-8000-000000000001 restart", "restart", "running"},
	} {
		r := s.run(strings.Fields(c.line)...)
		if m := last[*messages.ControlRequest](t, s.fake); r.code != 0 || m.Action != c.action || !strings.Contains(r.err, "requested status is "+c.status) {
			t.Errorf("%s: %v, exit %d, %s", c.line, m, r.code, r.err)
		}
	}
	complains(t, s.run("proc", "start"), 2, "missing name or ID")
	complains(t, s.run("proc", "start", "proc9"), 3, "proc9")
	if r := s.run("proc", "remove", "proc1"); r.code != 0 || len(s.fake.objects) != 0 {
		t.Errorf("remove: %+v", r)
	}
}

func TestRestartReportsAPinnedCommit(t *testing.T) {
	for commit, want := range map[string]bool{"": false, "0123456789ab": true} {
		f := processorIn(1)
		f.objects[0].GetProcessor().Commit = commit
		if r := newShell(t, f).run("proc", "restart", "proc1"); r.code != 0 || strings.Contains(r.err, "is pinned") != want {
			t.Errorf("commit %q: %+v", commit, r)
		}
	}
}

func TestVerbsThatAreNotNeededSaySo(t *testing.T) {
	s := newShell(t, &fake{})
	for _, line := range []string{
		"db init", "db migrate", "--config", "-c", "agent start -p 8002 --clean", "worker start", "worker stop -n w", "worker kill", "scheduler stop", "login", "logout -x",
	} {
		r := s.run(strings.Fields(line)...)
		if r.code != 0 || r.out != "" || strings.Count(r.err, "\n") != 1 || !strings.Contains(r.err, "nothing to do") {
			t.Errorf("%s: %+v", line, r)
		}
	}
	complains(t, s.run("db", "drop"), 2, "confirmation is required")
	complains(t, s.run("db", "rebuild", "--yes"), 2, "confirmation is required")
	if r := s.run("-d", "postgresql://x", "--broker", "y", "whoami"); r.code != 0 || r.out != "joe\n" || !strings.Contains(r.err, "ignored") {
		t.Errorf("%+v", r)
	}
}

func TestWhoamiAndVersion(t *testing.T) {
	s := newShell(t, &fake{})
	wants(t, s.run("whoami"), 0, "joe\n")
	wants(t, s.run("-u", "ann", "whoami"), 0, "ann\n")
	wants(t, s.run("whoami", "-o", "json"), 0, "{\n  \"user\": \"joe\"\n}\n")
	if r := s.run("version"); r.code != 0 || !strings.HasPrefix(r.out, "flowcli ") {
		t.Errorf("%+v", r)
	}
}

func TestMistypedWordsGetTheNearest(t *testing.T) {
	const anID = "0193a1b2-c3d4-7001-8f00-0123456789ab"
	s := newShell(t, &fake{})
	for line, says := range map[string]string{
		"ad queue":                "did you mean flowcli add?",
		"add sokcet":              "did you mean flowcli add socket?",
		"ls cals":                 "did you mean flowcli ls call",
		"task rum":                "did you mean flowcli task run?",
		"restart proc1":           "did you mean flowcli proc restart?",
		"explain " + anID:         "did you mean flowcli explain call " + anID + "?",
		"add queue --nmae x":      "did you mean --name?",
		"add socket -pq x":        "did you mean -pn?",
		"ls queues -a x":          "for the global flag, use --api",
		"publish q data":          "pass the data with -d",
		"frobnicate":              "see flowcli --help",
		"add queue -n":            "-n TEXT",
		"add":                     "missing subcommand; choose one of: argument, backup, join-token, plug, privilege, processor, queue, quota, repository, role, scheduler, secret, sink, socket, source, token, user, workflow",
		"task":                    "missing subcommand; choose one of: artifacts, cancel, code, list, logs, resolve, result, run, show, update",
		"ls calls extra":          "unexpected argument",
		"task run x -d 1":         "task run -s x …, or flowcli run x …",
		"-o xml whoami":           `--output "xml": output format must be one of table, wide, classic`,
		"ls calls -r ten":         "must be an integer",
		"task run -s x --timeout": "this flag needs a value",
	} {
		complains(t, s.run(strings.Fields(line)...), 2, "Error: ", says)
	}
	if r := s.run("workflow", "answer", "-i"); strings.Contains(r.err, "--ini") { // which only pyfi used
		t.Errorf("it names a flag that does nothing: %s", r.err)
	}
}

func TestHelpStaysLongAndHostnameShort(t *testing.T) {
	s := newShell(t, &fake{})
	for _, line := range []string{"--help", "help", "-h", "add processor --help", "help add processor", "ls -h", "task run -h", "ls calls --help"} {
		r := s.run(strings.Fields(line)...)
		if r.code != 0 || r.err != "" || !strings.Contains(r.out, "Usage: flowcli") {
			t.Errorf("%s: %+v", line, r)
		}
	}
	if r := s.run("add", "processor", "--help"); !strings.Contains(r.out, "-h, --hostname TEXT") || !strings.Contains(r.out, "-br, --branch TEXT") {
		t.Errorf("%s", r.out)
	}
	if r := s.run("help", "nothing"); r.code != 2 {
		t.Errorf("help nothing: %+v", r)
	}
}

// Who starts a server, as other systems need one, is told where it is, or that it is not.
func TestWhatNodesServe(t *testing.T) {
	s := newShell(t, &fake{})
	wants(t, s.run("api", "start"), 0, "http://"+s.address+"\n")
	complains(t, s.run("web"), 2, "does not serve the web UI")
	s.env = nil
	complains(t, s.run("worker", "stop"), 0, "nothing to do")
	for _, verb := range []string{"web", "api", "worker"} {
		complains(t, s.run(strings.Fields(verb)...), 5, "start a node with `flow-node`")
	}
}

func TestNoNode(t *testing.T) {
	s := newShell(t, &fake{})
	complains(t, s.run("-a", "127.0.0.1:1,127.0.0.1:2", "ls", "queues"), 5, "127.0.0.1:1", "127.0.0.1:2", "Hint: ")
	complains(t, s.run("ls", "queues", "--api", "nonsense"), 2, "nonsense", "address has no port")
	s.env = nil
	complains(t, s.run("ls", "queues"), 5, "no node is running on this machine", "start a node with `flow-node`")
}

func TestTheNextNodeAnswers(t *testing.T) {
	s := newShell(t, processorIn(1))
	s.env["FLOW_API"] = "127.0.0.1:1, " + s.address
	if r := s.run("ls", "processors"); r.code != 0 || !strings.Contains(r.out, "proc1") {
		t.Errorf("%+v", r)
	}
}

func TestCompletion(t *testing.T) {
	f := socketIn()
	f.calls = append(f.calls, fakeCall(doThis, 1), fakeCall(doThis, 2))
	f.calls[1].State = "queued"
	s := newShell(t, f)
	for line, want := range map[string]string{
		"ls call |":                             f.calls[0].Id,
		"explain call --id |":                   f.calls[0].Id,
		"task logs |":                           f.calls[0].Id,
		"task cancel nothing|":                  ":4",
		"task cancel |":                         f.calls[1].Id + "\n:4", // and not the one that has ended
		"ls calls --state f|":                   "finished\nfailed",
		"ls gates py|":                          doThis,
		"task run -s pyfi|":                     doThis,
		"task run --socket |":                   doThis,
		"add socket -n x -pn |":                 "proc1",
		"proc stop |":                           "proc1",
		"ls call -n py|":                        doThis,
		"proc stop -n |":                        "proc1",
		"update processor --name pr|":           "proc1",
		"ls socket -n py|":                      doThis,
		"listen -n pr|":                         "proc1",
		"listen -n x -c o|":                     "output",
		"-o j|":                                 "json",
		"ls nodes -o y|":                        "yaml",
		"run pyfi|":                             doThis,
		"add queue -t d|":                       "direct",
		"ls queu|":                              "queues",
		"add processor -h localhost -c 5 --gi|": "--gitrepo",
		"-a 127.0.0.1:1 proc stop |":            ":4", // nobody answers: nothing to offer
	} {
		words := strings.Split(strings.TrimSuffix(line, "|"), " ")
		r := s.run(append([]string{"__completeNoDesc"}, words...)...)
		if r.code != 0 || !strings.Contains(r.out, want) {
			t.Errorf("%s: %+v", line, r)
		}
	}
}

func TestItAnswersToTheNameThatItWasCalledBy(t *testing.T) {
	for _, name := range []string{"", "flow", "pyfi"} {
		s := newShell(t, socketIn())
		s.called = name
		name = cmp.Or(name, "flowcli")
		for sh, words := range map[string]string{
			"bash": " -F _" + name + "_complete " + name + "\n", "zsh": "#compdef " + name + "\n", "fish": "complete -c " + name + " ",
		} {
			if r := s.run("completion", sh); r.code != 0 || !strings.Contains(r.out, words) {
				t.Errorf("%s completion %s: exit %d, and nothing completes %[1]s", name, sh, r.code)
			}
		}
		for _, line := range []string{"--help", "ls calls --help", "help add queue", "completion bash --help"} {
			r := s.run(strings.Fields(line)...)
			text, _, _ := strings.Cut(r.out, "Exit codes:") // which name the program, whatever it was called by
			if !strings.Contains(text, "Usage: "+name+" ") || name != "flowcli" && strings.Contains(text, "flowcli ") {
				t.Errorf("%s %s says\n%s", name, line, r.out)
			}
		}
	}
}

func TestEveryVerbHasHelpWithAnExample(t *testing.T) {
	c := cli.New(cli.System{})
	for _, cmd := range everyCommand(newRoot(c)) {
		if cmd.Short == "" {
			t.Errorf("%s: it has no help", cmd.CommandPath())
		}
		if cmd.Example == "" && !cmd.HasSubCommands() {
			t.Errorf("%s: it has no example", cmd.CommandPath())
		}
	}
}

func TestFlagWithoutEffectIsTold(t *testing.T) {
	s := newShell(t, processorIn(1))
	if r := s.run("update", "processor", "-n", "proc1", "--detached", "true", "--concurrency", "3"); r.code != 0 || !strings.Contains(r.err, "--detached is stored, but has no effect: a container always stops when its worker process exits") || strings.Contains(r.err, "--concurrency") {
		t.Errorf("%+v", r)
	}
	if r := s.run("update", "processor", "-n", "proc1", "-a", "true"); r.code != 0 || strings.Contains(r.err, "no effect") {
		t.Errorf("%+v", r)
	}
}

// TestLogoutKnowsTheNodeAsLoginDid: by who signed its certificate.
func TestLogoutKnowsTheNodeAsLoginDid(t *testing.T) {
	f := &fake{authority: filepath.Join(t.TempDir(), "authority.pem")}
	s := newShell(t, f)
	s.env["XDG_CONFIG_HOME"], s.env["FLOW_API"] = t.TempDir(), "https://"+s.address
	if r := s.pipe("12345\n", "login", "-u", "ann", "--authority", f.authority); r.code != 0 {
		t.Fatalf("login: %+v", r)
	}
	if r := s.pipe("12345\n", "login", "-u", "ann"); r.code != 0 {
		t.Errorf("login again: %+v", r)
	}
	wants(t, s.run("logout"), 0, "")
	complains(t, s.run("token"), 3, "you have no saved login token for these addresses")
}

// What login gets is kept and shown from then on, until logout.
func TestLogin(t *testing.T) {
	s := newShell(t, &fake{})
	s.env["XDG_CONFIG_HOME"] = t.TempDir()
	complains(t, s.pipe("wrong", "login", "-u", "ann"), 7, "the name or the password is wrong")
	complains(t, s.run("login", "-u", "ann"), 2, "stdin is empty")
	if r := s.pipe("12345\n", "login", "-u", "ann"); r.code != 0 || !strings.Contains(r.err, "logged in as ann") {
		t.Fatalf("login: %+v", r)
	}
	wants(t, s.run("token"), 0, "flow_id1_ann\n")
	delete(s.env, "FLOW_API")
	if r := s.pipe("12345\n", "login", s.address, "-u", "ann"); !strings.Contains(r.err, "export FLOW_API="+s.address) {
		t.Errorf("login elsewhere: %+v", r)
	}
	complains(t, s.run("ls", "queues"), 5, "export FLOW_API="+s.address)
	s.env["FLOW_API"] = s.address
	if r := s.run("whoami"); r.out != "ann\n" || !strings.Contains(r.err, "roles: viewer; permissions: READ") {
		t.Errorf("whoami: %+v", r)
	}
	s.env["FLOW_TOKEN"] = "flow_id1_ci"
	wants(t, s.run("token"), 0, "flow_id1_ci\n")
	delete(s.env, "FLOW_TOKEN")
	if r := s.run("logout"); r.code != 0 || last[*messages.RevokeTokensRequest](t, s.fake).Ids[0] != "id1" {
		t.Errorf("logout: %+v", r)
	}
	complains(t, s.run("token"), 3, "you have no saved login token for these addresses")
	wants(t, s.run("can-i", "READ"), 0, "yes: joe has READ\n")
	if r := s.run("can-i", "ALL", "x"); r.code != 7 || r.out != "no: joe has READ\n" || r.err != "" {
		t.Errorf("can-i: %+v", r)
	}
}

func TestPrivileges(t *testing.T) {
	s := newShell(t, &fake{})
	s.run("add", "user", "-n", "joe", "-p", "12345")
	if u := last[*messages.CreateRequest](t, s.fake).Object.GetUser(); u.GetPassword() != "12345" {
		t.Errorf("add user: %v", u)
	}
	for _, line := range []string{"add privilege -u joe -n run_task --on billing.*", "add privilege -u joe -n READ", "add privilege -u joe -n READ", "delete privilege -u joe -n READ"} {
		if r := s.run(strings.Fields(line)...); r.code != 0 {
			t.Fatalf("%s: %+v", line, r)
		}
	}
	o, _ := s.fake.find(messages.Kind_KIND_USER, "joe")
	if got := strings.Join(o.GetUser().Privileges, ","); got != "RUN_TASK billing.*" {
		t.Errorf("joe has %s", got)
	}
	complains(t, s.run("delete", "privilege", "-u", "joe", "-n", "READ"), 3, "granted permissions: RUN_TASK billing.*")
	complains(t, s.run("add", "privilege", "-n", "READ"), 2, "-u NAME, -r NAME or -p NAME")
}
