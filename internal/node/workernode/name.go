package workernode

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/elasticcode/flow/messages"
)

// noteName records the name that a view gives the node. Without --name, the network adds a number to a
// name that is taken.
func (w *workerNode) noteName(v *messages.WorkerView) {
	if name := v.GetNode().GetName(); name != "" && w.config.Name == "" {
		w.given.Store(&name)
	}
}

// name returns the name that the network has given the node, or else the name that the node requests.
func (w *workerNode) name() string {
	if given := w.given.Load(); given != nil {
		return *given
	}
	return w.requested
}

// printedName returns the name for the node's own output. It is empty until the network has named an
// external node, which often shares its host name with a server or with another external node.
func (w *workerNode) printedName() string {
	if w.config.External != nil && w.config.Name == "" && w.given.Load() == nil {
		return ""
	}
	return w.name()
}

func (w *workerNode) say(format string, args ...any) {
	prefix := ""
	if name := w.printedName(); name != "" {
		prefix = "node " + name + ": "
	}
	fmt.Fprintf(w.config.Announce, "%s%s\n", prefix, fmt.Sprintf(format, args...))
}

// namedHandler adds the node's current name to each log record.
type namedHandler struct {
	slog.Handler
	name func() string
}

func (h namedHandler) Handle(ctx context.Context, r slog.Record) error {
	name := h.name()
	if name == "" {
		return h.Handler.Handle(ctx, r)
	}
	named := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	named.AddAttrs(slog.String("node", name))
	r.Attrs(func(a slog.Attr) bool { named.AddAttrs(a); return true })
	return h.Handler.Handle(ctx, named)
}

func (h namedHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return namedHandler{h.Handler.WithAttrs(attrs), h.name}
}

func (h namedHandler) WithGroup(name string) slog.Handler {
	return namedHandler{h.Handler.WithGroup(name), h.name}
}
