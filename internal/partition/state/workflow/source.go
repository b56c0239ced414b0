package workflow

// A step names the call whose result came into it. Within a command that call is Engine.Source.
// Where the value waits for a later command (in a list, a sleep, an event or a pause), its source
// is kept beside it.

func sourceKey(place uint64, s Step) []byte { return key(sources, place, s.Part, s.Member) }

func (e *Engine) keepSource(s Step) {
	if len(e.Source) > 0 {
		e.keep(sourceKey(e.place, s), e.Source)
	}
}

// recallSource goes on with the source that was kept for a part.
func (e *Engine) recallSource(s Step) {
	kept, _ := e.tx.Get(sourceKey(e.place, s))
	e.Source = append([]byte(nil), kept...)
}

// takeSource is recallSource for a part that needs its source only once.
func (e *Engine) takeSource(s Step) {
	if e.recallSource(s); e.Source != nil {
		e.tx.Delete(sourceKey(e.place, s))
	}
}
