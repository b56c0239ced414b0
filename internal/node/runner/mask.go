package runner

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

// shortestMasked is the minimum length of a masked value. Shorter values occur in too many words.
const shortestMasked = 8

// mask replaces secret values with *** in the output and errors of functions. It guards against
// accidents only: a function can always encode a value differently.
type mask struct{ replace *strings.Replacer }

// maskOf returns a mask for a processor's secrets, or nil if there is nothing to mask.
func maskOf(secrets ...map[string]string) *mask {
	var values []string
	for _, some := range secrets {
		for _, secret := range some {
			values = append(values, printedForms(secret)...)
		}
	}
	if len(values) == 0 {
		return nil
	}
	slices.SortFunc(values, func(a, b string) int { return cmp.Compare(len(b), len(a)) }) // longest first, since one may contain another
	var pairs []string
	for _, value := range values {
		pairs = append(pairs, value, "***")
	}
	return &mask{strings.NewReplacer(pairs...)}
}

func (m *mask) bytes(text []byte) []byte {
	if len(text) == 0 {
		return text
	}
	return []byte(m.replace.Replace(string(text)))
}

// inJSON reports whether JSON text contains a secret. It decodes the text, because JSON can write a
// character in several ways.
func (m *mask) inJSON(text string) bool {
	var value any
	_ = json.Unmarshal([]byte(text), &value) // invalid JSON is searched as plain text
	both := text + fmt.Sprint(value)
	return m.replace.Replace(both) != both
}

// event masks a worker event.
func (m *mask) event(e worker.Event) worker.Event {
	if m == nil {
		return e
	}
	switch e := e.(type) {
	case *worker.Done:
		e.Log = m.bytes(e.Log)
		e.Progress = m.progress(e.Progress)
		m.failure(e.Failure)
	case worker.SharedOutput:
		e.Text = m.bytes(e.Text)
		return e
	case worker.Stray:
		e.Error = string(m.bytes([]byte(e.Error)))
		return e
	case worker.Warning:
		e.Text = m.replace.Replace(e.Text)
		return e
	case worker.Exited:
		e.Tail, e.Log = m.replace.Replace(e.Tail), m.bytes(e.Log)
		return e
	}
	return e
}

// failure masks an exception, its cause and its members. JSON that contains a secret is dropped.
func (m *mask) failure(f *messages.Failure) {
	if f == nil {
		return
	}
	f.Message, f.Traceback = m.replace.Replace(f.Message), m.replace.Replace(f.Traceback)
	for _, text := range []*string{&f.Args, &f.Attributes} {
		if m.inJSON(*text) {
			*text = ""
		}
	}
	m.failure(f.Cause)
	for _, member := range f.Members {
		m.failure(member)
	}
}

// progress returns a masked copy of a report. Data that contains a secret is dropped.
func (m *mask) progress(p *messages.Progress) *messages.Progress {
	if p.DetailsSize() == 0 {
		return p
	}
	masked := &messages.Progress{Done: p.Done, Total: p.Total, Message: m.replace.Replace(p.Message)}
	if !m.inJSON(p.Data) {
		masked.Data = p.Data
	}
	return masked
}

// printed masks the live output of a running function.
func (m *mask) printed(a *messages.PrintedAnswer) *messages.PrintedAnswer {
	if m != nil && a != nil {
		a.Text, a.Progress = m.bytes(a.Text), m.progress(a.Progress)
	}
	return a
}
