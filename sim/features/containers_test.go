//go:build e2e

package features

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/elasticcode/flow/sim/chaos"
)

// containerHost is a shell in its own network namespace, with the functions of testdata/containers.sh.
type containerHost struct {
	*pageShell
	services map[string]composeService
	created  int
}

type composeService struct {
	Command        string
	Entrypoint     []string
	Environment    map[string]string
	Ports, Volumes []string
	Healthcheck    struct{ Test []string }
}

var composeServers = []string{"server1", "server2", "server3"}

func repositoryText(t *testing.T, path string) string {
	text, err := os.ReadFile("../../" + path)
	chaos.Succeeds(t, err)
	return string(text)
}

func newContainerHost(t *testing.T) *containerHost {
	for _, tool := range []string{"curl", "ip", "nft", "nsenter", "pgrep", "/usr/bin/python3"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("SKIPPED: %v", err)
		}
	}
	if out, err := exec.Command("unshare", "--net", "--mount", "nft", "list", "ruleset").CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: containers need root: %v: %s", err, out)
	}
	h := &containerHost{pageShell: newPageShell(t)}
	var file struct{ Services map[string]composeService }
	chaos.Succeeds(t, yaml.Unmarshal([]byte(strings.ReplaceAll(repositoryText(t, "deploy/compose.yaml"), "$$", "$")), &file))
	h.services = file.Services
	_, err := fmt.Fprintln(h.input, "exec unshare --net --mount bash")
	chaos.Succeeds(t, err)
	variables := regexp.MustCompile(`(?m)^ENV (.*)`).FindStringSubmatch(repositoryText(t, "deploy/Containerfile"))[1]
	h.check("IMAGE_ENV='"+variables+"'; . ~/flow/sim/features/testdata/containers.sh", "")
	return h
}

func shellWords(words ...string) (line string) {
	for _, word := range words {
		line += " '" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	return line
}

func (h *containerHost) create(name string, s composeService) {
	h.created++
	script := fmt.Sprintf("create %s %d", name, 10+h.created)
	for _, key := range slices.Sorted(maps.Keys(s.Environment)) {
		script += shellWords(key + "=" + s.Environment[key])
	}
	for _, volume := range s.Volumes {
		script += " && volume " + name + " " + volume
	}
	for _, port := range s.Ports {
		script += " && publish " + name + " " + port
	}
	h.check(script, "")
}

// within repeats a command until it succeeds with the shown output.
func (h *containerHost) within(limit time.Duration, command, shown string) {
	h.t.Helper()
	ctx, cancel := context.WithTimeout(h.t.Context(), limit)
	defer cancel()
	var output string
	if err := chaos.Poll(ctx, command, func() (ok bool) {
		output, ok = h.run(command + " || { sleep 0.5; false; }")
		return ok && containsShown(output, shown)
	}); err != nil {
		h.t.Fatalf("%v:\n%s", err, output)
	}
}

func (h *containerHost) createServices() {
	for _, name := range slices.Sorted(maps.Keys(h.services)) {
		h.create(name, h.services[name])
	}
}

// up starts the services as "docker compose up --wait" does.
func (h *containerHost) up() {
	h.check("run secrets"+shellWords(h.services["secrets"].Entrypoint...), "")
	for _, name := range composeServers {
		h.check("start "+name+" flow-node "+h.services[name].Command, "")
	}
	h.check("run setup"+shellWords(h.services["setup"].Entrypoint...), "")
	h.check("start worker flow-node "+h.services["worker"].Command, "")
	for _, name := range append([]string{"worker"}, composeServers...) {
		h.within(soon, "inside "+name+shellWords(h.services[name].Healthcheck.Test[1:]...), "")
	}
}

// logIn runs the commands with which a file logs its reader in.
func (h *containerHost) logIn(path string) {
	commands := regexp.MustCompile(`export FLOW_API=.*|docker .*\| flowcli login.*`).FindAllString(repositoryText(h.t, path), -1)
	h.check(strings.Join(commands, " && "), "logged in as admin; ...")
}

// opensConsole checks that a command prints a link whose code logs in a browser of the host.
func (h *containerHost) opensConsole(command, origin string) {
	h.t.Helper()
	h.check(`link=$(`+command+`) && echo "$link"`, origin+"/ui/#code=...")
	h.check(`curl -fsS `+h.trust(origin)+` -o /dev/null -w '%{content_type}\n' "$link"`, "text/html...")
	h.check(`curl -fsS `+h.trust(origin)+` `+origin+`/flow.v1.Access/Login --json "{\"code\": \"${link#*=}\"}"`, `...flow_...`)
}

func (h *containerHost) trust(origin string) string {
	if strings.HasPrefix(origin, "https:") {
		return "--cacert ~/volumes/flow/authority.pem"
	}
	return ""
}

// refusesStranger checks that another container cannot use or join a node.
func (h *containerHost) refusesStranger(node string) {
	h.create("stranger", composeService{})
	h.check("within stranger curl -s -o /dev/null -w '%{http_code}' --json {} http://$(sed -n 's/ "+node+"$//p' ~/etc/hosts):7460/flow.v1.Objects/GetNetwork", "401")
	h.check("run stranger flowcli --api "+node+":7460 add queue -n mine", "Error: ...")
	h.check("start stranger flow-node --role worker --insecure --join "+node+":7462", "")
	h.within(soon, "inside stranger curl -s 127.0.0.1:7460/readyz", "...requires --join-token...")
	h.check("stop stranger", "")
}

const ledgerApp = `import time
from elasticcode import actor, task

@task
def nap() -> int:
    print("napping", flush=True)
    time.sleep(6)
    return 1

@actor
class Ledger:
    def __init__(self) -> None:
        self.n = 0

    def add(self) -> int:
        self.n += 1
        return self.n
`

func (h *containerHost) deployLedger() {
	h.check("printf %s"+shellWords(ledgerApp)+` >ledger.py && printf '[tool.elasticcode]\napp = "ledger"\nedition = 3\n' >pyproject.toml`, "")
	h.check("flowcli repository commit ledger ledger.py pyproject.toml && flowcli spawn -g cluster:ledger", "")
}

func (h *containerHost) awaitHealth(limit time.Duration) {
	h.t.Helper()
	h.within(limit, "flowcli -o table status", "Status: healthy\nNodes: ... tolerates 1 failure")
}

func TestComposeIsReadyToUseInContainers(t *testing.T) {
	t.Parallel()
	h := newContainerHost(t)
	h.createServices()
	h.up()
	h.refusesStranger("server1")
	h.check("flowcli --api 127.0.0.1:7460 ls nodes", "Error: ...")
	h.logIn("docs/operations/containers.md")
	h.opensConsole("flowcli ui", "http://127.0.0.1:7460")
	h.awaitHealth(soon)
	h.check("! flowcli ls tokens | grep compose", "")
	h.check(`! grep -rlFf ~/volumes/network-secret/network-secret ~/volumes/join-token ~/containers/worker/tmp`, "")
	h.check("flowcli doctor >~/doctor && ! grep 'network secret' ~/doctor", "")
	h.deployLedger()
	h.check("flowcli run ledger.Ledger.add a", "1")

	h.check(`inside server1 sh -c 'until [ -e /tmp/go ]; do sleep 0.1; done >/dev/null 2>&1 &'`, "")
	h.check(`pgrep -P "$(first_process server1)" -x sh && inside server1 touch /tmp/go`, "")
	h.within(soon, `! pgrep -P "$(first_process server1)" -x sh`, "") // pgrep also lists zombies

	h.check("call=$(flowcli run ledger.nap --no-wait 2>/dev/null)", "")
	h.within(soon, "flowcli logs $call", "...napping")
	h.check("stop worker && stop server1 server2 server3", "")
	h.up()
	h.check("flowcli call result $call && flowcli -o json call show $call | grep -E '\"attempts\": ?1\\b'", "1")
	h.check("flowcli run ledger.Ledger.add a", "2")
}

func TestAnOpenClusterKeepsItsDataInContainersOfCompose(t *testing.T) {
	t.Parallel()
	h := newContainerHost(t)
	h.createServices()
	const released = " --insecure --join server1:7462,server2:7462,server3:7462" // in the file of 0.7.0
	for _, name := range composeServers {
		h.check("start "+name+" flow-node --role server --expect 3 --feature-level 15"+released, "")
	}
	h.create("old-worker", composeService{})
	h.check("start old-worker flow-node --role worker"+released+"; export FLOW_API=127.0.0.1:7460", "")
	h.awaitHealth(soon)
	h.deployLedger()
	h.check("flowcli run ledger.Ledger.add a && stop old-worker && stop server1 server2 server3", "1")

	h.up()
	h.refusesStranger("server2")
	h.logIn("docs/operations/containers.md")
	h.check("flowcli run ledger.Ledger.add a", "2")
}

func TestNodesInContainersFollowTheirAddresses(t *testing.T) {
	t.Parallel()
	h := newContainerHost(t)
	h.createServices()
	h.up()
	h.logIn("docs/operations/containers.md")
	h.deployLedger()
	// Call n is resent with its key until it is acknowledged, and must return n.
	h.check(`for ((n = 1; ; n++)); do
		until flowcli run ledger.Ledger.add a --key "call-$n" >>~/results 2>~/load.log; do :; done
		[ ! -e ~/stop ] || break; sleep 0.2
	done >/dev/null & load=$!`, "")
	continues := func() {
		t.Helper()
		h.check("touch ~/results; before=$(wc -l <~/results)", "")
		h.within(soon, "[ $(wc -l <~/results) -gt $((before + 2)) ]", "")
	}
	continues()
	h.check("address server3 50", "")
	h.within(time.Minute, "inside server3 curl -fsS 127.0.0.1:7460/readyz && flowcli -o json ls nodes | grep 172.29.0.50:7461", "")
	h.awaitHealth(soon)
	continues()
	h.check("address worker 51", "")
	h.within(time.Minute, "flowcli -o json ls nodes | grep 172.29.0.51:7461", "")
	continues()
	h.check("touch ~/stop; wait $load; seq $(wc -l <~/results) | diff - ~/results", "")
	h.check("[ $(flowcli run ledger.Ledger.add a) = $(($(wc -l <~/results) + 1)) ]", "")
}

func TestNoCommandHangsOnAnUnreachableServerInContainers(t *testing.T) {
	t.Parallel()
	h := newContainerHost(t)
	h.createServices()
	h.up()
	h.logIn("docs/operations/containers.md")
	h.deployLedger()
	h.check("flowcli node drain server3 && flowcli node undrain server3", "") // it then leads no group
	h.check(`within server3 nft 'add table ip wall; add chain ip wall in { type filter hook input priority 0; }; add rule ip wall in tcp dport 7461 drop'`, "")
	h.within(soon, "flowcli add queue -n later$RANDOM && ! timeout 60 flowcli --api 127.0.0.1:7480 ls queues", "...this node is behind the other servers...")

	commands := []string{"status", "doctor", "network", "ls nodes", "ls calls", "ls dead", "add queue -n q", "explain processor ledger", "spawn -g cluster:ledger",
		"run ledger.Ledger.add a", "backup backup.tar", "sql select(1)", "upgrade check", "whoami", "ui"}
	h.check("printf '%s\\n'"+shellWords(commands...)+` | xargs -P0 -I{} sh -c 'timeout 60 flowcli --api 127.0.0.1:7480 $0 >/dev/null 2>&1; [ $? != 124 ] || ! echo "$0 hangs"' {}`, "")
	h.check("flowcli --api 127.0.0.1:7480 -o table status", "Status: failing")
	h.check("flowcli --api 127.0.0.1:7480,127.0.0.1:7460 ls queues", "...later...")
	h.check("flowcli --api 127.0.0.1:7480,127.0.0.1:7460 -o table status", "Processors: 1")
	h.check("flowcli --api 127.0.0.1:7480,127.0.0.1:7460 run ledger.nap", "1")

	h.check("within server3 nft delete table ip wall", "")
	h.within(soon, "flowcli --api 127.0.0.1:7480 ls queues", "...later...")
}

func TestTheContainerfilesExampleWorksInContainers(t *testing.T) {
	t.Parallel()
	h := newContainerHost(t)
	run := regexp.MustCompile(`docker run .* -p (\S+) -v (\S+) flow (.*)`).FindStringSubmatch(repositoryText(t, "deploy/Containerfile"))
	h.create("flow", composeService{Ports: run[1:2], Volumes: run[2:3]})
	h.check("start flow flow-node "+run[3], "")
	h.within(soon, "docker exec flow flowcli network", "")
	h.refusesStranger("flow")
	h.logIn("deploy/Containerfile")
	h.opensConsole("flowcli ui", "http://127.0.0.1:7460")
	h.opensConsole("docker exec flow flowcli ui", "https://172.29.0.11:7460")
}

func TestANodeOnTheBridgeTrustsItsUserButNobodyInContainers(t *testing.T) {
	t.Parallel()
	h := newContainerHost(t)
	h.check(`ip link add uplink type veth peer name far && ip addr add 10.9.0.2/24 dev uplink && ip link set uplink up &&
		ip addr del 172.29.0.1/24 dev hub && ip link del hub && ip link add hub type bridge && ip addr add 172.29.0.1/24 dev hub && ip link set hub up &&
		nft add rule ip engine sources ip saddr 172.29.0.0/24 oifname != hub masquerade`, "") // the kernel prefers the older interface
	h.check("flow-node --bind 172.29.0.1 --port 7460 --data ~/data >>~/nodes.log 2>&1 &", "")
	h.within(soon, "flowcli node invite", "")
	const request = ` curl -s -o /dev/null -w '%{http_code}' --json {} http://172.29.0.1:7460/flow.v1.Objects/GetNetwork`
	const withSecret = request + ` -H "Authorization: Bearer $(cat ~/.config/elasticflow/local-secret)"`
	h.check(withSecret, "200")
	h.check(request, "401")
	h.check("setpriv --reuid 10001 --regid 10001 --clear-groups"+withSecret, "401")
	h.create("stranger", composeService{})
	h.check("within stranger"+withSecret+"; true", "400")

	// With an explicit --local-trust, there is no secret that could confirm the user.
	h.check("kill $! && wait $!; flow-node --bind 172.29.0.1 --port 7460 --data ~/data --local-trust >>~/nodes.log 2>&1 &", "")
	h.within(soon, "flowcli node invite", "")
	h.check(request, "401")
	h.check("flowcli ui", "https://172.29.0.1:7460/ui/#code=...")
}
