package standin

import (
	"encoding/json"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// PrivateAccount is the actor whose live reads ask for their caller. Those of the others are shared.
const PrivateAccount = Notifying

// View is the result of a live read.
type View struct {
	Account
	Tenant string `json:"tenant,omitempty"` // the caller's run tag, in PrivateAccount
}

// AsLive returns a copy of the outcome of Read, as a live read has it.
func AsLive(s *messages.Start, end *messages.Complete) *messages.Complete {
	end = proto.CloneOf(end)
	end.Shareable = Argument[string](s.Arguments, 0) != PrivateAccount
	if end.Shareable || end.Outcome != messages.Outcome_OK {
		return end
	}
	view := View{Account: decode[Account](end.Result)}
	for _, pair := range s.RunTags.GetPairs() {
		if tenant, ok := strings.CutPrefix(pair, "tenant="); ok {
			view.Tenant = tenant
		}
	}
	end.Result, _ = json.Marshal(view) // it has only numbers and a string
	return end
}
