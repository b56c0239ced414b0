package tasks

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

const opEvaluate = "evaluate expression"

// maxListedVariable limits the value of a variable in an EvaluateResponse, in bytes.
const maxListedVariable = 256 << 10

// Evaluate previews an expression.
func (w *Workflows) Evaluate(ctx context.Context, request *connect.Request[messages.EvaluateRequest]) (*connect.Response[messages.EvaluateResponse], error) {
	m := request.Msg
	key, err := w.checkEvaluate(m)
	if err != nil {
		return nil, err
	}
	response := &messages.EvaluateResponse{}
	var uses []tree.Use
	if m.Expression != "" {
		uses, err = w.Expressions.Uses(key, m.Expression)
		if err := previewFailure(response, err); err != nil {
			return nil, err
		}
	}
	variables, run := map[string]json.RawMessage{}, ""
	if m.Id != "" {
		if variables, run, err = w.variablesOf(ctx, m.Id, m.Path); err != nil {
			return nil, rpc.Annotate(ctx, err, opEvaluate, "")
		}
	}
	for name, text := range m.Variables {
		variables[name] = json.RawMessage(text)
	}
	if m.ListVariables {
		response.Variables = listed(variables)
	}
	if m.Expression == "" || response.Error != "" {
		return connect.NewResponse(response), nil
	}
	read, err := usedVariables(variables, uses)
	if err == nil {
		var value []byte
		value, err = w.Expressions.Preview(ctx, &tree.Program{Key: key, Expressions: []tree.Expression{{Field: key, Text: m.Expression}}, ExactDivision: true}, read, run)
		if response.Value = string(value); key == string(tree.KindSwitch) { // the result is the index of the true condition
			response.Value = map[string]string{"0": "true", "1": "false"}[response.Value]
		}
	}
	return rpc.Respond(response, rpc.Annotate(ctx, previewFailure(response, err), opEvaluate, ""))
}

// checkEvaluate validates a request, and returns the key of its program.
func (w *Workflows) checkEvaluate(m *messages.EvaluateRequest) (key string, err error) {
	switch key = cmp.Or(m.Key, string(tree.KindValue)); {
	case w.Expressions == nil:
		return "", errNoExpressions
	case !slices.Contains([]string{"value", "if", "over", "filter", "template"}, key):
		return "", messages.Errorf(messages.Invalid, opEvaluate, "", "invalid expression type: must be \"value\", \"if\", \"over\", \"filter\" or \"template\", not %.40q", key)
	case len(m.Expression) > tree.MaxTemplate:
		return "", messages.Errorf(messages.Invalid, opEvaluate, "", "the expression or template is too long: %d bytes (limit %d)", len(m.Expression), tree.MaxTemplate)
	case key == "if":
		key = string(tree.KindSwitch)
	}
	for _, name := range slices.Sorted(maps.Keys(m.Variables)) {
		if name != tree.VarInput && name != tree.VarPrev && name != tree.VarItem && !strings.HasPrefix(name, tree.VarSteps) {
			return "", messages.Errorf(messages.Invalid, opEvaluate, "", "unknown variable %.40q", name).WithHint("the variables are input, prev, item and steps.NAME")
		}
		if !json.Valid([]byte(m.Variables[name])) {
			return "", messages.Errorf(messages.Invalid, opEvaluate, "", "the value of %.40s is not valid JSON", name)
		}
	}
	return key, nil
}

// usedVariables returns the variables that an expression reads, within the limit on their size.
func usedVariables(variables map[string]json.RawMessage, uses []tree.Use) (map[string]json.RawMessage, error) {
	read, size := map[string]json.RawMessage{}, 0
	for _, use := range uses {
		value := variables[use.Name]
		if value == nil && use.Name == tree.VarStarted { // a preview without a run
			value = strconv.AppendInt(nil, time.Now().UnixMicro(), 10)
		}
		if value == nil && use.Name != tree.VarInput {
			return nil, &tree.ExpressionError{Line: use.Line, Column: use.Column, Reason: "this preview has no value for " + use.Name}
		}
		if value != nil && read[use.Name] == nil {
			read[use.Name], size = value, size+len(value)
		}
	}
	if size > messages.MaxVariables {
		return nil, &tree.ExpressionError{Reason: "the values that the expression reads are too large (limit 16 MiB)"}
	}
	return read, nil
}

func listed(variables map[string]json.RawMessage) map[string]string {
	texts := map[string]string{}
	for name, value := range variables {
		if texts[name] = ""; len(value) <= maxListedVariable {
			texts[name] = string(value)
		}
	}
	return texts
}

// Convert converts a workflow definition between YAML and JSON.
func (w *Workflows) Convert(_ context.Context, request *connect.Request[messages.ConvertRequest]) (*connect.Response[messages.ConvertResponse], error) {
	asJSON, asYAML, err := tree.Convert([]byte(request.Msg.Text))
	if err != nil {
		return nil, messages.Errorf(messages.Invalid, "convert workflow", "", "%v", err)
	}
	return connect.NewResponse(&messages.ConvertResponse{Json: string(asJSON), Yaml: string(asYAML)}), nil
}
