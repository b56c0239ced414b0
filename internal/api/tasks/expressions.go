package tasks

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// Expressions is the expression language of workflows.
type Expressions interface {
	// Uses is a tree.Parser.
	Uses(key, text string) ([]tree.Use, error)
	// Preview evaluates a program. If an expression fails, the error is a *tree.ExpressionError.
	Preview(ctx context.Context, p *tree.Program, variables map[string]json.RawMessage, run string) ([]byte, error)
}

// Evaluator provides the socket that evaluates the expressions of running workflows.
type Evaluator interface {
	// Evaluator returns the socket for the workflows of a partition, and creates it if necessary.
	Evaluator(ctx context.Context, home messages.GroupID) (socket string, partition messages.GroupID, err error)
}

var errNoExpressions = messages.Errorf(messages.Invalid, opWorkflow, "", "the workflow contains expressions, but this node was built without support for them")

// compile numbers the parts of a tree, and checks its expressions.
func (t *Service) compile(root *tree.Part, start *messages.StartWorkflow) (err error) {
	start.Parts, start.OnError, err = root.Compile(func(key, text string) ([]tree.Use, error) {
		if t.Expressions == nil {
			return nil, errNoExpressions
		}
		return t.Expressions.Uses(key, text)
	})
	return err
}

func evaluates(p *messages.Part) bool { return p.Evaluation != nil }

// addressEvaluations directs a tree's evaluations to the evaluator for its partition. It is separate
// from resolve, because it may create that socket, and checking a workflow must store nothing.
func (t *Service) addressEvaluations(ctx context.Context, home messages.GroupID, parts []*messages.Part) error {
	if !slices.ContainsFunc(parts, evaluates) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	socket, partition, err := t.Evaluator.Evaluator(ctx, home)
	for _, p := range parts {
		if evaluates(p) {
			p.Socket, p.Partition = socket, uint32(partition)
		}
	}
	return err
}

// computedArguments returns the names of the arguments that the part before part n computes for it.
func computedArguments(parts []*messages.Part, n uint32) []string {
	if n == 0 {
		return nil
	}
	return parts[n-1].Evaluation.GetArguments()
}

// previewFailure reports an invalid or failed expression in a response. It returns other errors.
func previewFailure(response *messages.EvaluateResponse, err error) error {
	failed, ok := errors.AsType[*tree.ExpressionError](err)
	if !ok {
		return err
	}
	response.Error, response.Line, response.Column = failed.Reason, uint32(failed.Line), uint32(failed.Column)
	return nil
}
