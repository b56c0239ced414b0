package root

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/messages"
)

// asProgram makes the test binary act as flowcli, so that shells can run it.
const asProgram = "FLOWCLI_TEST_IS_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		os.Exit(Run(context.Background(), os.Args[1:], cli.NewSystem()))
	}
	debug.SetGCPercent(800) // each run builds and drops a tree of commands
	os.Exit(m.Run())
}

// shells lists how to start each shell without user settings, its setup commands, and how to detect that
// it is ready.
var shells = map[string]struct{ start, first string }{
	"bash": {"bash --norc --noprofile -i", "set +o history; source <(flowcli completion bash)"},
	"zsh":  {"zsh -f -i", "autoload -U compinit; compinit -u -D; source <(flowcli completion zsh)"},
	"fish": {"fish --no-config -i", "flowcli completion fish | source"},
}

// Each name creates the file "ran" if a shell evaluates it.
var hostileNames = []string{
	"aa$(>ran)", "bb`>ran`", "cc;>ran;", "dd'>ran'", `ee">ran"$(>ran)`, "ff&>ran", "gg|>ran", "hh\\>ran", "ii!ls", "jj*", "kk{a,b}", "ll#x", "mm:x=$(>ran)", "nn~", "öö$(>ran)",
}

func TestNamesStayTextWhenTheyAreCompleted(t *testing.T) {
	for name, sh := range shells {
		t.Run(name, func(t *testing.T) {
			if _, err := exec.LookPath(name); err != nil {
				t.Skipf("%s is not installed", name)
			}
			f := &fake{}
			for _, queue := range append([]string{"job$(>ran)a", "job$(>ran)b", "-dash"}, hostileNames...) {
				f.add(&messages.Object{Kind: messages.Kind_KIND_QUEUE, Name: queue, Spec: &messages.Object_Queue{Queue: &messages.Queue{}}})
			}
			lines := []string{sh.first}
			var want []string
			names := hostileNames
			if name != "bash" { // the other shells quote names themselves
				names = names[:4]
			}
			for i, queue := range names { // alternate between a bare word, a flag value and a quoted word
				begun := string([]rune(queue)[:2])
				forms := []string{"flowcli ls queue ", "flowcli ls queue -n ", "flowcli ls queue '", `flowcli ls queue "`}
				lines, want = append(lines, forms[i%len(forms)]+begun+"\t"), append(want, queue)
			}
			lines = append(lines, "flowcli ls queue job\ta", "flowcli ls queue 'job\tb'", "flowcli ls queue -n -\t")
			want = append(want, "job$(>ran)a", "job$(>ran)b", "-dash")
			folder := t.TempDir()
			screen := typeInto(t, folder, f.serve(t), sh.start, lines)
			var got []string
			for _, m := range f.asked {
				if get, ok := m.(*messages.GetRequest); ok {
					got = append(got, get.Name)
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("asked for\n%q, want\n%q\non the screen:\n%s", got, want, screen)
			}
			if _, err := os.Stat(filepath.Join(folder, "ran")); err == nil {
				t.Errorf("a name ran as a command:\n%s", screen)
			}
		})
	}
}

// typeInto types lines into a shell on a terminal, waiting for each to complete, and returns the
// terminal's output.
func typeInto(t *testing.T, folder, api, start string, lines []string) string {
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	if err := os.Symlink(program, filepath.Join(bin, "flowcli")); err != nil {
		t.Fatal(err)
	}
	terminal, other := openTerminal(t)
	words := strings.Fields(start)
	cmd := exec.CommandContext(t.Context(), words[0], words[1:]...)
	cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr = folder, other, other, other
	cmd.Env = []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "HOME=" + folder, "TERM=xterm", "LANG=C.UTF-8", "FLOW_API=" + api, asProgram + "=1"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	other.Close()
	var screen bytes.Buffer
	buffer := make([]byte, 4096)
	for _, line := range append(lines, "exit") {
		if _, err := io.WriteString(terminal, line+"\n"); err != nil {
			t.Fatalf("%v after\n%s", err, screen.String())
		}
		if line == "exit" {
			break
		}
		// The marker is split in two, so that the echo of the command does not match it.
		_, _ = io.WriteString(terminal, "echo DO''NE\n")
		for seen := screen.Len(); !bytes.Contains(screen.Bytes()[seen:], []byte("DONE\r\n")); {
			_ = terminal.SetReadDeadline(time.Now().Add(20 * time.Second))
			n, err := terminal.Read(buffer)
			screen.Write(buffer[:n])
			if err != nil {
				t.Fatalf("%v while %q was typed:\n%s", err, line, screen.String())
			}
		}
	}
	read := make(chan struct{})
	go func() {
		defer close(read)
		_, _ = io.Copy(io.Discard, terminal)
	}()
	_ = cmd.Wait()
	_ = terminal.SetReadDeadline(time.Now()) // a child of the shell may still hold the other end
	<-read
	return screen.String()
}

// openTerminal returns both ends of a pseudo-terminal (man 4 pts).
func openTerminal(t *testing.T) (ours, theirs *os.File) {
	fd, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		t.Skipf("there are no terminals here: %v", err)
	}
	ours = os.NewFile(uintptr(fd), "/dev/ptmx")
	t.Cleanup(func() { ours.Close() })
	if err := unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	number, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	theirs, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	return ours, theirs
}
