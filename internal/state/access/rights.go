package access

import (
	"slices"
	"strings"
)

// Right is the name of a permission.
type Right string

// Permissions that include others, and those not of the form VERB_KIND.
const (
	All    Right = "ALL"
	Create Right = "CREATE"
	Read   Right = "READ"
	Update Right = "UPDATE"
	Delete Right = "DELETE"

	InitDB     Right = "DB_INIT"
	DropDB     Right = "DB_DROP"
	StartAgent Right = "START_AGENT"
	RunTask    Right = "RUN_TASK"
	CancelTask Right = "CANCEL_TASK"
	Erase      Right = "ERASE"

	StartProcessor      Right = "START_PROCESSOR"
	StopProcessor       Right = "STOP_PROCESSOR"
	PauseProcessor      Right = "PAUSE_PROCESSOR"
	ResumeProcessor     Right = "RESUME_PROCESSOR"
	ViewProcessor       Right = "VIEW_PROCESSOR"
	ViewProcessorConfig Right = "VIEW_PROCESSOR_CONFIG"
	ViewProcessorCode   Right = "VIEW_PROCESSOR_CODE"
	EditProcessorConfig Right = "EDIT_PROCESSOR_CONFIG"
	EditProcessorCode   Right = "EDIT_PROCESSOR_CODE"
	ReadSecret          Right = "READ_SECRET" // allows passing the secret to a processor, whose functions can read it
)

// single lists the individual permissions in display order.
var single = func() []Right {
	all := []Right{InitDB, DropDB, StartAgent, RunTask, CancelTask, Erase,
		StartProcessor, StopProcessor, PauseProcessor, ResumeProcessor, lockProcessor, unlockProcessor,
		ViewProcessor, ViewProcessorConfig, ViewProcessorCode, EditProcessorConfig, EditProcessorCode,
		"LS_PROCESSORS", "LS_USERS", "LS_USER", "LS_PLUGS", "LS_SOCKETS", "LS_QUEUES", "LS_AGENTS", "LS_NODES", "LS_SCHEDULERS", "LS_WORKERS", "LS_SECRETS", "LS_AUDIT"}
	for _, verb := range []string{"ADD_", "UPDATE_", "DELETE_", "READ_"} {
		for _, kind := range []string{"PROCESSOR", "AGENT", "NODE", "PLUG", "PRIVILEGE", "QUEUE", "ROLE", "SCHEDULER", "SOCKET", "USER", "SECRET"} {
			all = append(all, Right(verb+kind))
		}
	}
	return all
}()

// bundles are the permissions that include several others.
var bundles = map[Right][]Right{
	All:                slices.Concat([]Right{Create, Read, Update, Delete}, single),
	Create:             ofVerb("ADD_"),
	Read:               slices.Concat(ofVerb("READ_"), ofVerb("LS_"), ofVerb("VIEW_")),
	Update:             slices.Concat(ofVerb("UPDATE_"), ofVerb("EDIT_")),
	Delete:             ofVerb("DELETE_"),
	"READ_PROCESSOR":   {"READ_PROCESSOR", ViewProcessor, ViewProcessorConfig, ViewProcessorCode},
	"UPDATE_PROCESSOR": {"UPDATE_PROCESSOR", EditProcessorConfig, EditProcessorCode, StartProcessor, StopProcessor, PauseProcessor, ResumeProcessor},
}

// ofVerb returns the permissions that CREATE, READ, UPDATE or DELETE includes. Permission to change
// all queues must not imply managing access or adding nodes.
func ofVerb(verb string) (some []Right) {
	for _, r := range single {
		name := string(r)
		if !strings.HasPrefix(name, verb) || containsAny(name, "USER", "ROLE", "PRIVILEGE", "SECRET", "AUDIT") {
			continue
		}
		if reads := verb == "READ_" || verb == "LS_"; reads || !strings.HasSuffix(name, "_NODE") {
			some = append(some, r)
		}
	}
	return some
}

func containsAny(text string, words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(text, word) })
}

// Rights returns all permissions, with the bundles first.
func Rights() []Right {
	return slices.Concat([]Right{All, Create, Read, Update, Delete}, single)
}

// Includes reports whether r implies other.
func (r Right) Includes(other Right) bool {
	return r == other || slices.Contains(bundles[r], other)
}
