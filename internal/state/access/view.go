package access

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// statusFields are the processor fields shown to every user who can see the processor.
var statusFields = []string{"description", "icon", "concurrency", "shortfall", "partition", "builtin_echo", "given_up", "proven", apart,
	"canary", "canary_run", "lock", "locked_by", "rolled_back"}

// Viewed returns a processor or task as seen by a user who may view its code, its configuration,
// both or neither. It does not modify o.
func Viewed(o *messages.Object, code, config bool) *messages.Object {
	if code && config {
		return o
	}
	o = proto.CloneOf(o)
	if t := o.GetTask(); t != nil && !code {
		t.Gitrepo, t.Source, t.Code, t.Settings, t.Webhook = "", "", "", nil, nil
	}
	p := o.GetProcessor().ProtoReflect()
	fields := p.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		name := string(f.Name())
		shown := config || slices.Contains(statusFields, name)
		if slices.Contains(codeFields, name) || name == "resolved_commit" || name == "previous_commit" || name == "serving" {
			shown = code
		}
		if !shown && p.Has(f) {
			p.Clear(f)
		}
	}
	return o
}
