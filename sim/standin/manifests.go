package standin

import (
	"strconv"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// App is a module whose sockets follow its code, as topics and hooks require. Its processor has its name.
type App struct {
	Name  string
	Slots int
	// Functions returns the contents of the commit with a number.
	Functions func(commit int) []Function

	// run returns the result and the changes of an attempt that succeeds.
	run func(r *Runner, s *messages.Start) (result []byte, changes *messages.Changes)
}

// FindApp returns the app with a name.
func FindApp(name string) (App, bool) {
	for _, a := range []App{News(), Market(), Lobby()} {
		if a.Name == name {
			return a, true
		}
	}
	return App{}, false
}

// Socket returns the name of a function's socket.
func (a App) Socket(function string) string { return a.Name + "." + function }

// CommitNumber is the inverse of Commit. It returns 0 for any other text.
func CommitNumber(commit string) int {
	n, _ := strconv.Atoi(strings.TrimPrefix(commit, "52"))
	return max(n, 0)
}

// Run runs an attempt of one of the app's functions.
func (a App) Run(r *Runner, s *messages.Start) *messages.Complete {
	if s.Kind.IsBatch() {
		return r.batch(s)
	}
	end := &messages.Complete{Outcome: messages.Outcome_OK, Shareable: s.Function == SharedView}
	end.Result, end.Changes = a.run(r, s)
	for _, f := range a.Functions(CommitNumber(s.Commit)) {
		if f.Name == s.Function && r.rng.Float64() < f.Fails {
			// Unlike a real runner, this one still reports its changes. The partition must ignore them.
			end.Outcome, end.Result = messages.Outcome_EXCEPTION, nil
			end.Failure = &messages.Failure{Type: "RuntimeError", Message: "injected failure"}
		}
	}
	return end
}

// Counter is the state of an app's actor.
type Counter struct {
	Count int `json:"count"` // of committed methods
}

// counted returns the changes of a method that only counts itself.
func counted(s *messages.Start) *messages.Changes {
	return &messages.Changes{State: encode(Counter{decode[Counter](s.State).Count + 1})}
}
