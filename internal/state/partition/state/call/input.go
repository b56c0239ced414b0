package call

import (
	"fmt"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// maxInput limits the preview of a call's arguments, in bytes.
const maxInput = 200

// maxListedArguments limits the arguments that a list includes for one call, in bytes.
const maxListedArguments = 16 << 10

// FillInput sets Input to the start of a call's arguments, as they would be written in a function call.
func FillInput(view kv.View, r *Record) {
	var text strings.Builder
	add := func(prefix string, value []byte) {
		if text.Len() > maxInput {
			return
		}
		if text.Len() > 0 {
			text.WriteString(", ")
		}
		if ref, large := messages.ReadReference(value); large {
			value = fmt.Appendf(nil, "(%d bytes)", ref.Size)
		}
		value = messages.ExportBlobs(value, r.ID())
		text.WriteString(prefix)
		text.Write(value[:min(len(value), maxInput+1)])
	}
	given := Arguments(view, r)
	for i, value := range given.GetPositional() {
		if i > 0 || r.Socket != messages.WorkflowSocket { // a workflow's first argument is its definition
			add("", value)
		}
	}
	for _, named := range given.GetNamed() {
		add(named.Name+"=", named.Value)
	}
	if r.Input = strings.ToValidUTF8(Cut(text.String(), maxInput), ""); text.Len() > maxInput {
		r.Input += "…"
	}
}

// FillSmallArguments sets Arguments, unless they are too large for a list.
func FillSmallArguments(view kv.View, r *Record) {
	given, size := Arguments(view, r), 0
	for _, value := range given.Places() {
		if _, large := messages.ReadReference(*value); large {
			return
		}
		size += len(*value)
	}
	if size <= maxListedArguments {
		r.Arguments = given
	}
}
