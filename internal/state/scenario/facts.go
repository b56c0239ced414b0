package scenario

import "cmp"

// fact is one line of the description of a state.
type fact struct {
	subject string // unique among the facts of a state
	text    string
	intro   string // precedes the text when the subject is new
	gone    string // the text when the subject no longer exists; the default is "deleted"
}

// changedFacts returns a line for each fact that has changed since the last call.
func (w *world) changedFacts() (lines []string) {
	before := map[string]fact{}
	for _, f := range w.facts {
		before[f.subject] = f
	}
	var facts []fact
	watchers := watchers()
	if w.twin != nil {
		watchers = twinWatchers()
	}
	for _, watch := range watchers {
		facts = append(facts, watch(w)...)
	}
	for _, f := range facts {
		old, known := before[f.subject]
		delete(before, f.subject)
		if !known {
			lines = append(lines, f.subject+": "+f.intro+f.text)
		} else if f.text != old.text {
			lines = append(lines, f.subject+": "+f.text)
		}
	}
	for _, f := range w.facts {
		if _, gone := before[f.subject]; gone {
			lines = append(lines, f.subject+": "+cmp.Or(f.gone, "deleted"))
		}
	}
	w.facts = facts
	return lines
}
