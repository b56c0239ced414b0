package outline

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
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
			command := "flowcli workflow answer " + d.call.Id + " " + event
			if slices.ContainsFunc(d.call.Awaits, func(other *messages.Awaited) bool { return other.Event == event && other.Path != path }) {
				command += " --path " + path
			}
			return "waiting", "waits for an answer: " + command
		}
	}
	if how, ok := d.answers[path]; ok {
		if why, no := strings.CutPrefix(how, wasRefused); no {
			return "refused", refusal(why)
		}
		return "answered", strings.TrimSpace("answered " + how)
	}
	if d.call.Finished != 0 { // it is not kept whether it was waited for
		return notAnswered, notAnswered
	}
	return notBegun, notBegun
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
