package tasks

import (
	"bytes"
	"cmp"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// unwrap turns a request for a wrapper into a request for a call with a policy. A wrapper is a
// workflow of one step with a policy and without input, perhaps after a sleep.
//
// Workers send a child with a policy in that form, because stored journals identify the child by the
// hash of its wrapper. So the request keeps its digest.
func unwrap(r *messages.Request) {
	if r.Kind != messages.RequestKind_REQUEST_WORKFLOW || len(r.Arguments.GetPositional()) > 0 || !bytes.Contains(r.Workflow, []byte(`"input"`)) {
		return
	}
	root, err := tree.Read(r.Workflow)
	if err != nil || root.Name != "" || root.Data != nil { // resolveWorkflow reports the error
		return
	}
	parts, _ := root.Numbered()
	var delay int64
	if len(parts) == 3 && parts[0].Kind == messages.PartKind_PART_PIPELINE && parts[0].Members == 2 && parts[1].Kind == messages.PartKind_PART_SLEEP {
		delay, parts = parts[1].Time, parts[2:]
	}
	step := parts[0]
	if len(parts) != 1 || step.Kind != messages.PartKind_PART_STEP || step.Evaluation != nil || !step.NoInput || step.Policy == nil {
		return
	}
	if r.Policy != nil { // newer options are outside the wrapper, so they do not change its hash
		proto.Merge(step.Policy, r.Policy)
	}
	r.Kind, r.Workflow, r.Target, r.Policy = messages.RequestKind_REQUEST_CALL, nil, step.Name, step.Policy
	r.Arguments, r.Priority, r.Delay = cmp.Or(step.Arguments, &messages.Arguments{}), cmp.Or(step.Priority, r.Priority), delay
}
