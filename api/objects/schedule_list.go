package objects

import (
	"bytes"

	"github.com/elasticcode/flow/api/target"
	"github.com/elasticcode/flow/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
	"github.com/elasticcode/flow/model"
)

// checkTickList refuses ticks that bring no list to a saved workflow which begins with a map: each would fail.
func checkTickList(view kv.View, op string, to *target.Socket, args *messages.Arguments) error {
	socket, _ := model.Get(view, messages.Kind_KIND_SOCKET, to.ID)
	processor, _ := model.Get(view, messages.Kind_KIND_PROCESSOR, socket.GetSocket().GetProcessor())
	p := processor.GetProcessor()
	if !p.GetBuiltinEcho() || len(args.Positional) != 1 || bytes.HasPrefix(bytes.TrimSpace(args.Positional[0]), []byte("[")) {
		return nil
	}
	for _, saved := range p.Overrides {
		if root, err := tree.Read([]byte(saved.Code)); err == nil && saved.Function == socket.GetSocket().GetFunction() && needsList(root) {
			return messages.Errorf(messages.Invalid, op, "socket "+to.Name, "its workflow begins with a map, and a tick would bring it %.60s, which is no list", args.Positional[0]).
				WithHint(`a schedule's data are spread over the arguments, so put the list in a list: --schedule-data '[["a", "b"]]'`)
		}
	}
	return nil
}

// needsList says whether a part fails at once unless a list comes in.
func needsList(p *tree.Part) bool {
	for p.OrElse == nil && p.Kind == tree.KindPipeline && len(p.Parts) > 0 {
		p = p.Parts[0]
	}
	return p.OrElse == nil && p.Kind == tree.KindMap && len(p.Over) == 0
}
