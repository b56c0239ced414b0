package scenario

import (
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/messages"
)

var limitCommands = []command{
	{Usage: "override-limit PROCESSOR LIMIT [FIELD=VALUE...]", Run: overrideLimit,
		Help: "Overrides a shared limit, with the fields key, concurrency, rate, cost_rate, paused or clear."},
	{Usage: "override-key SOCKET KEY [FIELD=VALUE...]", Run: overrideKey,
		Help: "Overrides the limits of one key, with the fields concurrency, rate, paused or clear."},
}

func overrideLimit(w *world, l *script.Line) {
	o, g := w.processor(l.Words[0])
	m := &messages.OverrideLimit{Processor: o.Id, Name: l.Words[1]}
	w.setFields(m, l.Rest)
	w.request(g, m)
}

func overrideKey(w *world, l *script.Line) {
	o, g := w.socket(l.Words[0])
	if s := o.GetSocket(); s.Kind.Method() {
		processor, _ := w.processor(s.Processor)
		class, _ := messages.SplitMethod(s.Function)
		g = w.ownerOf(processor, class, l.Words[1])
	}
	m := &messages.ConfigureKey{Socket: o.Id, Key: l.Words[1]}
	w.setFields(m, l.Rest)
	w.request(g, m)
}
