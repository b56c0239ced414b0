package messages

import "strings"

// Limits of questions and answers.
const (
	MaxRefusal       = 4096     // bytes of the reason for refusing an event
	MaxSocketAnswers = 64       // answers to one socket that are still being delivered
	MaxAnswerSchemas = 32 << 10 // bytes of the schemas of one turn's events
	MaxDiscarded     = 16       // discarded answers that one turn records
)

// Types of the failures of asks.
const (
	FailureUnanswered    = "unanswered"    // the call ended, or stopped its handler, without a reply
	FailureUndeliverable = "undeliverable" // the call did not accept the ask
)

const askSocketPrefix = "ask:"

// AskSocket returns the ID of the internal socket that stores the asks to a socket's calls.
func AskSocket(socket string) string { return askSocketPrefix + socket }

// AskedSocket reverses AskSocket. It returns any other ID unchanged, and false.
func AskedSocket(id string) (socket string, ok bool) { return strings.CutPrefix(id, askSocketPrefix) }

// Answers reports whether requests of this kind answer an event.
func (k RequestKind) Answers() bool {
	return k == RequestKind_REQUEST_ANSWER || k == RequestKind_REQUEST_ASK || k == RequestKind_REQUEST_ANSWER_SOCKET
}

// HasOutcome reports whether requests of this kind create a call, whose outcome a journal receives.
func (k RequestKind) HasOutcome() bool {
	return k != RequestKind_REQUEST_CANCEL && k != RequestKind_REQUEST_ANSWER && k != RequestKind_REQUEST_ANSWER_SOCKET &&
		k != RequestKind_REQUEST_PUBLISH
}
