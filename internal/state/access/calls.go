package access

import (
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// run requires RUN_TASK on each socket that a request runs.
func run(m *messages.RunRequest) []Need {
	needs := append(owner(m.Owner), joinRun(m.Tracking)...)
	if m.Workflow == "" {
		return append(needs, on(messages.Kind_KIND_SOCKET, m.Socket, RunTask))
	}
	steps := onSteps(m.Workflow, RunTask)
	if len(steps) == 0 { // sleeps, events and expressions run no user code, but the workflow is stored and timed
		return append(needs, somewhere(RunTask))
	}
	return append(needs, steps...)
}

// Steps returns the sockets that a workflow runs, each once. It returns none for an invalid tree.
func Steps(workflow string) (sockets []string) {
	root, err := tree.Read([]byte(workflow))
	if err != nil {
		return nil
	}
	parts, _ := root.Numbered()
	listed := map[string]bool{}
	for _, p := range parts {
		if p.Kind == messages.PartKind_PART_STEP && p.Evaluation == nil && !listed[p.Name] {
			listed[p.Name] = true
			sockets = append(sockets, p.Name)
		}
	}
	return sockets
}

// onSteps requires one of the permissions on each socket that a workflow runs.
func onSteps(workflow string, any ...Right) (needs []Need) {
	for _, socket := range Steps(workflow) {
		needs = append(needs, on(messages.Kind_KIND_SOCKET, socket, any...))
	}
	return needs
}

func submitBatch(m *messages.SubmitBatchRequest) []Need {
	return append(append(owner(m.Owner), joinRun(m.Tracking)...), on(messages.Kind_KIND_SOCKET, m.Socket, RunTask))
}

// joinRun returns the needs of adding calls to an existing run.
func joinRun(run string) []Need {
	if run == "" {
		return nil
	}
	return []Need{{Any: []Right{readSocket}, Run: run}}
}

func publish(m *messages.PublishRequest) []Need {
	return append(append(owner(m.Owner), joinRun(m.Tracking)...), on(messages.Kind_KIND_QUEUE, m.Queue, RunTask))
}

// owner requires the permission to assign an object to another user.
func owner(name string) []Need {
	if name == "" {
		return nil
	}
	return []Need{{Any: []Right{updateUser}, Kind: messages.Kind_KIND_USER, Name: name, Own: true, Self: true}}
}

func ofCalls(ids []string, right Right) (needs []Need) {
	for _, id := range ids {
		needs = append(needs, onCall(id, right))
	}
	return needs
}

// retryDead requires the permissions to read a dead letter and to run its socket.
func retryDead(id string) []Need {
	return []Need{onCall(id, readSocket), {Any: []Right{RunTask}, Call: id}}
}

func redrive(m *messages.RedriveDeadRequest) []Need {
	needs := owner(m.Owner)
	for _, id := range m.Ids {
		needs = append(needs, retryDead(id)...)
	}
	return needs
}

func patch(m *messages.PatchDeadRequest) (needs []Need) {
	for _, id := range m.Ids {
		needs = append(needs, retryDead(id)...)
	}
	return needs
}

// rerun also requires access to the journal if the caller picks a turn. Otherwise a customer could
// repeat the delivery of an order without its payment.
func rerun(m *messages.RerunRequest) []Need {
	needs := append(owner(m.Owner), retryDead(m.Id)...)
	if m.FromTurn != 0 {
		needs = append(needs, readJournal(m.Id))
	}
	return needs
}

func steer(m *messages.SteerRequest) []Need { return append(owner(m.Owner), onCall(m.Id, CancelTask)) }

func answer(m *messages.AnswerRequest) []Need {
	return append(owner(m.Owner), Need{Any: []Right{RunTask}, Call: m.Id, Answers: true, Event: m.Event, Own: true})
}

// answerSocket requires the permission for the event. Owning the calls is not enough. A processor's
// functions may always send an answer with a match to its own sockets.
func answerSocket(m *messages.AnswerSocketRequest) []Need {
	if m.Match != nil {
		need := Need{Any: []Right{RunTask}, Answers: true, Event: m.Event, Kind: messages.Kind_KIND_SOCKET, Name: m.Socket, OwnFunctions: true}
		return append(append(owner(m.Owner), joinRun(m.Tracking)...), need)
	}
	return append(owner(m.Owner), Need{Any: []Right{RunTask}, Answers: true, Event: m.Event})
}

// readJournal requires READ_SOCKET on a call's processor. Owning the call is not enough, because its
// journal holds the results of other sockets.
func readJournal(id string) Need { return Need{Any: []Right{readSocket}, Call: id, OnProcessor: true} }

func upgrade(m *messages.UpgradeRequest) []Need {
	return append(owner(m.Owner), onCall(m.Id, CancelTask), readJournal(m.Id))
}

// rewind also requires the permission to run the socket, because it repeats work.
func rewind(m *messages.RewindRequest) []Need {
	return append(upgrade(&messages.UpgradeRequest{Id: m.Id, Owner: m.Owner}), Need{Any: []Right{RunTask}, Call: m.Id})
}

func retryCalls(m *messages.RetryCallsRequest) []Need {
	return redrive(&messages.RedriveDeadRequest{Ids: m.Ids, Owner: m.Owner})
}

// resolveCall requires the permission to edit code, because the caller decides what the function
// returns. Owning the call is not enough.
func resolveCall(m *messages.ResolveCallRequest) []Need {
	return append(owner(m.Owner), Need{Any: []Right{EditProcessorCode}, Call: m.Id, OnProcessor: true}, Need{Any: []Right{CancelTask}, Call: m.Id})
}

// evaluate requires the permission to read the run whose values an expression uses.
func evaluate(m *messages.EvaluateRequest) []Need {
	if m.Id == "" {
		return []Need{somewhere(RunTask)}
	}
	return []Need{onCall(m.Id, readSocket)}
}
