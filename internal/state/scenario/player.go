package scenario

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/messages"
)

// Player runs the commands that a random walk in another package chooses.
type Player struct{ w *world }

// NewPlayer returns a player whose network does not exist yet.
func NewPlayer(t *testing.T) Player { return Player{newWorld(t)} }

// Play runs the lines of a text, logs them, and returns their output.
func (p Player) Play(text string) string {
	p.w.t.Helper()
	p.w.t.Log(text)
	return script.Language[*world]{Commands: commands()}.Play(p.w.t, p.w, strings.Split(text, "\n")...)
}

// Attempt is a running attempt, with the name of its call.
type Attempt struct {
	Name string
	*messages.Start
}

// Running returns the running attempts in a stable order.
func (p Player) Running() (all []Attempt) {
	for _, c := range p.w.calls() {
		if c.State == messages.CallState_RUNNING {
			name := p.w.names.of(c)
			all = append(all, Attempt{name, p.w.latestStart(name)})
		}
	}
	return all
}
