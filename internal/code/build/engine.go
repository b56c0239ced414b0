package build

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/worker/container"
	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

const (
	podman = "podman"
	docker = "docker"
)

// engines are the supported container engines, in order of preference. They take the same
// arguments.
var engines = []string{podman, docker}

// engineTimeout is the timeout for querying an engine.
const engineTimeout = 20 * time.Second

const opFindEngine = "find container engine"

// Engine is a container engine of this node.
type Engine struct {
	Path string

	name     string
	rootless bool // root in a container is an ordinary user of the host
}

// FindEngine returns the first engine that responds. If none of the installed ones does, the error
// matches contract.ErrEngineDown.
func FindEngine(ctx context.Context) (Engine, error) {
	var reasons []string
	for _, name := range engines {
		path, err := exec.LookPath(name)
		if err != nil {
			continue
		}
		e := Engine{Path: path, name: name}
		if e.rootless, err = e.info(ctx); err == nil {
			return e, nil
		}
		reasons = append(reasons, fmt.Sprintf("%s is not responding: %v", name, err))
	}
	if len(reasons) > 0 {
		return Engine{}, newOutage(strings.Join(reasons, "; "))
	}
	return Engine{}, messages.Errorf(messages.NotFound, opFindEngine, "", "this node has neither %s in its PATH", strings.Join(engines, " nor ")).
		WithHint("install podman or docker on each node, or omit --use-container to run functions as processes")
}

// info returns an error unless the engine responds.
func (e Engine) info(ctx context.Context) (rootless bool, err error) {
	out, err := e.run(ctx, engineTimeout, "info", "--format", "{{json .}}")
	if err != nil {
		return false, err
	}
	var info struct {
		ServerErrors    []string // before version 28.1, docker lists them and exits with 0
		SecurityOptions []string
		Host            struct{ Security struct{ Rootless bool } } // podman's
	}
	if err := json.Unmarshal(out, &info); err != nil {
		return false, fmt.Errorf("cannot parse the output of %s info: %w", e.Path, err)
	}
	if len(info.ServerErrors) > 0 {
		return false, errors.New(container.Reason(strings.Join(info.ServerErrors, "\n")))
	}
	return info.Host.Security.Rootless || slices.Contains(info.SecurityOptions, "name=rootless"), nil
}

// Outage returns an error that matches contract.ErrEngineDown if the engine does not respond now, and
// otherwise nil. It tells the engine's failures from those of an image or a build.
func (e Engine) Outage(ctx context.Context) error {
	if _, err := e.info(ctx); err != nil && ctx.Err() == nil {
		return newOutage(fmt.Sprintf("%s is not responding: %v", e.name, err))
	}
	return nil
}

// outage is an error for users that also matches contract.ErrEngineDown.
type outage struct{ shown *messages.Error }

func (o outage) Error() string   { return o.shown.Error() }
func (o outage) Unwrap() []error { return []error{o.shown, contract.ErrEngineDown} }

func newOutage(reason string) error {
	err := messages.Errorf(messages.Unavailable, opFindEngine, "", "%s", reason)
	if strings.Contains(reason, "newuidmap") { // a setuid program, which podman needs without root
		return outage{err.WithHint("under systemd, NoNewPrivileges causes this, so add the drop-in deploy/flow-containers.conf to the node's unit")}
	}
	return outage{err.WithHint("start the engine, and check that the node's user can use it")}
}

// IsHostRoot reports whether the node's user in a container is the host's root.
func (e Engine) IsHostRoot() bool { return os.Getuid() == 0 && !e.rootless }

// Container returns the container in which an image's code runs, unless it is isolated.
func (image Image) Container() *messages.Container {
	e := image.Engine
	c := &messages.Container{Engine: e.Path, Image: image.Reference}
	switch {
	case e.IsHostRoot() && image.hasUser:
		c.User = container.ImageUser
	case e.rootless: // only this user can read the node's files
		c.User = "0:0"
	default:
		c.User = fmt.Sprintf("%d:%d", os.Getuid(), os.Getgid())
	}
	return c
}

// run runs the engine and returns its output. An error has the engine's own reason.
func (e Engine) run(ctx context.Context, limit time.Duration, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("no response within %v", limit))
	defer cancel()
	cmd := exec.CommandContext(ctx, e.Path, args...)
	cmd.Env = Environ(nil)
	cmd.WaitDelay = time.Second
	SetProcessGroup(cmd)
	out, err := cmd.Output()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		if reason := container.Reason(string(exit.Stderr)); reason != "" {
			return nil, engineError{reason}
		}
	}
	return out, err
}

// engineError is a failure that the engine has explained.
type engineError struct{ printed string }

func (e engineError) Error() string { return e.printed }

// Output runs a short program in a container, and returns what it writes.
func (e Engine) Output(ctx context.Context, spec container.Spec, arguments ...string) ([]byte, error) {
	out, err := e.run(ctx, ScriptTimeout, spec.Command(arguments...)[1:]...)
	if err != nil { // after a timeout, the container is still running
		_ = container.Remove(context.WithoutCancel(ctx), e.Path, spec.Name) // the first error says more
	}
	return out, err
}
