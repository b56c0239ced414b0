package outline

import (
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// wasRefused follows the name of an event in a history, if its answer was no.
const wasRefused = "was refused:"

// takeAnswer gives an event the earliest answer of its name that no other has got: a history names events, and not
// their paths.
func (d *drawing) takeAnswer(p placed) (how string, ok bool) {
	if slices.ContainsFunc(d.call.GetAwaits(), func(e *messages.Awaited) bool { return e.Path == p.path }) {
		return "", false
	}
	for i, e := range d.call.GetEvents() {
		if how, ok := strings.CutPrefix(e.Note+" ", p.Event+" "); ok && e.Name == "answered" && !d.given[i] {
			d.given[i], d.answers[p.path] = true, how
			return how, true
		}
	}
	return "", false
}

// answered says what has become of an event: as a state, and as a text.
func (d *drawing) answered(event, path string) (state, text string) {
	for _, e := range d.call.GetAwaits() {
		if e.Path == path {
			return "waiting", d.asks(e)
		}
	}
	if how, ok := d.answers[path]; ok {
		if why, no := strings.CutPrefix(how, wasRefused); no {
			return "refused", refusal(why)
		}
		return "answered", strings.TrimSpace("answered " + how)
	}
	if at, surveyed := d.reach[path]; d.call.Finished != 0 && !(surveyed && at == ahead && d.call.State == "failed") { // it is not kept whether it was waited for
		return notAnswered, notAnswered
	}
	return notBegun, notBegun
}

// asks says how to answer an event that is waited for.
func (d *drawing) asks(e *messages.Awaited) string {
	text := "waits for an answer: flowcli workflow answer " + d.call.Id + " " + e.Event
	if slices.ContainsFunc(d.call.Awaits, func(other *messages.Awaited) bool { return other.Event == e.Event && other.Path != e.Path }) {
		text += " --path " + e.Path
	}
	return text
}

// asked draws the first events that are waited for in the members of a map, or in the workflow of a step.
func (d *drawing) asked(path, indent string) {
	n := 0
	for _, e := range d.call.GetAwaits() {
		own := strings.HasPrefix(e.Path+".", tree.Path(path, orElse)+".") // which is drawn as a part
		if !own && (path == "" || strings.HasPrefix(e.Path+".", path+".")) {
			if n++; n <= mostShown {
				d.line(fmt.Sprintf("%s%-5s %s", indent, e.Path, d.asks(e)))
			}
		}
	}
	if n > mostShown {
		d.line(fmt.Sprintf("%s… and %d more wait", indent, n-mostShown))
	}
}

// refusal words what a history keeps as "REASON by WHO". A long one was cut there, and has lost who it was.
func refusal(note string) string {
	const cutNear = 200
	text, reason := "refused", strings.TrimSpace(note)
	if at := strings.LastIndex(note, " by "); at >= 0 && len(note) < cutNear {
		text, reason = "refused "+strings.TrimSpace(note[at:]), strings.TrimSpace(note[:at])
	}
	if reason == "" {
		return text
	}
	return text + ": " + reason
}
