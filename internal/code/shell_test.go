package code

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

const shellTool = `set -eu
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
_load() { mode=loaded; }
purge() { echo purged; }
main() { purge; }
status() { echo "$lib ${mode:-plain}"; }
`

// callStatus loads a prepared script as a worker does, and calls its function status.
func callStatus(t *testing.T, e messages.Environment) string {
	t.Helper()
	file := filepath.Join(e.Dir, e.ModulePath)
	out, err := exec.Command(e.Shell, "-c", `source "$1" : || :; status`, file+":status", file).CombinedOutput()
	if err != nil {
		t.Errorf("%v: %s", err, out)
	}
	return strings.TrimSpace(string(out))
}

func TestMainPartOfAScriptDoesNotRun(t *testing.T) {
	t.Parallel()
	s := newSource(t)
	for ending, want := range map[string]string{
		`main "$@"`:                "lib plain",
		`main`:                     "lib plain",
		`purge "$@"; exit $?`:      "lib plain",
		`( main ) 2>&1 | cat &`:    "lib plain",
		`! time main || purge`:     "lib plain",
		`out=$(main); echo "$out"`: "lib plain",
		`for name; do purge; done`: "lib plain",
		`cd "$(dirname "$0")" && main "$@" && purge`:                            "lib plain",
		`case "$1" in status) status;; *) purge;; esac`:                         "lib plain",
		`action=${1:-}; if [ -n "$action" ]; then purge; fi`:                    "lib plain",
		"main <<EOF\npurge\nEOF\nmode=set":                                      "lib set",
		"_load\nmain \"$@\"":                                                    "lib loaded",
		"purge \"$1\"\n_late() { :; }\nmode=$(echo set)":                        "lib set",
		`if [[ $0 == "${BASH_SOURCE[0]}" ]]; then purge; else mode=sourced; fi`: "lib sourced",
		"[ \"$0\" = \"$BASH_SOURCE\" ] || return 0\npurge":                      "lib plain",
		`(return 0 2>/dev/null) || purge`:                                       "lib plain",
	} {
		r := codetest.NewRepository(t, map[string]string{"bin/tool.sh": "\ufeff" + shellTool + ending + "\n", "bin/lib.sh": "lib=lib\n"})
		if _, _, err := s.Inspect(t.Context(), r.Processor("tool")); err != nil {
			t.Errorf("%s: %v", ending, err)
		}
		e, err := s.Prepare(t.Context(), r.Processor("tool"), nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := callStatus(t, e); got != want {
			t.Errorf("%s: got %q, want %q", ending, got, want)
		}
		if info, err := os.Stat(filepath.Join(e.Dir, e.ModulePath)); err != nil || info.Mode()&0o004 == 0 {
			t.Errorf("%s: an isolated worker cannot read the script: %v", ending, err)
		}
	}
}

func TestUnclearCommandIsRejectedButKeepsRunningOnceStored(t *testing.T) {
	t.Parallel()
	s := newSource(t)
	for _, ending := range []string{"purge", "ls >/dev/null", "[ -d / ] && purge", "purge\nmain \"$@\""} {
		r := codetest.NewRepository(t, map[string]string{"tool.sh": shellTool + ending + "\n", "lib.sh": "lib=lib\n"})
		_, _, err := s.Inspect(t.Context(), r.Processor("tool"))
		codetest.WantError(t, err, messages.Invalid, "the command in line 7 would run before every call")
		e, err := s.Prepare(t.Context(), r.Processor("tool"), nil)
		if err != nil || len(e.Notes) != 1 || !strings.HasSuffix(callStatus(t, e), "lib plain") {
			t.Errorf("%s: notes %q, error %v", ending, e.Notes, err)
		}
	}
}
