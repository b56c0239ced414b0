package messages

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// BuiltinPrefix starts the repository address of functions that are part of the node, such as
// builtin:http.
const BuiltinPrefix = "builtin:"

// BuiltinOf returns the name of the built-in source that a repository address refers to, if any.
func BuiltinOf(repository string) (name string, ok bool) {
	return strings.CutPrefix(repository, BuiltinPrefix)
}

// The evaluator runs the expressions of workflows. It consists of a processor, a queue and a socket,
// which the network creates on first use. They have fixed IDs and share a reserved name. From
// LevelColocation on, each other partition gets a copy of the processor and the socket on first use.
const (
	Evaluator          = BuiltinPrefix + "expr"
	EvaluatorFunction  = "eval"
	EvaluatorProcessor = "00000000-0000-4000-8000-00000000e001"
	EvaluatorQueue     = "00000000-0000-4000-8000-00000000e002"
	EvaluatorSocket    = "00000000-0000-4000-8000-00000000e003"
)

// The ID of a copy is the original's ID with a partition's number, as two hexadecimal digits, here.
const copyFrom, copyTo = 30, 32

// EvaluatorCopy returns the ID and the name of a partition's copy of the evaluator's processor or
// socket.
func EvaluatorCopy(original string, partition GroupID) (id, name string) {
	return fmt.Sprintf("%s%02x%s", original[:copyFrom], uint32(partition), original[copyTo:]), fmt.Sprintf("%s:%d", Evaluator, uint32(partition))
}

// EvaluatorOriginal returns the ID of the evaluator's object that an ID names or is a copy of, and the
// partition of the copy. It returns partition 0 for an original, and "" for any other object.
func EvaluatorOriginal(id string) (original string, partition GroupID) {
	if len(id) != len(EvaluatorQueue) || id[:copyFrom] != EvaluatorQueue[:copyFrom] {
		return "", 0
	}
	n, err := strconv.ParseUint(id[copyFrom:copyTo], 16, 8)
	for _, original := range []string{EvaluatorProcessor, EvaluatorQueue, EvaluatorSocket} {
		if err == nil && id[copyTo:] == original[copyTo:] {
			return original, GroupID(n)
		}
	}
	return "", 0
}

// IsEvaluator reports whether an ID belongs to the evaluator's processor, queue or socket, or to a copy.
func IsEvaluator(id string) bool {
	original, _ := EvaluatorOriginal(id)
	return original != ""
}

// EvaluatorTimeLimit limits one evaluation. The cost limit stops almost all expressions much earlier.
const EvaluatorTimeLimit = 30 * time.Second

// MaxVariables limits the total size of the values that the expressions of one step read.
const MaxVariables = 16 << 20

// FailureExpression is the failure type of an expression that cannot be evaluated.
const FailureExpression = "expression"
