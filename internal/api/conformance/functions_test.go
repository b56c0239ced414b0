package conformance

import (
	"encoding/json"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// newFunctions declares the functions that network.work simulates. By default, a function returns its
// first argument.
func newFunctions() (all []*messages.Function) {
	add := func(name string, kind messages.FunctionKind, parameters ...string) *messages.Function {
		f := &messages.Function{Name: name, Kind: kind}
		for _, p := range parameters {
			kind := messages.ArgumentKind_POSITIONAL_OR_KEYWORD
			if p == "kwargs" {
				kind = messages.ArgumentKind_VAR_KEYWORD
			}
			f.Parameters = append(f.Parameters, &messages.Parameter{Name: p, Kind: kind, HasDefault: p == "value"})
		}
		all = append(all, f)
		return f
	}
	const plain = messages.FunctionKind_FUNCTION_PLAIN
	add("echo", plain, "value", "kwargs")
	add("fails", plain, "value", "kwargs")
	add("pair", plain, "a", "b")
	add("hangs", plain, "value")
	add("nested", plain)
	add("price", plain).Settings = []*messages.Setting{{Name: "limits", Value: `[{"name":"llm","concurrency":5,"key_concurrency":2},{"name":"mail","concurrency":1}]`}}
	add("items", messages.FunctionKind_FUNCTION_GENERATOR, "count", "value")
	add("order", messages.FunctionKind_FUNCTION_DURABLE, "value")
	add("Cart.get", messages.FunctionKind_FUNCTION_READONLY_METHOD, "actor_id", "kwargs")
	put := add("Cart.put", messages.FunctionKind_FUNCTION_METHOD, "actor_id", "key", "value")
	put.Settings = []*messages.Setting{{Name: "index", Value: "n,total"}, {Name: "unique", Value: "mail"}}
	put.StateSchema = `{"properties":{"total":{"type":"string","format":"decimal"},"n":{"type":"integer"},"mail":{"type":"string"}}}`
	return all
}

// work decides how an attempt ends.
func (n *network) work(start *messages.Start, done *messages.Complete) {
	id, args := messages.CallIDFrom(start.Call), start.Arguments.GetPositional()
	done.Log = fmt.Appendf(nil, `{"level":"info","msg":"attempt %d"}`+"\n", start.Attempt)
	if done.Result == nil {
		done.Result = []byte("null")
	}
	switch start.Function {
	case "hangs":
		done.Attempt += 100 // The partition ignores the result, so the call keeps running.
	case "nested": // returns a workflow that waits for an event
		tree, err := n.API.Tree(n.T.Context(), id, []byte(`{"event":"inner"}`), nil)
		if err != nil {
			n.T.Error(err)
		}
		done.Workflow, _ = proto.Marshal(tree)
	case "items": // yields [i, value] count times
		var count uint64
		json.Unmarshal(args[0], &count)
		for i := range count {
			n.Change(id.Partition(), &messages.AppendItems{Session: start.Session, Slot: start.Slot, Call: start.Call, Attempt: start.Attempt,
				Number: i + 1, Items: [][]byte{fmt.Appendf(nil, "[%d,%s]", i, args[1])}})
		}
	case "Cart.put": // writes an entry of the map "lines", and notifies watchers of [key, value]
		done.Changes = &messages.Changes{State: []byte("{}"), Notifications: []string{fmt.Sprintf("[%s,%s]", args[1], args[2])},
			Maps: []*messages.MapWrites{{Map: "lines", Entries: []*messages.MapEntry{{Key: string(args[1]), Value: string(args[2])}}}}}
	case "order":
		if len(args) > 0 && string(args[0]) == `"pays"` {
			paymentTurn(start.Turn, done)
		} else {
			n.orderTurn(start.Turn, done)
		}
	}
}

// paymentTurn returns the first answer to the event "paid" with the match "p1" or "p2". Only the second wait
// has a question.
func paymentTurn(start *messages.TurnStart, done *messages.Complete) {
	done.Outcome, done.Changes = messages.Outcome_SUSPENDED, &messages.Changes{Version: start.Version}
	switch inputs := start.Turn.Inputs; {
	case len(inputs) == 0:
		done.Changes.Awaits = []*messages.Awaited{{Event: "paid", Match: "p1"}, {Event: "paid", Match: "p2", Question: []byte("42")}}
	case inputs[0].Error != nil:
		done.Outcome, done.Failure = messages.Outcome_EXCEPTION, inputs[0].Error
	default:
		done.Outcome, done.Result = messages.Outcome_OK, inputs[0].Value
	}
}

// orderTurn calls shop.echo and then shop.price, and returns the answer to the event "approved". It
// ignores cancellations, and compensates if the event "note" is refused.
func (n *network) orderTurn(start *messages.TurnStart, done *messages.Complete) {
	changes := &messages.Changes{Version: start.Version}
	done.Outcome, done.Changes = messages.Outcome_SUSPENDED, changes
	if start.AskAgain {
		changes.Line = "asks again"
	}
	call := func(number uint32, socket string) {
		changes.Requests = []*messages.Request{{Number: number, Target: socket, Name: socket, Socket: n.socketIDs[socket], Partition: 1,
			Digest: make([]byte, 16), Ordinal: number - 1, Awaited: true, Arguments: &messages.Arguments{}}}
	}
	var input *messages.TurnInput
	for _, input = range start.Turn.Inputs {
		if input.Kind == messages.InputKind_INPUT_OUTCOME {
			break
		}
	}
	switch {
	case start.Turn.Number == 1:
		call(1, "shop.echo")
	case input.GetRequest() == 1:
		call(2, "shop.price")
	case input.GetEvent() == "note" && input.Error != nil:
		call(3, "shop.echo")
	case input.GetEvent() != "approved":
		changes.Awaits = []*messages.Awaited{{Event: "approved"}, {Event: "note", Replies: true}}
		if input.GetEvent() == "note" && string(input.Value) == "false" { // withdraws the request for approval
			changes.Awaits = changes.Awaits[1:]
		}
	case input.Error != nil:
		done.Outcome, done.Failure = messages.Outcome_EXCEPTION, input.Error
	default:
		done.Outcome, done.Result = messages.Outcome_OK, input.Value
	}
}

// liveOutput responds like the node of a running call that has reported its progress.
func liveOutput(*messages.LogPlace) *messages.PrintedAnswer {
	return &messages.PrintedAnswer{Progress: &messages.Progress{Done: 3, Total: 4}}
}
