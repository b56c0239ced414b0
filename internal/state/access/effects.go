package access

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/messages"
)

// Some settings act without a further request: a schedule runs its socket, a sink exports results,
// and a forced minimum reserves CPUs. Setting one needs the permission for that effect, in addition
// to the permission to change the object. Turning one off does not.

const (
	updateNode    Right = "UPDATE_NODE"
	readScheduler Right = "READ_SCHEDULER"

	defaultScheduler = "default"
	milliCPUs        = 1000 // what a call takes unless call_cpus is set
)

var (
	socketSchedule = []string{"socket.scheduled", "socket.schedule_type", "socket.cron", "socket.interval", "socket.timezone",
		"socket.missed", "socket.overlap", "socket.schedule_data"}
	processorSchedule = []string{"processor.beat", "processor.cron"}
)

// effectsOfNew returns the needs that follow from the settings of a new object.
func effectsOfNew(o *messages.Object) (needs []Need) {
	switch spec := o.GetSpec().(type) {
	case *messages.Object_Socket:
		// The creator owns the socket, and so can run the function behind it.
		need := on(messages.Kind_KIND_PROCESSOR, spec.Socket.GetProcessor(), RunTask, EditProcessorCode)
		if hasAny(o, socketSchedule...) {
			need.Any = []Right{RunTask}
		}
		if need.Name != "" {
			needs = append(needs, need)
		}
	case *messages.Object_Processor:
		if hasAny(o, processorSchedule...) || hasAny(o, "processor.password", "processor.app", "processor.manage_sockets", "processor.external") {
			needs = append(needs, on(o.Kind, o.Name, RunTask))
		}
		if spec.Processor.GetOnStall() != "" {
			needs = append(needs, stallNotices(o.Name)...)
		}
		needs = slices.Concat(needs, savedSteps(spec.Processor), capacity(nil, spec.Processor))
	case *messages.Object_Sink:
		needs = exports()
	case *messages.Object_Source:
		needs = sourceNeeds(spec.Source)
	}
	return needs
}

// effectsOfUpdate returns the needs that follow from the fields of an update.
func effectsOfUpdate(m *messages.UpdateRequest) (needs []Need) {
	enables := func(fields []string) bool {
		return slices.ContainsFunc(fields, func(field string) bool { return names(m, field) && hasAny(m.Object, field) })
	}
	resumes := names(m, "socket.schedule_paused") && !m.Object.GetSocket().GetSchedulePaused()
	routes := names(m, "socket.queue", "socket.binding") // the caller could then publish to the socket
	if enables(socketSchedule) || enables(processorSchedule) || resumes || routes || names(m, "processor.password") {
		needs = append(needs, on(m.Kind, m.Name, RunTask))
	}
	if enables([]string{"processor.on_stall"}) {
		needs = append(needs, stallNotices(m.Name)...)
	}
	if names(m, "processor.overrides") {
		needs = append(needs, savedSteps(m.Object.GetProcessor())...)
	}
	if names(m, "sink.to", "sink.sockets", "sink.states", "sink.with_blobs") {
		needs = append(needs, exports()...)
	}
	// A pattern that happens to match the object's name must not allow what affects everybody.
	if m.Kind == messages.Kind_KIND_NETWORK {
		needs = append(needs, everywhere(InitDB))
	}
	if names(m, "processor.apart", "network.apart", "network.access", "network.oidc", "network.blob_store", "network.blob_secret",
		"network.backup_to", "network.backup_secret", "network.backup_recipients", "network.backup_keep") || m.Kind == messages.Kind_KIND_TOKEN {
		needs = append(needs, everywhere(All))
	}
	return needs
}

// effectsOnStored returns the Need.Then of an update, or nil if the stored object does not matter.
func effectsOnStored(m *messages.UpdateRequest) func(*messages.Object) []Need {
	switch {
	case m.Kind == messages.Kind_KIND_SOURCE:
		return func(stored *messages.Object) []Need { return sourceNeeds(stored.GetSource()) }
	case names(m, "plug.source", "plug.target", "plug.type", "plug.argument"):
		// Rewiring one end of a plug sends other data through the end that stays.
		return func(stored *messages.Object) []Need {
			return connectionNeeds(stored, func(field string) bool { return !names(m, field) })
		}
	case names(m, "processor.force_min", "processor.min_slots", "processor.call_cpus", "processor.scheduler"):
		return func(stored *messages.Object) []Need {
			before, given := stored.GetProcessor(), m.Object.GetProcessor()
			from := func(field string) *messages.Processor {
				if names(m, "processor."+field) {
					return given
				}
				return before
			}
			return capacity(before, &messages.Processor{ForceMin: from("force_min").GetForceMin(), MinSlots: from("min_slots").GetMinSlots(),
				CallCpus: from("call_cpus").GetCallCpus(), Scheduler: from("scheduler").GetScheduler()})
		}
	}
	return nil
}

// capacity returns the needs of a processor that takes more of the nodes than before. before is nil
// for a new processor.
func capacity(before, after *messages.Processor) (needs []Need) {
	if after.GetForceMin() && (!before.GetForceMin() || reserved(after) > reserved(before)) {
		needs = append(needs, everywhere(updateNode))
	}
	if name := after.GetScheduler(); name != "" && name != defaultScheduler && name != before.GetScheduler() {
		needs = append(needs, on(messages.Kind_KIND_SCHEDULER, name, readScheduler))
	}
	return needs
}

// reserved returns the thousandths of a CPU that a processor's minimum reserves.
func reserved(p *messages.Processor) int64 {
	return int64(p.GetMinSlots()) * int64(cmp.Or(p.GetCallCpus(), milliCPUs))
}

// savedSteps requires RUN_TASK on the steps of a processor's saved workflows. Other users and
// schedules start these workflows with their own permissions.
func savedSteps(p *messages.Processor) (needs []Need) {
	for _, o := range p.GetOverrides() {
		needs = append(needs, onSteps(o.Code, RunTask)...)
	}
	return needs
}

// stallNotices returns the needs of on_stall, which runs a task with the errors of all the processor's sockets.
func stallNotices(processor string) []Need {
	return []Need{on(messages.Kind_KIND_PROCESSOR, processor, RunTask), on(messages.Kind_KIND_PROCESSOR, processor, readSocket)}
}

// exports returns the needs of directing a sink. A sink can receive the results of any socket, and
// writes files as the node's user.
func exports() []Need { return []Need{everywhere(InitDB), everywhere(readSocket)} }

// names reports whether an update names one of the fields.
func names(m *messages.UpdateRequest, fields ...string) bool {
	return slices.ContainsFunc(fields, func(field string) bool { return slices.Contains(m.Fields, field) })
}

// hasAny reports whether one of the fields, written like "socket.cron", has a non-zero value.
func hasAny(o *messages.Object, fields ...string) bool {
	object := o.ProtoReflect()
	return slices.ContainsFunc(fields, func(path string) bool {
		kind, field, _ := strings.Cut(path, ".")
		spec := object.Get(object.Descriptor().Fields().ByName(protoreflect.Name(kind))).Message()
		return spec.Has(spec.Descriptor().Fields().ByName(protoreflect.Name(field)))
	})
}
