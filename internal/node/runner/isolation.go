//go:build !wasip1

package runner

import (
	"cmp"
	"context"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/elasticcode/flow/client/credentials"
	"github.com/elasticcode/flow/internal/code"
	"github.com/elasticcode/flow/internal/discovery"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/host"
	"github.com/elasticcode/flow/internal/state/model/pools"
	"github.com/elasticcode/flow/internal/worker/cgroups"
	"github.com/elasticcode/flow/internal/worker/isolation"
	"github.com/elasticcode/flow/messages"
)

// Isolation returns the node's isolation mode, in the form that the model stores.
func Isolation(c config.Config, p *host.Place, log *slog.Logger) (string, error) {
	switch c.Isolation {
	case pools.IsolationNone:
		return pools.IsolationNone, nil
	case pools.IsolationSpace:
		if err := newSpace(c, p).CanHide(p.Path); err != nil {
			return "", messages.Errorf(messages.Invalid, "start node", "--isolation "+c.Isolation, "the system does not allow mount namespaces for this user: %v", err).
				WithHint("in a systemd unit, set \"RestrictNamespaces=user mnt\" and \"SystemCallFilter=@system-service @mount\"; or omit --isolation if code that admins deploy may access the node's files")
		}
		return pools.IsolationSpace, nil
	case "":
		if isolation.CanBeApart() == nil {
			return pools.IsolationOthers, nil
		}
		return isolatesWithoutRoot(c, p, log), nil
	case pools.IsolationAll:
	default:
		return "", messages.Errorf(messages.Invalid, "start node", "--isolation "+c.Isolation, "must be %s, %s or %s", pools.IsolationAll, pools.IsolationSpace, pools.IsolationNone)
	}
	if err := isolation.CanBeApart(); err != nil {
		return "", messages.Errorf(messages.Invalid, "start node", "--isolation "+c.Isolation, "%v", err).
			WithHint("start the node as root; or use --isolation space, which runs only admins' functions and hides the node's files from them; or use --isolation none if you trust everyone who adds code")
	}
	return pools.IsolationAll, nil
}

// isolatesWithoutRoot returns the default isolation of a node that cannot give functions their own users.
func isolatesWithoutRoot(c config.Config, p *host.Place, log *slog.Logger) string {
	if !hasSecret(c, p) {
		return pools.IsolationUnable
	}
	if err := newSpace(c, p).CanHide(p.Path); err != nil {
		const fix = "allow user namespaces and restart the node; if you trust all code, start it with --isolation none"
		if c.IsWorker() {
			log.Warn("no isolation: functions can read the node's files, including its join token", "error", err, "fix", fix)
		} else if c.Role != messages.RoleServer {
			log.Warn("no isolation: functions can read the node's files, including the network secret", "error", err, "fix", fix)
		}
		return pools.IsolationUnable
	}
	return pools.IsolationSpace
}

// usersFor returns the launcher that runs functions and builds as separate users, or nil if the node
// does not isolate them.
func usersFor(c config.Config, p *host.Place, mode string) *isolation.Users {
	if mode == pools.IsolationAll || mode == pools.IsolationOthers {
		return &isolation.Users{Self: c.Subcommand(isolation.Command), Hide: p.Path, Files: c.KeyFiles()}
	}
	return nil
}

// spaceFor returns the launcher that hides the node's files from functions that run as the node's
// user, or nil. Without authentication, functions can see those files.
func spaceFor(c config.Config, p *host.Place, mode string) *isolation.Space {
	if mode == pools.IsolationSpace || mode == pools.IsolationOthers && hasSecret(c, p) {
		return newSpace(c, p)
	}
	return nil
}

// newSpace hides the node's files, its user's logins and the list of local nodes from functions
// that run as the node's user.
func newSpace(c config.Config, p *host.Place) *isolation.Space {
	secret := c.SecretFiles(p.Path)
	s := &isolation.Space{Self: c.Subcommand(isolation.Command), Hide: filepath.Dir(cmp.Or(secret.Shared, secret.Own)), Files: c.KeyFiles(), Root: isolation.CanBeApart() == nil}
	if path, err := credentials.Path(os.Getenv); err == nil {
		s.More = append(s.More, filepath.Dir(path))
	}
	if dir, err := discovery.Dir(); err == nil {
		s.More = append(s.More, dir)
	}
	return s
}

// sources prepares code to run either as the node's user or isolated.
type sources struct {
	*code.Source
	apart     *code.Source
	isolation string
}

func (s sources) Prepare(ctx context.Context, p *messages.Processor, progress func(string)) (messages.Environment, error) {
	switch {
	case s.isolation == pools.IsolationAll, s.isolation == pools.IsolationOthers && p.Apart:
		e, err := s.apart.Prepare(ctx, p, progress)
		e.Apart = true
		return e, err
	case (s.isolation == pools.IsolationUnable || s.isolation == pools.IsolationSpace) && p.Apart:
		return messages.Environment{}, messages.Errorf(messages.Unavailable, "prepare", p.Module, "this code must run in isolation to protect the node's files and keys, but isolation is not available on this node").
			WithHint("start the node as root, or with --isolation none if you trust all deployed code")
	}
	return s.Source.Prepare(ctx, p, progress)
}

// isolatedBuilds starts builds as separate users.
type isolatedBuilds struct {
	users *isolation.Users
	buildLimits
}

// buildLimits holds the limits of builds in a container. The container engine enforces them.
type buildLimits cgroups.Bounds

func (m buildLimits) Bounds() (memory int64, processes int) { return m.Memory, m.Processes }

func (b isolatedBuilds) User() int { return b.users.Build() }

func (b isolatedBuilds) Show(dirs []string) error {
	for _, dir := range dirs {
		if err := isolation.Readable(dir); err != nil {
			return err
		}
	}
	return nil
}

func (b isolatedBuilds) Wrap(user int, argv, own, show []string) ([]string, error) {
	if err := b.Show(show); err != nil {
		return nil, err
	}
	return b.users.Wrap(isolation.Apart{User: user, Hide: b.users.Hide, Own: own, Show: show, Groups: b.users.Bind}, argv), nil
}

func (b isolatedBuilds) Environment(env []string, home string) []string {
	return isolation.AtHome(env, home)
}

func (b isolatedBuilds) Defer(variables []string) []string { return isolation.Defer(variables) }

// hiddenFileBuilds starts builds that cannot see the node's files.
type hiddenFileBuilds struct {
	space *isolation.Space
	buildLimits
}

func (h hiddenFileBuilds) User() int { return os.Getuid() }

func (h hiddenFileBuilds) Show([]string) error { return nil } // the node's user already owns the directories

func (h hiddenFileBuilds) Wrap(_ int, argv, own, show []string) ([]string, error) {
	return h.space.Wrap(own, show, argv), nil
}

func (h hiddenFileBuilds) Environment(env []string, _ string) []string { return env }

func (h hiddenFileBuilds) Defer(variables []string) []string { return isolation.Defer(variables) }
