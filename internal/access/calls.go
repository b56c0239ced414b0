package access

import (
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// run asks for each socket that a request runs. A tree that cannot be read asks for nothing: it
// is refused for that.
func run(m *messages.RunRequest) []Need {
	needs := append(owner(m.Owner), joins(m.Tracking)...)
	if m.Workflow == "" {
		return append(needs, on(messages.Kind_KIND_SOCKET, m.Socket, RunTask))
	}
	root, err := tree.Read([]byte(m.Workflow))
	if err != nil {
		return needs
	}
	parts, _ := root.Numbered()
	asked := map[string]bool{}
	for _, p := range parts {
		if p.Kind == messages.PartKind_PART_STEP && !asked[p.Name] {
			asked[p.Name] = true
			needs = append(needs, on(messages.Kind_KIND_SOCKET, p.Name, RunTask))
		}
	}
	return needs
}

func submitBatch(m *messages.SubmitBatchRequest) []Need {
	return append(append(owner(m.Owner), joins(m.Tracking)...), on(messages.Kind_KIND_SOCKET, m.Socket, RunTask))
}

// joins asks for what it takes to put calls into a run.
func joins(run string) []Need {
	if run == "" {
		return nil
	}
	return []Need{{Any: []Right{readSocket}, Run: run}}
}

func publish(m *messages.PublishRequest) []Need {
	return append(owner(m.Owner), on(messages.Kind_KIND_QUEUE, m.Queue, RunTask))
}

// owner asks for the right to let something belong to somebody else.
func owner(name string) []Need {
	if name == "" {
		return nil
	}
	return []Need{{Any: []Right{updateUser}, Kind: messages.Kind_KIND_USER, Name: name, Own: true}}
}

func ofCalls(ids []string, right Right) (needs []Need) {
	for _, id := range ids {
		needs = append(needs, ofCall(id, right))
	}
	return needs
}

// sendAgain asks for what it takes to read a dead letter, and to run its socket.
func sendAgain(id string) []Need {
	return []Need{ofCall(id, readSocket), {Any: []Right{RunTask}, Call: id}}
}

func redrive(m *messages.RedriveDeadRequest) []Need {
	needs := owner(m.Owner)
	for _, id := range m.Ids {
		needs = append(needs, sendAgain(id)...)
	}
	return needs
}

func patch(m *messages.PatchDeadRequest) (needs []Need) {
	for _, id := range m.Ids {
		needs = append(needs, sendAgain(id)...)
	}
	return needs
}
