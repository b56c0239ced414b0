package tables

import (
	"github.com/elasticcode/flow/messages"
)

type object = *messages.Object

// common are the columns that all objects have.
func common() []Column {
	return []Column{
		column("id", "text", "never changes", func(o object) any { return o.Id }, Equal),
		column("name", "text", "unique among its kind", func(o object) any { return o.Name }, Equal),
		column("owner", "text", "who added it", func(o object) any { return o.Owner }),
		column("status", "text", "what it does now: ready, running, stopped, failed, up, down, …", func(o object) any { return o.Status }),
		column("requested_status", "text", "what it was asked to do", func(o object) any { return o.RequestedStatus }),
		column("enabled", "boolean", "it may be used", func(o object) any { return o.Enabled }),
		column("created", "time", "when it was added", func(o object) any { return moment(o.Created) }),
		column("lastupdated", "time", "when it was changed last", func(o object) any { return moment(o.Lastupdated) }),
		column("message", "text", "why the status is what it is", func(o object) any { return o.Message }),
	}
}

const (
	kindQueue     = messages.Kind_KIND_QUEUE
	kindProcessor = messages.Kind_KIND_PROCESSOR
	kindSocket    = messages.Kind_KIND_SOCKET
	kindTask      = messages.Kind_KIND_TASK
	kindNode      = messages.Kind_KIND_NODE
	kindUser      = messages.Kind_KIND_USER
)

// model are the tables of objects. Their names, and those of their columns, are those of the relational
// model that people know.
func (r *reading) model() []*Table {
	processorOf := func(id func(object) string) []Column {
		return []Column{
			column("processor", "text", "its name", func(o object) any { return r.nameOf(kindProcessor, id(o)) }),
			column("processor_id", "text", "id of that", func(o object) any { return id(o) }),
		}
	}
	nodeOf := func(id func(object) string) []Column {
		return []Column{
			column("node", "text", "its name", func(o object) any { return r.nameOf(kindNode, id(o)) }),
			column("node_id", "text", "id of that", func(o object) any { return id(o) }),
		}
	}
	return []*Table{
		r.table("processor", "code and where it comes from", kindProcessor, nil, processorColumns()...),
		r.table("socket", "an address in front of a function, with a mailbox", kindSocket, []messages.Kind{kindProcessor, kindQueue, kindTask},
			append(processorOf(func(o object) string { return o.GetSocket().Processor }), r.socketColumns()...)...),
		r.table("plug", "a link from a socket to another", messages.Kind_KIND_PLUG, []messages.Kind{kindSocket}, r.plugColumns()...),
		r.table("queue", "the policy of mailboxes", kindQueue, nil, queueColumns()...),
		r.table("task", "a function of a processor", kindTask, []messages.Kind{kindProcessor},
			append(processorOf(func(o object) string { return o.GetTask().Processor }), taskColumns()...)...),
		r.table("argument", "a parameter of a function", messages.Kind_KIND_ARGUMENT, []messages.Kind{kindTask}, r.argumentColumns()...),
		r.table("node", "a machine of the network", kindNode, nil, nodeColumns()...),
		r.table("agent", "the part of a node that deploys processors", messages.Kind_KIND_AGENT, []messages.Kind{kindNode},
			append(nodeOf(func(o object) string { return o.GetAgent().Node }), agentColumns()...)...),
		r.table("worker", "a process that runs a processor's code", messages.Kind_KIND_WORKER, []messages.Kind{kindNode, kindProcessor},
			append(append(nodeOf(func(o object) string { return o.GetWorker().Node }), processorOf(func(o object) string { return o.GetWorker().Processor })...), workerColumns()...)...),
		r.table("deployment", "slots of a processor on a node", messages.Kind_KIND_DEPLOYMENT, []messages.Kind{kindNode, kindProcessor},
			append(append(nodeOf(func(o object) string { return o.GetDeployment().Node }), processorOf(func(o object) string { return o.GetDeployment().Processor })...), deploymentColumns()...)...),
		r.table("scheduler", "how slots are spread over nodes", messages.Kind_KIND_SCHEDULER, nil,
			column("strategy", "text", "BALANCED or EFFICIENT", func(o object) any { return o.GetScheduler().Strategy })),
		r.table("network", "the network itself", messages.Kind_KIND_NETWORK, nil, networkColumns()...),
		r.table("users", "somebody who may do something", kindUser, nil, userColumns()...),
		r.table("role", "privileges under a name", messages.Kind_KIND_ROLE, nil,
			column("privileges", "json", "list of rights, with the names that they are for", func(o object) any { return o.GetRole().Privileges })),
		r.table("privilege", "a right that there is", messages.Kind_KIND_PRIVILEGE, nil,
			column("right", "text", "its name: RUN_TASK, …", func(o object) any { return o.GetPrivilege().Right })),
		r.table("secret", "a value for functions, which nobody is shown", messages.Kind_KIND_SECRET, nil,
			column("description", "text", "what it is for", func(o object) any { return o.GetSecret().Description }),
			column("used_by", "json", "list of the processors that have it", func(o object) any { return o.GetSecret().UsedBy })),
		r.table("sink", "a place that ended calls go to", messages.Kind_KIND_SINK, nil, sinkColumns()...),
		r.table("token", "what lets a program act for a user", messages.Kind_KIND_TOKEN, []messages.Kind{kindUser}, r.tokenColumns()...),
	}
}
