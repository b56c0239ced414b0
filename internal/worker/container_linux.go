//go:build !portable

package worker

import (
	"cmp"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/elasticcode/flow/internal/worker/cgroups"
	"github.com/elasticcode/flow/internal/worker/container"
	"github.com/elasticcode/flow/internal/worker/isolation"
	"github.com/elasticcode/flow/internal/worker/proctree"
	"github.com/elasticcode/flow/internal/worker/protocol"
	"github.com/elasticcode/flow/internal/worker/watchdog"
	"github.com/elasticcode/flow/messages"
)

// contain returns the command that runs the interpreter in a container, and records the container
// for removal.
func (p *Process) contain(env messages.Environment, argv []string) ([]string, error) {
	l := p.launcher
	program, err := l.inside()
	if err != nil {
		return nil, err
	}
	code := l.codeDirs(env)
	spec := container.Spec{
		Container: *env.Container, Name: "flow-worker-" + p.mark.String(), Node: l.config.Node, Processor: env.Processor,
		Program: program, Dir: p.dir, Writable: []string{p.dir}, ReadOnly: append(slices.Clone(code), p.InputsDir(), program),
		Variables: p.containerVariables(env), SharedMemory: hostSharedMemory(),
	}
	if p.apart != nil {
		spec.Container = *spec.For(p.apart.User)
	}
	limits := l.config.Groups.Limits()
	if limits.Memory > 0 {
		spec.Memory = limits.Memory + watchdog.InitMemory
	}
	if limits.Processes > 0 {
		spec.Processes = limits.Processes + watchdog.InitThreads
	}
	c := watchdog.Contained{Engine: spec.Engine, Name: spec.Name, ImageUser: spec.User == container.ImageUser, Inputs: p.InputsDir(),
		Run: spec.Command(slices.Concat(l.config.Watchdog[1:], []string{watchdog.InsideArg}, argv)...)}
	if c.ImageUser {
		for _, dir := range code {
			if err := isolation.Readable(dir); err != nil {
				return nil, err
			}
		}
	}
	return append(slices.Clone(l.config.Watchdog), watchdog.ContainerArg), watchdog.RecordOf(p.dir).Write(c)
}

// containerVariables returns the variables that a container gets besides its image's.
func (p *Process) containerVariables(env messages.Environment) []string {
	l := p.launcher
	settings := watchdog.InitSettings{UserName: isolation.UserName, Limits: l.config.Groups.Limits(), Closed: env.Closed}
	if p.apart == nil && env.Container.User != container.ImageUser {
		settings.UserName = cmp.Or(os.Getenv("USER"), isolation.UserName)
	}
	variables := append(settings.Variables(), proctree.MarkVariable+"="+p.mark.String())
	if env.FixedHashes {
		variables = append(variables, protocol.FixedHashes)
	}
	if l.config.API != "" {
		variables = append(variables, "FLOW_API="+l.config.API)
	}
	for _, v := range l.deferredVariables(env) { // the engine looks up the values, because command lines are public
		name, _, _ := strings.Cut(v, "=")
		variables = append(variables, name)
	}
	return variables
}

// codeDirs returns the existing directories with a container's code. None is inside another.
func (l *Launcher) codeDirs(env messages.Environment) []string {
	dirs := append([]string{l.runner, env.Dir}, env.Paths...)
	if env.Packages != "" {
		dirs = append(dirs, env.Packages)
	}
	slices.Sort(dirs)
	last := ""
	return slices.DeleteFunc(dirs, func(path string) bool {
		_, err := os.Stat(path)
		if err != nil || last != "" && (path == last || isolation.Within(path, last)) {
			return true
		}
		last = path
		return false
	})
}

// hostSharedMemory returns the size of the host's /dev/shm, or 0 if it has none.
func hostSharedMemory() int64 {
	var fs unix.Statfs_t
	if unix.Statfs("/dev/shm", &fs) != nil {
		return 0
	}
	return int64(fs.Blocks) * fs.Bsize
}

// limitedGroup returns the cgroup that has a running worker's limits.
func (p *Process) limitedGroup() (groups *cgroups.Groups, name string) {
	if p.contained {
		return cgroups.Of(watchdog.RecordOf(p.dir).Init(), p.launcher.config.Groups.Limits()), ""
	}
	return p.groups, cgroups.Name(p.mark)
}

// inside returns the init program for containers. It is a copy of the node's binary, which may be
// replaced while the node runs.
func (l *Launcher) inside() (string, error) {
	path := filepath.Join(l.runner, "inside")
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	from, err := os.Open(l.config.Watchdog[0])
	if err != nil {
		return "", err
	}
	defer from.Close()
	to, err := os.OpenFile(path+".new", os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o700)
	if err != nil {
		return "", err
	}
	_, err = io.Copy(to, from)
	if err = errors.Join(err, to.Chmod(0o755), to.Close()); err != nil {
		return "", err
	}
	return path, os.Rename(path+".new", path)
}
