package objects

import (
	"context"
	"errors"
	"slices"
	"strings"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/internal/api/compose"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// maxUpdateTries bounds how often an update of a processor's code is begun
// again because somebody else changed the processor meanwhile.
const maxUpdateTries = 5

const (
	resolvedCommit  = "processor.resolved_commit"
	requestedStatus = "requested_status"
	overridesField  = "processor.overrides"
)

// codeFields name the code that a processor runs: when one changes, the
// functions are read again.
var codeFields = []string{"processor.gitrepo", "processor.branch", "processor.commit", "processor.gittag", "processor.module", "processor.modulepath", overridesField,
	"processor.use_container", "processor.container_image", "processor.container_version", "processor.app", "processor.edition", uploadField}

func (o *Service) Update(ctx context.Context, request *connect.Request[messages.UpdateRequest]) (*connect.Response[messages.ObjectResponse], error) {
	m, op := request.Msg, "update"
	limit := rpc.Patience
	if changesCode(m) || m.Kind == messages.Kind_KIND_TASK {
		limit += lookPatience
	}
	bounded, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	response, err := o.update(bounded, op, m)
	return rpc.Respond(response, rpc.Annotate(ctx, err, op, subjectOf(m.Kind, m.Name)))
}

func (o *Service) update(ctx context.Context, op string, m *messages.UpdateRequest) (*messages.ObjectResponse, error) {
	subject := subjectOf(m.Kind, m.Name)
	if m.Object == nil || len(m.Fields) == 0 {
		return nil, messages.Errorf(messages.Invalid, op, subject, "no fields to update were specified").
			WithHint(`example field names: "enabled", "processor.concurrency"`)
	}
	if slices.Contains(m.Fields, resolvedCommit) {
		return nil, messages.Errorf(messages.Invalid, op, subject, "%s cannot be set: the field is read-only", resolvedCommit).WithHint("to choose which git commit is deployed, set processor.commit")
	}
	if err := checkSchedule(op, subject, m.Object); err != nil {
		return nil, err
	}
	if err := checkSinkAddress(op, subject, m.Object); err != nil {
		return nil, err
	}
	if err := o.unmaskSinkAddress(ctx, op, subject, m.Name, m.Object.GetSink()); err != nil {
		return nil, err
	}
	if err := o.checkSinkSocket(ctx, op, m.Object); err != nil {
		return nil, err
	}
	if err := o.checkSinkPassword(ctx, op, m); err != nil {
		return nil, err
	}
	if err := o.checkBlobStore(ctx, op, m); err != nil {
		return nil, err
	}
	if err := o.checkBackup(ctx, op, m); err != nil {
		return nil, err
	}
	if err := o.checkTicks(ctx, op, m); err != nil {
		return nil, err
	}
	if err := o.allowChanges(ctx, m); err != nil {
		return nil, err
	}
	if m.Kind == messages.Kind_KIND_TASK {
		return o.updateTask(ctx, op, m)
	}
	if changesCode(m) {
		return o.updateCode(ctx, op, m, nil)
	}
	if err := o.sendGrace(ctx, op, m); err != nil {
		return nil, err
	}
	return o.change(ctx, &messages.Update{Kind: m.Kind, Name: m.Name, Object: m.Object, Fields: m.Fields, Expect: m.Expect, AcceptChanges: m.AcceptChanges, StallChanges: m.StallChanges})
}

func changesCode(m *messages.UpdateRequest) bool {
	return m.Kind == messages.Kind_KIND_PROCESSOR && slices.ContainsFunc(m.Fields, func(f string) bool { return slices.Contains(codeFields, f) })
}

// updateCode changes what a processor runs: the functions of the new code go
// along with the command. It holds for the version that was read, so that two
// changes at once cannot pair one's branch with the other's functions.
// restart is the request of a restart, or nil.
func (o *Service) updateCode(ctx context.Context, op string, m *messages.UpdateRequest, restart *messages.ControlRequest) (*messages.ObjectResponse, error) {
	var inspected *messages.Processor // the settings for which the code was read
	var found *messages.InspectResponse
	for try := 1; ; try++ {
		object, err := o.find(ctx, op, m.Kind, m.Name)
		if err != nil {
			return nil, err
		}
		if isRepeated(restart, object) {
			return &messages.ObjectResponse{Object: compose.Shown(object)}, nil
		}
		merged := proto.CloneOf(object)
		if err := setFields(merged, m.Object, m.Fields); err != nil {
			return nil, messages.Errorf(messages.Invalid, op, subjectOf(m.Kind, m.Name), "%v", err)
		}
		update := &messages.Update{Kind: m.Kind, Name: object.Id, Object: merged, Fields: append(slices.Clone(m.Fields), resolvedCommit), Expect: m.Expect, SkipCanary: m.SkipCanary}
		update.AcceptChanges, update.StallChanges = m.AcceptChanges, m.StallChanges
		if update.Expect == 0 {
			update.Expect = object.Version
		}
		settleUpload(object.GetProcessor(), update)
		processor := merged.GetProcessor()
		keys := o.guard.LendsKeys(ctx, processor.Gitrepo) || processor.Gitrepo == object.GetProcessor().Gitrepo && object.GetProcessor().Upload == ""
		// Scaling can change a processor more often than its repository can be read.
		settings := proto.CloneOf(processor)
		if settings.Target, settings.Shortfall = 0, 0; !proto.Equal(settings, inspected) {
			if err := o.loadUpload(ctx, processor, object); err != nil {
				return nil, err
			}
			if found, err = o.inspectWith(ctx, processor, keys); err != nil {
				return nil, err
			}
			if err := o.checkOverrides(ctx, op, object, processor, found.Commit, keys); err != nil {
				return nil, err
			}
			inspected = settings
		}
		if err := o.useCode(ctx, op, object, update, found); err != nil {
			return nil, err
		}
		if op == "restart" && processor.ResolvedCommit != object.GetProcessor().ResolvedCommit { // it is known only now that it brings new code
			asked := &messages.UpdateRequest{Kind: m.Kind, Name: object.Name, Fields: []string{"processor.commit"}}
			if err := o.guard.Allow(ctx, messagesconnect.ObjectsUpdateProcedure, asked); err != nil {
				return nil, err
			}
		}
		if err := o.protectCode(ctx, op, object, update, m); err != nil {
			return nil, err
		}
		if restart.GetFollowSettings() {
			err := o.reads.View(ctx, func(view kv.View, _ uint64) error {
				update.Settings = stagedSettings(view, merged, found.Functions)
				return nil
			})
			if err != nil {
				return nil, err
			}
		}
		response, err := o.change(ctx, update)
		if m.Expect == 0 && errors.Is(err, messages.Conflict) && try < maxUpdateTries {
			moved, again := o.find(ctx, op, m.Kind, m.Name)
			if again == nil && moved.Version != object.Version {
				continue
			}
		}
		return response, err
	}
}

func (o *Service) Control(ctx context.Context, request *connect.Request[messages.ControlRequest]) (*connect.Response[messages.ObjectResponse], error) {
	m := request.Msg
	subject := subjectOf(messages.Kind_KIND_PROCESSOR, m.Processor)
	status, ok := map[string]string{"start": "running", "stop": "stopped", "pause": "paused", "resume": "running", "restart": "running"}[m.Action]
	if !ok && m.Action != "rollback" {
		return nil, messages.Errorf(messages.Invalid, "control", subject, "unknown action %q", m.Action).
			WithHint("valid actions are start, stop, pause, resume, restart and rollback")
	}
	limit := rpc.Patience
	if m.Action == "restart" {
		limit += lookPatience
	}
	bounded, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var (
		response *messages.ObjectResponse
		err      error
	)
	switch m.Action {
	case "restart":
		response, err = o.restart(bounded, m, status)
	case "rollback":
		response, err = o.rollback(bounded, m.Processor)
	default:
		response, err = o.update(bounded, m.Action, &messages.UpdateRequest{
			Kind: messages.Kind_KIND_PROCESSOR, Name: m.Processor, Object: &messages.Object{RequestedStatus: status}, Fields: []string{requestedStatus}})
	}
	return rpc.Respond(response, rpc.Annotate(ctx, err, m.Action, subject))
}

// restart reads the processor's reference again, and runs what it stands for now.
func (o *Service) restart(ctx context.Context, m *messages.ControlRequest, status string) (*messages.ObjectResponse, error) {
	object, err := o.find(ctx, "restart", messages.Kind_KIND_PROCESSOR, m.Processor)
	if err != nil {
		return nil, err
	}
	update := &messages.UpdateRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: object.Id, Object: &messages.Object{RequestedStatus: status}, Fields: []string{requestedStatus}, Force: m.Force, SkipCanary: m.SkipCanary, Prune: m.Prune}
	update.AcceptChanges, update.StallChanges = m.AcceptChanges, m.StallChanges
	if err := o.allowChanges(ctx, update); err != nil {
		return nil, err
	}
	if object.GetProcessor().GetBuiltinEcho() {
		return o.update(ctx, "restart", update)
	}
	return o.updateCode(ctx, "restart", update, m)
}

// isRepeated reports whether a processor has restarted since the sender of a request read it.
func isRepeated(restart *messages.ControlRequest, processor *messages.Object) bool {
	return restart != nil && restart.Restarted != nil && *restart.Restarted != processor.GetProcessor().Restarted
}

// setFields copies the named fields from one object to another: "enabled", or
// "processor.branch" in the spec.
func setFields(to, from *messages.Object, fields []string) error {
	for _, path := range fields {
		into, values := to.ProtoReflect(), from.ProtoReflect()
		name := path
		if spec, rest, inSpec := strings.Cut(path, "."); inSpec {
			field := into.Descriptor().Fields().ByName(protoreflect.Name(spec))
			if field == nil || field.Kind() != protoreflect.MessageKind || !into.Has(field) || !values.Has(field) {
				return errors.New("field " + path + " does not exist or cannot be set")
			}
			into, values, name = into.Mutable(field).Message(), values.Get(field).Message(), rest
		}
		field := into.Descriptor().Fields().ByName(protoreflect.Name(name))
		if field == nil || field.Kind() == protoreflect.MessageKind && !field.IsList() {
			return errors.New("field " + path + " does not exist or cannot be set")
		}
		if values.Has(field) {
			into.Set(field, values.Get(field))
		} else {
			into.Clear(field)
		}
	}
	return nil
}
