package tasks

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/calls"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/spread"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

const opWorkflow = "run workflow"

// MaxTreeBytes limits the command that starts a tree, which must fit one log entry. The parts of a
// larger tree are uploaded first as a large value.
const MaxTreeBytes = target.MaxBatchBytes

// runWorkflow sends a workflow and waits until it completes or the request's timeout expires.
func (t *Service) runWorkflow(ctx context.Context, header http.Header, m *messages.RunRequest) (*messages.CallInfo, error) {
	limit, err := rpc.Timeout(opWorkflow, m.Timeout)
	if err != nil {
		return nil, err
	}
	wait, cancel := rpc.WithTimeout(ctx, limit)
	defer cancel()
	start, enqueued, position, err := t.sendWorkflow(wait, header, m, true)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, opWorkflow, start.GetName())
	}
	id := messages.CallIDFrom(start.Call.Id)
	forget(ctx, m)
	answer := &messages.CallResponse{Index: position.GetIndex(), Duplicate: enqueued.GetDuplicate()}
	var info *messages.CallInfo
	if answer.Call, err = t.cluster.Await(wait, id); err == nil {
		info, err = t.Calls.DescribeEnd(wait, answer)
	}
	if err != nil && rpc.TimedOut(ctx, wait) && !errors.Is(err, messages.Exhausted) {
		return t.Calls.Reached(ctx, opWorkflow, id, err)
	}
	return info, rpc.Annotate(ctx, err, opWorkflow, start.Name)
}

// submitWorkflow sends a workflow and returns once it is durable.
func (t *Service) submitWorkflow(ctx context.Context, header http.Header, m *messages.RunRequest) (*messages.SubmitResponse, error) {
	limit, err := rpc.Timeout(opWorkflow, m.Timeout)
	if err != nil {
		return nil, err
	}
	if limit == 0 && !m.WaitFull {
		limit = rpc.Patience
	}
	bounded, cancel := rpc.WithTimeout(ctx, limit)
	defer cancel()
	start, enqueued, position, err := t.sendWorkflow(bounded, header, m, false)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, opWorkflow, start.GetName())
	}
	return &messages.SubmitResponse{Id: calls.IDText(start.Call.Id), State: calls.StateWord(enqueued.GetState()), Duplicate: enqueued.GetDuplicate(),
		Dropped: enqueued.GetDropped(), Position: position}, nil
}

// sendWorkflow validates a tree and appends it to its home partition's log. An invalid tree stores
// nothing. waits reports whether the sender waits for the outcome.
func (t *Service) sendWorkflow(ctx context.Context, header http.Header, m *messages.RunRequest, waits bool) (*messages.StartWorkflow, *messages.Enqueued, *messages.Position, error) {
	w, err := t.prepare(ctx, header, m)
	if err == nil {
		w.start.Call.Blocking = waits && w.start.Call.Parent != nil
		err = t.place(ctx, w)
	}
	if err == nil {
		err = t.checkShard(w)
	}
	if err == nil {
		err = t.stow(ctx, w.partition(), w.start, true)
	}
	if err != nil {
		return w.start, nil, nil, err
	}
	enqueued, position, err := t.startStowed(ctx, w, m.WaitFull)
	return w.start, enqueued, position, err
}

// prepare checks a request and builds the command that starts its workflow. The result is never nil.
func (t *Service) prepare(ctx context.Context, header http.Header, m *messages.RunRequest) (w *sendingWorkflow, err error) {
	w = &sendingWorkflow{hasOwnKey: m.Id != ""}
	if w.start, err = t.startOfRequest(ctx, header, m); err == nil {
		w.id, w.given = messages.CallIDFrom(w.start.Call.Id), slices.Clone(w.start.Call.Arguments.Positional)
	}
	return w, err
}

func (t *Service) startOfRequest(ctx context.Context, header http.Header, m *messages.RunRequest) (*messages.StartWorkflow, error) {
	owner, key, err := rpc.OwnerAndKey(opWorkflow, m, header)
	if err != nil {
		return nil, err
	}
	if m.Socket != "" || len(m.Positional)+len(m.Named) > 0 || m.ToGate {
		return nil, messages.Errorf(messages.Invalid, opWorkflow, "", "invalid request: a request that runs a workflow cannot also specify a socket or function arguments").
			WithHint("pass the workflow's input with --data, or in the API field data")
	}
	if m.Policy != nil {
		return nil, messages.Errorf(messages.Invalid, opWorkflow, "", "a workflow cannot have a policy").
			WithHint("set retries, retry_delay, timelimit and no_retry on its steps")
	}
	if m.Delay != 0 || m.NotBefore != 0 {
		return nil, messages.Errorf(messages.Invalid, opWorkflow, "", "a workflow cannot be delayed").
			WithHint("make the first step a sleep, or save the workflow with `flowcli workflow save` and send it a delayed call")
	}
	document, err := t.importWorkflow(ctx, m)
	if err != nil {
		return nil, err
	}
	var input []byte
	if m.Data != nil {
		if input, err = spread.Value([]byte(*m.Data)); err != nil {
			return nil, messages.Errorf(messages.Invalid, opWorkflow, "", "%v", err).WithHint("data must be valid JSON")
		}
	}
	start, err := t.startWithoutUnset(ctx, document, input, m.Unset)
	if err == nil {
		err = t.checkCurrent(ctx, start.Parts)
	}
	if err != nil {
		return start, invalidTree(start.GetName(), err)
	}
	tracking, err := rpc.Tracking(opWorkflow, m.Tracking)
	if err != nil {
		return start, err
	}
	c := start.Call
	if len(m.Tags) > 0 {
		if c.Tags, err = target.Tags(opWorkflow, "", m.Tags); err != nil {
			return start, err
		}
	}
	if c.RunTags, err = target.RunTags(opWorkflow, "", m.RunTags, m.ProtectedTags); err != nil {
		return start, err
	}
	c.Id, c.Content = messages.NewCallID(key, homeOf(start.Parts), 0).Bytes(), target.Fingerprint(messages.WorkflowSocket, c.Arguments)
	c.Owner, c.Priority, c.Tracking, c.Trace, c.Parent = owner, m.Priority, tracking, rpc.Trace(m.Traceparent, header), rpc.Parent(header)
	return start, nil
}

// checkCurrent rejects a step whose function remains only for calls and workflows on earlier code.
func (t *Service) checkCurrent(ctx context.Context, parts []*messages.Part) error {
	for n, p := range parts {
		if p.Kind != messages.PartKind_PART_STEP || evaluates(p) {
			continue
		}
		to, err := t.sockets.Find(ctx, opWorkflow, p.Name)
		if err != nil {
			return err
		}
		if err := to.CheckCurrent(opWorkflow); err != nil {
			return &tree.Error{Path: tree.PathOf(parts, uint32(n)), Reason: reasonOf(err)}
		}
	}
	return nil
}

// importWorkflow converts the handles in a request's input, and returns its converted tree.
func (t *Service) importWorkflow(ctx context.Context, m *messages.RunRequest) ([]byte, error) {
	document := m.Workflow
	if err := t.Calls.Blobs.Importer(ctx).Text(&document).Text(m.Data).Err(); err != nil {
		return nil, err
	}
	// The guard checks no steps of an invalid tree, so the conversion must not make one valid.
	if document != m.Workflow {
		if _, err := tree.Read([]byte(m.Workflow)); err != nil {
			return nil, invalidTree("", err)
		}
	}
	return []byte(document), nil
}

// startOf builds the command that starts a tree, without the call ID and related fields. If input is
// nil, the tree's own data is used. An invalid tree results in a tree.Error.
func (t *Service) startOf(ctx context.Context, document, input []byte) (*messages.StartWorkflow, error) {
	return t.startFor(ctx, nil, document, input, nil)
}

// startFor is startOf for a tree that may be the child of a method or durable function, or have an origin.
func (t *Service) startFor(ctx context.Context, parent *Requester, document, input []byte, from treeOrigin) (*messages.StartWorkflow, error) {
	pinned, err := t.moment(ctx)
	if err != nil {
		return nil, err
	}
	root, err := tree.Read(document)
	if err != nil {
		return nil, err
	}
	start := &messages.StartWorkflow{Name: root.Name, Pinned: pinned}
	if err := t.compile(root, start); err != nil {
		return start, err
	}
	if err := t.keepDivision(ctx, root, start, from); err != nil {
		return nil, err
	}
	if err := t.Levels.CheckFields(ctx, opWorkflow, start); err != nil {
		return nil, err
	}
	args := &messages.Arguments{Positional: [][]byte{document}}
	if input == nil && root.Data != nil {
		if input, err = spread.Value(root.Data); err != nil {
			return start, &tree.Error{Reason: "data: " + err.Error()}
		}
	}
	if input != nil {
		args.Positional = append(args.Positional, input)
	}
	if err := t.resolve(ctx, parent, start, input != nil); err != nil {
		return start, err
	}
	if start.Name == "" {
		start.Name = titleOf(start.Parts)
	}
	start.Call = &messages.Enqueue{Socket: messages.WorkflowSocket, Arguments: args}
	return start, target.CheckSize(opWorkflow, root.Name, args)
}

// titleOf returns a title for an unnamed tree, based on its first steps.
func titleOf(parts []*messages.Part) string {
	const most = 3
	var names []string
	for _, p := range parts {
		if p.Kind != messages.PartKind_PART_STEP || evaluates(p) || slices.Contains(names, p.Name) {
			continue
		}
		if len(names) == most {
			return strings.Join(names, ", ") + ", …"
		}
		names = append(names, p.Name)
	}
	return strings.Join(names, ", ")
}

// stow prepares the network for a workflow. It creates the evaluator if the workflow needs it, and
// uploads the workflow's large values to its partition. The rest fits one command.
func (t *Service) stow(ctx context.Context, home messages.GroupID, start *messages.StartWorkflow, client bool) error {
	if err := t.addressEvaluations(ctx, home, start.Parts); err != nil {
		return err
	}
	large, err := extractLarge(start)
	if err != nil {
		return err
	}
	if err = t.cluster.Bring(ctx, home, client, large); client {
		return rejectLostBlob(err)
	}
	return err
}

// extractLarge replaces what is too large for the command with references, and returns the removed
// values.
func extractLarge(start *messages.StartWorkflow) ([]messages.Large, error) {
	if proto.Size(&messages.Parts{Parts: start.Parts}) <= messages.MaxInline {
		large := messages.TakeApart(valuesOf(start), messages.MaxInline)
		return large, checkTreeSize(start)
	}
	// Check each part separately. Otherwise thousands of small arguments would each become a large
	// value.
	var large []messages.Large
	for _, p := range start.Parts {
		large = append(large, messages.TakeApart(append(p.GetArguments().Places(), &p.Over), partInline)...)
	}
	packed, err := proto.Marshal(&messages.Parts{Parts: start.Parts})
	if err != nil {
		return nil, err
	}
	// In protobuf, a length can contain the mark of a stored handle, and a name can supply the rest.
	if named := messages.Distinct(messages.BlobsIn(start.Call.Arguments.Positional[0])); len(messages.Distinct(append(messages.BlobsIn(packed), named...))) > len(named) {
		return nil, messages.Errorf(messages.Invalid, opWorkflow, start.Name, "cannot store the workflow: one of its long names or numbers happens to contain a reserved byte sequence; shorten or change the longest ones")
	}
	start.Parts, start.Packed = nil, packed
	return append(large, messages.TakeApart(append(valuesOf(start), &start.Packed), messages.MaxInline)...), nil
}

// partInline limits the inline values in a part of a large tree, because each step reads a page of 16
// parts.
const partInline = messages.MaxInline / 16

func checkTreeSize(start *messages.StartWorkflow) error {
	if size := proto.Size(start); size > MaxTreeBytes {
		return messages.Errorf(messages.Invalid, opWorkflow, start.Name, "the workflow definition is too large: %d bytes excluding large values (limit %d)", size, MaxTreeBytes).
			WithHint("replace repeated steps with one map step, which runs for each element of a list")
	}
	return nil
}

// moment returns the model index at which a workflow is sent. Its steps run the code deployed at that
// index, however long it takes.
func (t *Service) moment(ctx context.Context) (pinned uint64, err error) {
	err = t.reads.View(ctx, func(_ kv.View, applied uint64) error {
		pinned = applied
		return nil
	})
	return pinned, rpc.Annotate(ctx, err, opWorkflow, "")
}

// valuesOf returns pointers to all values in a workflow.
func valuesOf(start *messages.StartWorkflow) []*[]byte {
	all := start.Call.Arguments.Places()
	for _, p := range start.Parts {
		all = append(all, p.GetArguments().Places()...)
		if len(p.Over) > 0 {
			all = append(all, &p.Over)
		}
	}
	if len(start.GetRerun().GetInput()) > 0 {
		all = append(all, &start.Rerun.Input)
	}
	return all
}

// resolve looks up the sockets of all steps, and checks their arguments against the function
// signatures.
func (t *Service) resolve(ctx context.Context, parent *Requester, start *messages.StartWorkflow, input bool) error {
	comes := make([]bool, len(start.Parts)) // whether a part has an input
	for i, p := range start.Parts {
		n := uint32(i)
		switch around := start.Parts[p.Parent]; {
		case start.OnError != 0 && n == start.OnError:
			comes[n] = true
		case n == 0:
			comes[n] = input
		case around.Kind == messages.PartKind_PART_MAP, p.Index > 0 && around.Kind != messages.PartKind_PART_PARALLEL && around.Kind != messages.PartKind_PART_SWITCH:
			comes[n] = true
		default:
			comes[n] = comes[p.Parent]
		}
		err := t.resolvePart(ctx, parent, p, comes[n], computedArguments(start.Parts, n))
		switch {
		case errors.Is(err, messages.Unavailable), errors.Is(err, messages.Deadline):
			return err // a transient error, not a fault of the tree
		case err != nil:
			names, cause := rpc.SplitSuggestion(err)
			return &stepError{&tree.Error{Path: tree.PathOf(start.Parts, n), Reason: reasonOf(cause)}, names}
		}
	}
	return nil
}

func (t *Service) resolvePart(ctx context.Context, parent *Requester, p *messages.Part, input bool, computed []string) error {
	if len(p.Over) > 0 {
		if _, err := spread.Value(p.Over); err != nil {
			return err
		}
	}
	if p.Kind == messages.PartKind_PART_MAP && len(p.Over) == 0 && !input {
		return errors.New("a map step needs a list to iterate over, but has no input; set its \"over\" option, or pass the workflow's input with --data (Python: with_input)")
	}
	if p.Kind != messages.PartKind_PART_STEP || evaluates(p) {
		return nil
	}
	to, err := t.sockets.Find(ctx, opWorkflow, p.Name)
	if err != nil {
		return err
	}
	p.Socket, p.Name, p.Partition = to.ID, to.Name, uint32(to.Partition)
	for _, place := range p.GetArguments().Places() {
		if _, err := spread.Value(*place); err != nil {
			return err
		}
	}
	if p.Spread && input && computed == nil { // the value that will be spread is not known yet
		return nil
	}
	args := &messages.Arguments{Positional: p.GetArguments().GetPositional(), Named: p.GetArguments().GetNamed()}
	for _, name := range computed {
		args.Named = append(slices.Clip(args.Named), &messages.NamedValue{Name: name, Value: []byte("null")})
	}
	if input && !p.NoInput && computed == nil {
		args.Positional = append([][]byte{[]byte("null")}, args.Positional...)
	}
	to.SpreadOptions(args) // only for the check, since the runner does the same
	if err = target.CheckArguments(opWorkflow, to, args); err != nil && parent != nil {
		return t.checkChild(ctx, opWorkflow, *parent, to, args)
	}
	return err
}

// reasonOf formats an error without its operation.
func reasonOf(err error) string {
	var refused *messages.Error
	if !errors.As(err, &refused) {
		return err.Error()
	}
	reason := refused.Reason
	if refused.Subject != "" {
		reason = refused.Subject + ": " + reason
	}
	if refused.Hint != "" {
		reason += "; " + refused.Hint
	}
	return reason
}

// invalidTree converts a tree.Error to an API error that names the part.
func invalidTree(name string, err error) error {
	var wrong *tree.Error
	if !errors.As(err, &wrong) {
		return err
	}
	invalid := messages.Errorf(messages.Invalid, opWorkflow, name, "%v", wrong)
	invalid.Location = tree.LocationOf(err)
	if step, ok := errors.AsType[*stepError](err); ok {
		return rpc.WithSuggestion(invalid, step.suggested)
	}
	return invalid
}

// stepError is an invalid step. It keeps suggested socket names out of the reason, so that the
// guard can remove them.
type stepError struct {
	err       *tree.Error
	suggested []string
}

func (e *stepError) Error() string { return e.err.Error() }
func (e *stepError) Unwrap() error { return e.err }

// Answer builds the command that starts a tree returned by a function. The tree runs in the call's
// partition, where its large values are uploaded first.
func (t *Service) Answer(ctx context.Context, call messages.CallID, document, input []byte) (*messages.StartWorkflow, error) {
	start, err := t.startFor(ctx, nil, document, input, t.returnedBy(call, document))
	if err != nil {
		return nil, invalidTree(start.GetName(), err)
	}
	if err := t.checkOrdered(ctx, call, start); err != nil {
		return nil, err
	}
	if err := t.placeSteps(ctx, start.Parts, call, sync.OnceValue(func() string { return t.processorOf(ctx, call) })); err != nil {
		return nil, err
	}
	return start, t.stow(ctx, call.Partition(), start, false)
}
