package build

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

// Isolation is the isolation of one build. A nil Isolation runs the build without isolation.
type Isolation struct {
	by       Separate
	user     int
	home     string
	Writable []string // writable directories
	ReadOnly []string // read-only directories
}

// Isolation returns a build's isolation, or nil if builds are not isolated.
func (h *Host) Isolation(home string, writable, readOnly []string) *Isolation {
	if h.Separate == nil {
		return nil
	}
	return &Isolation{by: h.Separate, user: h.Separate.User(), home: home, Writable: writable, ReadOnly: readOnly}
}

// AsNode reports whether the build runs as the node's user.
func (a *Isolation) AsNode() bool { return a.user == os.Getuid() }

// Begin transfers ownership of the build's directories to its user.
func (a *Isolation) Begin() error {
	if a == nil {
		return nil
	}
	for _, dir := range a.Writable {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
	}
	return a.give(a.user)
}

// End restores ownership, so that a later build with the same user cannot write there.
func (a *Isolation) End() error {
	if a == nil {
		return nil
	}
	return a.give(os.Getuid())
}

func (a *Isolation) give(user int) error {
	if a.AsNode() {
		return nil
	}
	for _, dir := range a.Writable {
		if err := Chown(dir, user, user); err != nil {
			return err
		}
	}
	return nil
}

// Chown changes the owner of a directory and everything in it. It does not follow links.
func Chown(dir string, user, group int) error {
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Lchown(path, user, group)
	})
}

// Container isolates a build step that runs in a container.
func (a *Isolation) Container(c *messages.Container) (*messages.Container, error) {
	if a == nil {
		return c, nil
	}
	own := *c
	if !a.AsNode() { // for the node's user, the container already hides enough
		if err := errors.Join(a.by.Show(a.ReadOnly), a.Begin()); err != nil {
			return nil, err
		}
		own = *c.For(a.user)
	}
	own.Memory, own.Processes = a.by.Bounds()
	return &own, nil
}

// Command isolates a build step.
func (a *Isolation) Command(c Command) (Command, error) {
	if a == nil {
		c.Env = append(c.Env, c.Secrets...)
		return c, nil
	}
	if err := a.give(a.user); err != nil { // the node has written files for this step
		return c, err
	}
	program, err := exec.LookPath(c.Argv[0]) // the isolation wrapper does not search PATH
	if err != nil {
		return c, err
	}
	c.Name = c.Argv[0]
	c.Argv, err = a.by.Wrap(a.user, append([]string{program}, c.Argv[1:]...), a.Writable, a.ReadOnly)
	c.Env = append(a.by.Environment(c.Env, a.home), a.by.Defer(c.Secrets)...)
	return c, err
}
