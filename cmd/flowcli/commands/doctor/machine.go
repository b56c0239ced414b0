package doctor

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/view"
)

// requiredPrograms lists the programs that workers and repositories need on this machine.
func requiredPrograms(say view.Wording) []requiredProgram {
	return []requiredProgram{
		{"git", "git", "git ", say("local and ssh repositories cannot be read", "repositories on this machine and by ssh cannot be read"), "install git", Fail},
		{"python3", "python3", "Python ", say("Python functions cannot run", "functions in Python do not run"), "install Python 3.8 or later, with venv", Fail},
		{"Node.js", "node", "v", say("Node.js functions cannot run on this machine", "functions in Node.js do not run here"), say("to run them, install Node.js 18 or later", "install Node.js 18 or later, if you want them"), OK},
	}
}

type requiredProgram struct {
	check, name, versionPrefix, without, fix string // versionPrefix distinguishes the program from others with the same name
	how                                      Health
}

// examineMachine checks that this machine can run workers.
func examineMachine(say view.Wording) (findings []Finding) {
	for _, p := range requiredPrograms(say) {
		out, err := exec.Command(p.name, "--version").Output()
		version := strings.TrimSpace(string(out))
		if err != nil || !strings.HasPrefix(version, p.versionPrefix) {
			findings = append(findings, Finding{p.check, p.how, say("not installed: ", "it is not here: ") + p.without, p.fix})
			continue
		}
		findings = append(findings, Finding{p.check, OK, version, ""})
	}
	if err := exec.Command("python3", "-c", "import venv, ensurepip").Run(); err != nil && findings[1].State == OK {
		findings[1] = Finding{"python3", Warn, findings[1].Details + ", without venv or pip", say("install python3-venv; functions with dependencies need it", "functions that need packages do not run: install python3-venv")}
	}
	if files, ok := openFiles(); ok && files < 4096 {
		findings = append(findings, Finding{"open files", Warn, fmt.Sprintf(say("the limit is %d per process", "a process may have %d"), files), say("raise it with ulimit -n 65536, or LimitNOFILE in the systemd unit; connections and partitions use file descriptors", "ulimit -n 65536, or LimitNOFILE in the unit: each connection and each partition wants some")})
	}
	return append(findings, examineCgroups(say))
}

// examineCgroups reports whether the kernel can limit workers. It never fails, because --memory does not
// need cgroups.
func examineCgroups(say view.Wording) Finding {
	controllers, _ := os.ReadFile("/sys/fs/cgroup/cgroup.controllers") // version 1 has no such file (cgroups(7))
	if has := strings.Fields(string(controllers)); slices.Contains(has, "memory") && slices.Contains(has, "pids") {
		return Finding{"cgroups", OK, "version 2, with memory and pids", ""}
	}
	if _, err := os.Stat("/sys/fs/cgroup/memory/cgroup.procs"); err == nil {
		return Finding{"cgroups", OK, "version 1, with memory", ""}
	}
	return Finding{"cgroups", OK, say("no memory controller, so flow-node --worker-memory is unavailable", "none for memory: flow-node --worker-memory cannot be used here"), ""}
}
