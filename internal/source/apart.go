package source

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/elasticcode/flow/messages"
)

// Separate keeps the commands of builds, which run code of packages, from the node and from each other.
type Separate interface {
	// User gives a user for one build.
	User() int
	// Show lets those users read directories.
	Show(dirs []string) error
	// Wrap gives the command that starts another as that user, who may write some directories and
	// read others of the node's.
	Wrap(user int, argv, own, show []string) ([]string, error)
	// Bounds gives how much memory and how many processes a build may have in a container; 0: no bound.
	Bounds() (memory int64, processes int)
	// Environment gives what it has in its environment, at home in a directory.
	Environment(env []string, home string) []string
}

// With gives the same source with another rule for builds: which variables they get, and what keeps them apart.
func (s *Source) With(inherit func(name string) bool, separate Separate) *Source {
	other := *s
	other.config.Inherit, other.config.Separate = inherit, separate
	return &other
}

// apart is what keeps one build from the rest; nil: it runs as the node does.
type apart struct {
	by   Separate
	user int
	home string
	own  []string // its directories
	show []string // that it reads
}

func (s *Source) apart(home string, own, show []string) *apart {
	if s.config.Separate == nil {
		return nil
	}
	return &apart{by: s.config.Separate, user: s.config.Separate.User(), home: home, own: own, show: show}
}

// asNode says that the build has no user of its own.
func (a *apart) asNode() bool { return a.user == os.Getuid() }

// begin gives the build its directories.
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

// end takes them back, so that no other build with this user writes there.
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

// contained makes a step of the build run apart in a container.
func (a *apart) contained(c *messages.Container) (*messages.Container, error) {
	if a == nil {
		return c, nil
	}
	own := *c
	if !a.asNode() { // who runs as the node sees less in a container than it could hide
		if err := errors.Join(a.by.Show(a.show), a.begin()); err != nil {
			return nil, err
		}
		own = *c.For(a.user)
	}
	own.Memory, own.Processes = a.by.Bounds()
	return &own, nil
}

// command makes a step of the build run apart.
func (a *apart) command(c command) (command, error) {
	if a == nil {
		return c, nil
	}
	if err := a.give(a.user); err != nil { // the node has written files for this step
		return c, err
	}
	program, err := exec.LookPath(c.argv[0]) // what starts it apart looks nowhere else
	if err != nil {
		return c, err
	}
	c.name = c.argv[0]
	c.argv, err = a.by.Wrap(a.user, append([]string{program}, c.argv[1:]...), a.own, a.show)
	c.env = a.by.Environment(c.env, a.home)
	return c, err
}
