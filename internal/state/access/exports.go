package access

import (
	"slices"

	"github.com/elasticcode/flow/messages"
)

// onClass requires a permission on the processor of an actor class.
func onClass(class string, right Right) Need {
	processor, _ := messages.SplitClass(class)
	need := on(messages.Kind_KIND_PROCESSOR, processor, right)
	need.Class = class
	return need
}

// exportData returns the needs of an export. Calls can have descendants on any socket.
func exportData(m *messages.ExportDataRequest) []Need {
	if m.Class == "" || m.All || m.Tag != "" || len(m.Ids)+len(m.Actors) > 0 {
		return []Need{everywhere(readSocket)}
	}
	return []Need{onClass(m.Class, readSocket)}
}

// importActors returns the needs of an import. A reminder is a call.
func importActors(m *messages.ImportRequest) []Need {
	needs := []Need{onClass(m.Class, EditProcessorCode)}
	if len(m.ReminderMethods) > 0 || slices.ContainsFunc(m.Actors, func(a *messages.ImportedActor) bool { return len(a.Reminders) > 0 }) {
		needs = append(needs, onClass(m.Class, RunTask))
	}
	return needs
}
