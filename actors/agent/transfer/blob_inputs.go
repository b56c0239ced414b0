package transfer

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/connectors/builtin/catalog"
	"github.com/elasticcode/flow/messages"
)

const (
	// holderTimeout is how long a slot waits for the holders of a blob. It then releases the call, so
	// that other calls can use the CPU and the call's events name the holders.
	holderTimeout = 10 * time.Second
	// maxExported limits a call's values after their handles are exported, which makes them longer.
	maxExported = messages.MaxValue + messages.MaxInline
)

// parametersOf returns a function's parameters, or nil if the environment does not list them.
func parametersOf(env *messages.Environment, function string) []*messages.Parameter {
	for _, f := range env.Functions {
		if f.Name == function {
			return f.Parameters
		}
	}
	return nil
}

// isLazy reports whether a parameter, which may be nil, takes blobs without their data.
func isLazy(p *messages.Parameter) bool {
	types := strings.Fields(strings.ReplaceAll(p.GetType(), "[]", ""))
	return slices.Contains(types, "blob") && !slices.ContainsFunc(types, func(t string) bool { return t != "blob" && t != "null" })
}

// WithLazyParameters returns the functions that have such a parameter.
func WithLazyParameters(all []*messages.Function) []*messages.Function {
	return slices.DeleteFunc(slices.Clone(all), func(f *messages.Function) bool { return !slices.ContainsFunc(f.Parameters, isLazy) })
}

// blobsToFetch returns the blobs whose data a call needs. Durable functions only pass handles on.
func blobsToFetch(env *messages.Environment, start *messages.Start, a *messages.Arguments) (refs []messages.Reference) {
	if start.Kind.IsStep() { // it downloads its parent's blobs on demand
		return messages.Distinct(messages.BlobsIn(start.Checkpoint))
	}
	if start.Turn != nil {
		return nil
	}
	if env.Language == messages.Builtin && catalog.Publishes(env.Module) {
		return blobsToPublish(a)
	}
	if env.Language == messages.Builtin {
		return filesToSend(env.Module, a.GetNamed())
	}
	var positional []*messages.Parameter
	var rest, restNamed *messages.Parameter
	named := map[string]*messages.Parameter{}
	for _, p := range parametersOf(env, start.Function) {
		switch p.Kind {
		case messages.ArgumentKind_POSITIONAL_ONLY:
			positional = append(positional, p)
		case messages.ArgumentKind_POSITIONAL_OR_KEYWORD:
			positional, named[p.Name] = append(positional, p), p
		case messages.ArgumentKind_KEYWORD_ONLY:
			named[p.Name] = p
		case messages.ArgumentKind_VAR_POSITIONAL:
			rest = p
		case messages.ArgumentKind_VAR_KEYWORD:
			restNamed = p
		}
	}
	for i, value := range a.GetPositional() {
		p := rest
		if start.Kind.IsBatch() {
			i = 0 // each value has the type of the one parameter
		}
		if i < len(positional) {
			p = positional[i]
		}
		if !isLazy(p) {
			refs = append(refs, messages.BlobsIn(value)...)
		}
	}
	for _, n := range a.GetNamed() {
		p, ok := named[n.Name]
		if !ok {
			p = restNamed
		}
		if !isLazy(p) {
			refs = append(refs, messages.BlobsIn(n.Value)...)
		}
	}
	return messages.Distinct(slices.Concat(refs, stateBlobsToFetch(env, start.State), messages.BlobsIn(start.Checkpoint)))
}

// blobsToPublish returns the blobs in a message for a broker, except those that are too large.
func blobsToPublish(a *messages.Arguments) (refs []messages.Reference) {
	for _, value := range a.GetPositional() {
		refs = append(refs, messages.BlobsIn(value)...)
	}
	for _, n := range a.GetNamed() {
		refs = append(refs, messages.BlobsIn(n.Value)...)
	}
	return slices.DeleteFunc(messages.Distinct(refs), func(r messages.Reference) bool { return r.Size > catalog.MaxContent })
}

// filesToSend returns the blobs that a connection attaches or uploads. It rejects a larger one unread.
func filesToSend(source string, named []*messages.NamedValue) (refs []messages.Reference) {
	for _, n := range named {
		if catalog.ReadsBlobs(source, n.Name, named) {
			refs = messages.Distinct(messages.BlobsIn(n.Value))
		}
	}
	return slices.DeleteFunc(refs, func(r messages.Reference) bool { return r.Size > catalog.MaxContent })
}

// stateBlobsToFetch returns the blobs that a worker needs to load an actor's state. Python downloads a
// file when a method reads it. Node.js cannot, because a file's path is a synchronous property.
func stateBlobsToFetch(env *messages.Environment, state []byte) (refs []messages.Reference) {
	for text := range bytes.SplitSeq(state, []byte(`"`)) { // a stored handle is a string without quotes in it
		if !messages.HasBlobs(text) {
			continue
		}
		if b, ok := messages.ReadBlob(fmt.Appendf(nil, `"%s"`, text)); ok && (b.Name == "" || env.Language != messages.Python) {
			refs = append(refs, b.Reference())
		}
	}
	return refs
}

// NeedsFetch reports whether a call's values must be read or converted before a worker gets them.
func NeedsFetch(start *messages.Start) bool {
	return len(messages.References(NeededArguments(start.Arguments, start.Turn).Values()...))+len(turnReferences(start.Turn)) > 0 ||
		messages.HasBlobs(start.State) || messages.HasBlobs(start.Checkpoint)
}

// exportBlobs records which blobs the fetched values name, and converts their handles for a worker.
func (m *Inputs) exportBlobs(start *messages.Start, env *messages.Environment) error {
	places := m.Arguments.Places()
	for _, turn := range append([]*messages.Turn{m.Turn.GetTurn()}, m.Turn.GetHistory()...) {
		for _, in := range turn.GetInputs() {
			places = append(places, &in.Value)
		}
	}
	for _, place := range places {
		m.Named = append(m.Named, messages.BlobsIn(*place)...)
	}
	m.Named = append(m.Named, messages.BlobsIn(start.State)...)
	m.State, m.Checkpoint = messages.ExportBlobs(start.State, messages.CallIDFrom(start.StateId)), messages.ExportBlobs(start.Checkpoint, messages.CallIDFrom(start.Call))
	if len(m.Named) == 0 && !messages.HasBlobs(start.Checkpoint) {
		return nil
	}
	m.Blobs = blobsToFetch(env, start, m.Arguments)
	for _, place := range places {
		*place = messages.ExportBlobs(*place, start.JournalCall())
	}
	size := CallSize(&messages.Start{Arguments: m.Arguments, Turn: m.Turn})
	if size > maxExported {
		return tooLarge(fmt.Errorf("the arguments are too large: %d bytes of JSON (limit %d); pass fewer files or smaller values", size, messages.MaxValue))
	}
	for i, turn := range m.Turn.GetHistory() {
		if size += turnSize(turn); size > maxExported && i == 0 {
			return ErrTurnTooLarge
		} else if size > maxExported {
			m.Turn.History = m.Turn.History[:i] // the runner reports a miss for the rest
			break
		}
	}
	return nil
}

// FetchInputs copies blobs to this node, and pins them until ctx ends.
func (b Blobs) FetchInputs(ctx context.Context, group messages.GroupID, refs []messages.Reference) error {
	context.AfterFunc(ctx, b.Store.Pin(refs...))
	began := time.Now()
	err := awaitSpace(ctx, func() error { return b.Fetch(ctx, group, refs) }, func() bool { return time.Since(began) < holderTimeout })
	if err != nil {
		return transferError(err)
	}
	return nil
}
