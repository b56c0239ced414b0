package code

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/elasticcode/flow/messages"
)

// Separate isolates build commands, which run package code, from the node and from each other.
type Separate interface {
	// User returns a user ID for one build.
	User() int
	// Show makes directories readable by build users.
	Show(dirs []string) error
	// Wrap returns a command that runs argv as user, with write access to own and read access to show.
	Wrap(user int, argv, own, show []string) ([]string, error)
	// Bounds returns the memory and process limits of a build in a container. 0 means no limit.
	Bounds() (memory int64, processes int)
	// Environment returns a build's environment variables, with its home directory set to home.
	Environment(env []string, home string) []string
	// Defer returns variables in a form that takes effect only inside the isolation. A user's
	// variable, such as LD_PRELOAD, must not affect the privileged program that sets it up.
	Defer(variables []string) []string
}

// With returns a copy of s whose builds inherit other variables and use another isolation.
func (s *Source) With(inherit func(name string) bool, separate Separate) *Source {
	other := *s
	other.config.Inherit, other.config.Separate = inherit, separate
	return &other
}

// apart is the isolation of one build. A nil apart runs the build without isolation.
type apart struct {
	by   Separate
	user int
	home string
	own  []string // writable directories
	show []string // read-only directories
}

func (s *Source) apart(home string, own, show []string) *apart {
	if s.config.Separate == nil {
		return nil
	}
	return &apart{by: s.config.Separate, user: s.config.Separate.User(), home: home, own: own, show: show}
}

// asNode reports whether the build runs as the node's user.
func (a *apart) asNode() bool { return a.user == os.Getuid() }

// begin transfers ownership of the build's directories to its user.
func (a *apart) begin() error {
	if a == nil {
		return nil
	}
	for _, dir := range a.own {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
	}
	return a.give(a.user)
}

// end restores ownership, so that a later build with the same user cannot write there.
func (a *apart) end() error {
	if a == nil {
		return nil
	}
	return a.give(os.Getuid())
}

func (a *apart) give(user int) error {
	if a.asNode() {
		return nil
	}
	for _, dir := range a.own {
		err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			return os.Lchown(path, user, user)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// contained isolates a build step that runs in a container.
func (a *apart) contained(c *messages.Container) (*messages.Container, error) {
	if a == nil {
		return c, nil
	}
	own := *c
	if !a.asNode() { // for the node's user, the container already hides enough
		if err := errors.Join(a.by.Show(a.show), a.begin()); err != nil {
			return nil, err
		}
		own = *c.For(a.user)
	}
	own.Memory, own.Processes = a.by.Bounds()
	return &own, nil
}

// command isolates a build step.
func (a *apart) command(c command) (command, error) {
	if a == nil {
		c.env = append(c.env, c.secrets...)
		return c, nil
	}
	if err := a.give(a.user); err != nil { // the node has written files for this step
		return c, err
	}
	program, err := exec.LookPath(c.argv[0]) // the isolation wrapper does not search PATH
	if err != nil {
		return c, err
	}
	c.name = c.argv[0]
	c.argv, err = a.by.Wrap(a.user, append([]string{program}, c.argv[1:]...), a.own, a.show)
	c.env = append(a.by.Environment(c.env, a.home), a.by.Defer(c.secrets)...)
	return c, err
}
