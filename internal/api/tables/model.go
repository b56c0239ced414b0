package tables

import (
	"github.com/elasticcode/flow/messages"
)

type object = *messages.Object

// common are the columns that all objects have.
func common() []Column {
	return []Column{
		column("id", "text", "permanent ID", func(o object) any { return o.Id }, Equal),
		column("name", "text", "name, unique among objects of this kind", func(o object) any { return o.Name }, Equal),
		column("owner", "text", "user who added the object", func(o object) any { return o.Owner }),
		column("status", "text", "current status: ready, running, stopped, failed, up, down, …", func(o object) any { return o.Status }),
		column("requested_status", "text", "requested status", func(o object) any { return o.RequestedStatus }),
		column("enabled", "boolean", "whether the object is enabled", func(o object) any { return o.Enabled }),
		column("created", "time", "when the object was added", func(o object) any { return moment(o.Created) }),
		column("lastupdated", "time", "when the object was last changed", func(o object) any { return moment(o.Lastupdated) }),
		column("message", "text", "reason for the status", func(o object) any { return o.Message }),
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

// model returns the object tables. Table and column names follow the established relational model.
func (r *reading) model() []*Table {
	processorOf := func(id func(object) string) []Column {
		return []Column{
			column("processor", "text", "name of the processor", func(o object) any { return r.nameOf(kindProcessor, id(o)) }),
			column("processor_id", "text", "ID of the processor", func(o object) any { return id(o) }),
		}
	}
	nodeOf := func(id func(object) string) []Column {
		return []Column{
			column("node", "text", "name of the node", func(o object) any { return r.nameOf(kindNode, id(o)) }),
			column("node_id", "text", "ID of the node", func(o object) any { return id(o) }),
		}
	}
	return []*Table{
		r.table("processor", "deployed code and its source", kindProcessor, nil, processorColumns()...),
		r.table("socket", "a function's durable mailbox", kindSocket, []messages.Kind{kindProcessor, kindQueue, kindTask},
			append(processorOf(func(o object) string { return o.GetSocket().Processor }), r.socketColumns()...)...),
		r.table("plug", "a connection from one socket to another", messages.Kind_KIND_PLUG, []messages.Kind{kindSocket}, r.plugColumns()...),
		r.table("queue", "a set of mailbox limits and routing rules", kindQueue, nil, queueColumns()...),
		r.table("task", "a function of a processor", kindTask, []messages.Kind{kindProcessor},
			append(processorOf(func(o object) string { return o.GetTask().Processor }), taskColumns()...)...),
		r.table("argument", "a parameter of a function", messages.Kind_KIND_ARGUMENT, []messages.Kind{kindTask}, r.argumentColumns()...),
		r.table("node", "a machine in the network", kindNode, nil, nodeColumns()...),
		r.table("agent", "the part of a node that deploys processors", messages.Kind_KIND_AGENT, []messages.Kind{kindNode},
			append(nodeOf(func(o object) string { return o.GetAgent().Node }), agentColumns()...)...),
		r.table("worker", "a process that runs a processor's code", messages.Kind_KIND_WORKER, []messages.Kind{kindNode, kindProcessor},
			append(append(nodeOf(func(o object) string { return o.GetWorker().Node }), processorOf(func(o object) string { return o.GetWorker().Processor })...), workerColumns()...)...),
		r.table("deployment", "a processor's slots on one node", messages.Kind_KIND_DEPLOYMENT, []messages.Kind{kindNode, kindProcessor},
			append(append(nodeOf(func(o object) string { return o.GetDeployment().Node }), processorOf(func(o object) string { return o.GetDeployment().Processor })...), deploymentColumns()...)...),
		r.table("scheduler", "the policy that distributes slots across nodes", messages.Kind_KIND_SCHEDULER, nil,
			column("strategy", "text", "BALANCED or EFFICIENT", func(o object) any { return o.GetScheduler().Strategy })),
		r.table("network", "the network itself", messages.Kind_KIND_NETWORK, nil, networkColumns()...),
		r.table("users", "a user or service account", kindUser, nil, userColumns()...),
		r.table("role", "a named set of privileges", messages.Kind_KIND_ROLE, nil,
			column("privileges", "json", "list of permissions and the names they apply to", func(o object) any { return o.GetRole().Privileges })),
		r.table("privilege", "a permission that can be granted", messages.Kind_KIND_PRIVILEGE, nil,
			column("right", "text", "permission name: RUN_TASK, …", func(o object) any { return o.GetPrivilege().Right })),
		r.table("secret", "a value available to functions and hidden from users", messages.Kind_KIND_SECRET, nil,
			column("description", "text", "purpose of the secret", func(o object) any { return o.GetSecret().Description }),
			column("used_by", "json", "list of the processors that use the secret", func(o object) any { return o.GetSecret().UsedBy })),
		r.table("join_token", "a credential with which worker nodes join", messages.Kind_KIND_JOIN_TOKEN, nil,
			column("scheduler_id", "text", "ID of the scheduler that the token's nodes belong to", func(o object) any { return o.GetJoinToken().Scheduler }),
			column("ends", "time", "when the token expires", func(o object) any { return moment(o.GetJoinToken().Ends) })),
		r.table("quota", "a limit on the CPUs and resources of some processors", messages.Kind_KIND_QUOTA, nil,
			column("processors", "json", "list of processor names, in which * matches any text", func(o object) any { return o.GetQuota().Processors }),
			column("cpus", "real", "limit on CPUs; 0 for no limit", func(o object) any { return o.GetQuota().Cpus }),
			column("resources", "json", "limits on named resources", func(o object) any { return resourcesJSON(o.GetQuota().Resources) })),
		r.table("source", "a reader that turns messages into calls", messages.Kind_KIND_SOURCE, nil,
			column("origin", "text", "connection and topic, queue or table", func(o object) any { return o.GetSource().From }),
			column("target", "text", "socket or queue that gets the calls", func(o object) any { return o.GetSource().To }),
			column("calls", "integer", "messages that became calls", func(o object) any { return o.GetSource().Report.GetCounts().GetCalls() }),
			column("dead_letters", "integer", "messages that became dead letters", func(o object) any { return o.GetSource().Report.GetCounts().GetDeadLetters() }),
			column("lag", "integer", "messages that are not yet read", func(o object) any { return o.GetSource().Report.GetLag() }),
			column("description", "text", "free-form description", func(o object) any { return o.GetSource().Description })),
		r.table("sink", "a destination for completed calls", messages.Kind_KIND_SINK, nil, sinkColumns()...),
		r.table("token", "a credential that lets a program act as a user", messages.Kind_KIND_TOKEN, []messages.Kind{kindUser}, r.tokenColumns()...),
	}
}
