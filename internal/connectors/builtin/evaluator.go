package builtin

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/connectors/expr"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// evaluationTimeout stops an expression between two operations. If one operation takes even longer,
// the process is killed after messages.EvaluatorTimeLimit.
const evaluationTimeout = messages.EvaluatorTimeLimit * 2 / 3

func openEvaluator() map[string]function {
	engine := expr.New()
	return map[string]function{messages.EvaluatorFunction: func(ctx context.Context, c *call) (any, error) {
		program := new(tree.Program)
		if len(c.positional) != 1 || json.Unmarshal(c.positional[0], program) != nil {
			return nil, invalidf("only workflows can call %s", messages.Evaluator)
		}
		ctx, cancel := context.WithTimeout(ctx, evaluationTimeout)
		defer cancel()
		result, failed := engine.Evaluate(ctx, program, c.named, c.run)
		if failed != nil {
			return nil, &failure{kind: messages.FailureExpression, message: failed.Message()}
		}
		return json.RawMessage(result), nil
	}}
}

// previewArg is the argument of Main that evaluates one program from stdin.
const previewArg = "preview"

// maxPreviews limits the previews that a node runs concurrently.
const maxPreviews = 2

type previewRequest struct {
	Program   *tree.Program
	Variables map[string]json.RawMessage
	Run       string
}

type previewResponse struct {
	Result string
	Failed *tree.ExpressionError
}

// Expressions parses expressions for the API, and evaluates previews of them.
type Expressions struct {
	engine  *expr.Engine
	command []string
	running chan struct{}
}

// NewExpressions returns an Expressions. command is the program and arguments that lead to Main. If it
// is nil, there are no previews.
func NewExpressions(command []string) *Expressions {
	return &Expressions{expr.New(), append(slices.Clone(command), previewArg), make(chan struct{}, maxPreviews)}
}

// Uses implements tree.Parser.
func (x *Expressions) Uses(key, text string) ([]tree.Use, error) { return x.engine.Uses(key, text) }

// Preview evaluates a program in a new process, so that no expression can stall the node or exhaust
// its memory. If an expression fails, the error is a *tree.ExpressionError.
func (x *Expressions) Preview(ctx context.Context, p *tree.Program, variables map[string]json.RawMessage, run string) ([]byte, error) {
	if len(x.command) == 1 {
		return nil, messages.Errorf(messages.Invalid, "preview expression", "", "an embedded server cannot start the process that evaluates expressions").
			WithHint("test the expression in a workflow, which needs a worker node")
	}
	request, err := json.Marshal(previewRequest{p, variables, run})
	if err != nil {
		return nil, err
	}
	select {
	case x.running <- struct{}{}:
		defer func() { <-x.running }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	limited, cancel := context.WithTimeout(ctx, messages.EvaluatorTimeLimit)
	defer cancel()
	cmd := exec.CommandContext(limited, x.command[0], x.command[1:]...)
	cmd.Stdin, cmd.Env, cmd.WaitDelay = bytes.NewReader(request), []string{}, time.Second
	out, err := cmd.Output()
	var response previewResponse
	switch _, exited := errors.AsType[*exec.ExitError](err); {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case err != nil && limited.Err() != nil:
		return nil, &tree.ExpressionError{Field: p.Key, Reason: fmt.Sprintf("the expression needs too much time (limit %v); move the work into a function", messages.EvaluatorTimeLimit)}
	case exited:
		return nil, &tree.ExpressionError{Field: p.Key, Reason: "the expression needs too much time or memory; move the work into a function"}
	case err != nil:
		return nil, fmt.Errorf("cannot start the process that evaluates workflow expressions: %w", err)
	}
	if err := json.Unmarshal(out, &response); err != nil {
		return nil, fmt.Errorf("internal error: cannot read the result of a workflow expression: %w", err)
	}
	if response.Failed != nil {
		return nil, response.Failed
	}
	return []byte(response.Result), nil
}

func servePreview(in io.Reader, out io.Writer) error {
	var request previewRequest
	if err := json.NewDecoder(in).Decode(&request); err != nil {
		return err
	}
	if request.Program == nil {
		return errors.New("nothing to evaluate: the request has no expression")
	}
	ctx, cancel := context.WithTimeout(context.Background(), evaluationTimeout)
	defer cancel()
	result, failed := expr.New().Evaluate(ctx, request.Program, request.Variables, request.Run)
	return json.NewEncoder(out).Encode(previewResponse{string(result), failed})
}
