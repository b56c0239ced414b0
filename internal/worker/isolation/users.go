package isolation

import (
	"encoding/json"
	"hash/fnv"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/elasticcode/flow/messages"
)

// Command is the subcommand of a node's program that runs EnterApart.
const Command = "apart"

// ProcSelf is the running program, even if its file was moved or replaced. In a child process, it
// refers to that program until the child executes another (proc(5)).
const ProcSelf = "/proc/self/exe"

// User IDs for functions and builds. No distribution assigns 60578 to 61183 (systemd.io/UIDS-GIDS).
const (
	FirstUser  = 60578
	lastUser   = 61183
	buildUsers = 32 // the last ones
)

// Users isolates processors by assigning a user ID to each one that has workers on this node.
type Users struct {
	Self  []string // the command that runs EnterApart
	Hide  string   // the node's data directory
	Files []string // other files with keys
	Bind  string   // from Groups.Builds; empty if builds have no limits

	mu     sync.Mutex
	of     map[string]*holder // by processor
	taken  map[int]bool
	left   uint64 // counts how often a processor's last worker has exited
	builds int
}

// holder is a processor with a user ID. It keeps the ID while idle, until another processor needs
// it.
type holder struct {
	user    int
	workers int
	left    uint64 // the value of Users.left when its last worker exited
}

// Apart describes how a program is isolated from the files of the node and of other programs. It
// runs as its own user, in a mount namespace where the node's directory contains only what it
// needs.
type Apart struct {
	User    int      `json:"user"`            // uid and gid
	Hide    string   `json:"hide"`            // the node's data directory
	Show    []string `json:"show"`            // readable paths in it
	Own     []string `json:"own"`             // writable paths in it
	Watched bool     `json:"watched"`         // it exits with the thread that started it
	Groups  string   `json:"groups"`          // the encoded cgroups to enter, if any
	Space   bool     `json:"space"`           // it keeps the node's user
	Root    bool     `json:"root"`            // that user can mount; otherwise it starts in new namespaces
	Empty   []string `json:"empty"`           // other directories to hide
	Files   []string `json:"files,omitempty"` // other files to hide
}

// Space hides the node's files from programs that run as the same user. It does not stop malicious
// code, since that user can ask other services to start a process outside.
type Space struct {
	Root  bool     // this process may mount
	Self  []string // the command that runs EnterApart
	Hide  string   // the node's data directory
	More  []string // other directories with keys; missing ones are skipped
	Files []string // other files with keys
	Bind  string   // from Groups.Builds; empty if builds have no limits
}

// Apart returns the isolation of a program with write access to own and read access to show.
func (s *Space) Apart(own, show []string) *Apart {
	a := &Apart{User: os.Getuid(), Hide: s.Hide, Own: own, Show: show, Space: true, Root: s.Root, Files: s.Files}
	for _, dir := range s.More {
		if _, err := os.Stat(dir); err == nil {
			a.Empty = append(a.Empty, dir)
		}
	}
	return a
}

// Wrap returns a command that runs argv with write access to own and read access to show.
func (s *Space) Wrap(own, show, argv []string) []string {
	a := s.Apart(own, show)
	a.Groups = s.Bind
	return Wrap(s.Self, *a, argv)
}

// Enter returns the user ID for a processor's worker. It is usually the same after the node
// restarts.
func (u *Users) Enter(processor string) (int, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.of == nil {
		u.of, u.taken = map[string]*holder{}, map[int]bool{}
	}
	h := u.of[processor]
	if h == nil {
		user, ok := u.free(processor)
		if !ok {
			return 0, messages.Errorf(messages.Exhausted, "start worker", processor, "this node has run out of Unix user IDs: each isolated processor needs its own, and %d are in use", len(u.of)).
				WithHint("add another node, or start this one without --isolation")
		}
		h = &holder{user: user}
		u.of[processor] = h
	}
	h.workers++
	return h.user, nil
}

// Leave records that a processor's worker and all its descendants have exited.
func (u *Users) Leave(processor string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	h := u.of[processor]
	if h.workers--; h.workers == 0 {
		u.left++
		h.left = u.left
	}
}

// free finds an unused user ID, or takes that of the longest-idle processor.
func (u *Users) free(processor string) (int, bool) {
	h := fnv.New32a()
	_, _ = h.Write([]byte(processor)) // never fails
	const all = lastUser - buildUsers - FirstUser + 1
	for i := range all {
		if user := FirstUser + int((h.Sum32()+uint32(i))%all); !u.taken[user] {
			u.taken[user] = true
			return user, true
		}
	}
	oldest := ""
	for name, other := range u.of {
		if other.workers == 0 && (oldest == "" || other.left < u.of[oldest].left) {
			oldest = name
		}
	}
	if oldest == "" {
		return 0, false
	}
	user := u.of[oldest].user
	delete(u.of, oldest)
	return user, true
}

// Build returns a user ID for one build. There are more IDs than concurrent builds.
func (u *Users) Build() int {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.builds++
	return lastUser - u.builds%buildUsers
}

// Wrap returns a command that runs argv in isolation.
func (u *Users) Wrap(a Apart, argv []string) []string {
	a.Files = u.Files
	return Wrap(u.Self, a, argv)
}

// Wrap returns a command that runs argv in isolation. self is the command that runs EnterApart.
func Wrap(self []string, a Apart, argv []string) []string {
	spec, err := json.Marshal(a)
	if err != nil {
		panic(err) // only strings and numbers
	}
	return slices.Concat(self, []string{string(spec)}, argv)
}

// UserName is the name of every user without a passwd entry.
const UserName = "flow"

// AtHome returns an environment with dir as the home directory, for a user without a passwd entry.
func AtHome(env []string, dir string) []string {
	env = slices.DeleteFunc(slices.Clone(env), func(v string) bool {
		name, _, _ := strings.Cut(v, "=")
		return slices.Contains([]string{"HOME", "USER", "LOGNAME", "TMPDIR"}, name) || strings.HasPrefix(name, "XDG_")
	})
	return append(env, "HOME="+dir, "USER="+UserName, "LOGNAME="+UserName)
}

// Readable makes a directory's content readable by all users who can reach it. The node's own
// directory above it stays closed. The sticky bit marks a directory as done, and has no other
// effect because all its files have one owner.
func Readable(dir string) error {
	if info, err := os.Stat(dir); err != nil || info.Mode()&fs.ModeSticky != 0 {
		return err
	}
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.Type()&fs.ModeSymlink != 0 || path == dir {
			return err
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		return os.Chmod(path, info.Mode().Perm()|info.Mode().Perm()>>6&0o005)
	})
	if err != nil {
		return err
	}
	return os.Chmod(dir, 0o755|fs.ModeSticky) // last, since it marks the directory as done
}
