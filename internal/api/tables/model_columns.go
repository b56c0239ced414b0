package tables

import (
	"cmp"
	"encoding/json"
	"strings"

	"github.com/elasticcode/flow/messages"
)

func processorColumns() []Column {
	return []Column{
		column("module", "text", "module to run", func(o object) any { return o.GetProcessor().Module }),
		column("gitrepo", "text", "source repository", func(o object) any { return o.GetProcessor().Gitrepo }),
		column("branch", "text", "branch to deploy", func(o object) any { return o.GetProcessor().Branch }),
		column("gittag", "text", "tag to deploy", func(o object) any { return o.GetProcessor().Gittag }),
		column("commit", "text", "full hash of the requested commit; an SQL keyword, so write \"commit\"", func(o object) any { return o.GetProcessor().ResolvedCommit }),
		column("concurrency", "integer", "maximum number of concurrent calls", func(o object) any { return o.GetProcessor().Concurrency }),
		column("auto", "boolean", "whether the number of slots follows the calls, up to the concurrency", func(o object) any { return o.GetProcessor().Auto }),
		column("target", "integer", "slots currently requested with auto; otherwise 0", func(o object) any { return o.GetProcessor().Target }),
		column("shortfall", "integer", "slots requested but not allocated", func(o object) any { return o.GetProcessor().Shortfall }),
		column("retries", "integer", "number of retries after the first attempt", func(o object) any { return o.GetProcessor().Retries }),
		column("retrydelay", "integer", "milliseconds before the first retry", func(o object) any { return o.GetProcessor().Retrydelay }),
		column("timelimit", "integer", "time limit per attempt in milliseconds; 0 for no limit", func(o object) any { return o.GetProcessor().Timelimit }),
		column("ratelimit", "text", "rate limit, such as 10/s", func(o object) any { return o.GetProcessor().Ratelimit }),
		column("hostname", "text", "node that the processor is pinned to", func(o object) any { return o.GetProcessor().Hostname }),
		column("endpoint", "text", "HTTP path of the processor's functions", func(o object) any { return o.GetProcessor().Endpoint }),
		column("hasapi", "boolean", "whether the functions are served over HTTP", func(o object) any { return o.GetProcessor().Hasapi }),
		column("beat", "boolean", "whether the schedules of its sockets are enabled", func(o object) any { return o.GetProcessor().Beat }),
		column("cron", "text", "cron expression of the schedule", func(o object) any { return o.GetProcessor().Cron }),
		column("description", "text", "free-form description", func(o object) any { return o.GetProcessor().Description }),
		column("resources", "json", "units of named resources that each worker holds, such as {\"gpu\":1}", func(o object) any { return resourcesJSON(o.GetProcessor().Resources) }),
		column("after_retries", "text", "fail or stall; null means fail", func(o object) any { return o.GetProcessor().AfterRetries }),
		column("deadline", "integer", "time limit per call in milliseconds; 0 for no limit", func(o object) any { return o.GetProcessor().Deadline }),
		column("on_stall", "text", "socket that is called for each stall", func(o object) any { return o.GetProcessor().OnStall }),
	}
}

func (r *reading) socketColumns() []Column {
	return []Column{
		column("queue", "text", "name of the queue", func(o object) any { return r.nameOf(kindQueue, o.GetSocket().Queue) }),
		column("task", "text", "function that the socket calls", func(o object) any { return o.GetSocket().Function }),
		column("task_id", "text", "ID of the task", func(o object) any { return o.GetSocket().Task }),
		column("wait", "boolean", "whether the socket waits for all incoming plugs", func(o object) any { return o.GetSocket().Wait }),
		column("ordered", "boolean", "whether calls run one at a time, in order", func(o object) any { return o.GetSocket().Ordered }),
		column("schedule_type", "text", "CRON or INTERVAL", func(o object) any { return o.GetSocket().ScheduleType }),
		column("scheduled", "boolean", "whether the schedule is enabled", func(o object) any { return o.GetSocket().Scheduled }),
		column("cron", "text", "cron expression of the schedule", func(o object) any { return o.GetSocket().Cron }),
		column("interval", "integer", "seconds", func(o object) any { return o.GetSocket().Interval }),
		column("description", "text", "free-form description", func(o object) any { return o.GetSocket().Description }),
	}
}

func (r *reading) plugColumns() []Column {
	return []Column{
		column("type", "text", strings.Join(messages.PlugTypes, " or "), func(o object) any { return o.GetPlug().Type }),
		column("source", "text", "name of the source socket", func(o object) any { return r.nameOf(kindSocket, o.GetPlug().Source) }),
		column("source_id", "text", "ID of the source socket", func(o object) any { return o.GetPlug().Source }),
		column("target", "text", "name of the target socket", func(o object) any { return r.nameOf(kindSocket, o.GetPlug().Target) }),
		column("target_id", "text", "ID of the target socket", func(o object) any { return o.GetPlug().Target }),
		column("argument", "text", "target argument; null for the first", func(o object) any { return o.GetPlug().Argument }),
		column("description", "text", "free-form description", func(o object) any { return o.GetPlug().Description }),
		column("processor_id", "text", "ID of the plug's processor", func(o object) any { return o.GetPlug().Processor }),
	}
}

func queueColumns() []Column {
	return []Column{
		column("qtype", "text", "direct, topic, fanout or pubsub", func(o object) any { return o.GetQueue().Qtype }),
		column("durable", "boolean", "requested durability; calls are always stored on disk", func(o object) any { return o.GetQueue().Durable }),
		column("reliable", "boolean", "likewise", func(o object) any { return o.GetQueue().Reliable }),
		column("auto_delete", "boolean", "whether the queue is deleted when it is no longer used", func(o object) any { return o.GetQueue().AutoDelete }),
		column("max_length", "integer", "maximum calls per mailbox; 0 for no limit", func(o object) any { return o.GetQueue().MaxLength }),
		column("max_length_bytes", "integer", "maximum bytes per mailbox; 0 for no limit", func(o object) any { return o.GetQueue().MaxLengthBytes }),
		column("message_ttl", "integer", "milliseconds until a call that has not started expires; 0 for never", func(o object) any { return o.GetQueue().MessageTtl }),
		column("expires", "integer", "milliseconds until an unused queue is deleted; 0 for never", func(o object) any { return o.GetQueue().Expires }),
	}
}

func taskColumns() []Column {
	return []Column{
		column("module", "text", "module that defines the function", func(o object) any { return o.GetTask().Module }),
		column("gitrepo", "text", "source repository", func(o object) any { return o.GetTask().Gitrepo }),
		column("function", "text", "function name in the module", func(o object) any { return o.GetTask().Function }),
		column("mixin", "boolean", "whether the function was added instead of defined in the module", func(o object) any { return o.GetTask().Mixin }),
		column("source", "text", "source code in the repository", func(o object) any { return o.GetTask().Source }),
		column("code", "text", "source code that overrides the repository's", func(o object) any { return o.GetTask().Code }),
		column("doc", "text", "the function's docstring", func(o object) any { return o.GetTask().Doc }),
	}
}

func (r *reading) argumentColumns() []Column {
	return []Column{
		column("task", "text", "name of the task", func(o object) any { return r.nameOf(kindTask, o.GetArgument().Task) }),
		column("task_id", "text", "ID of the task", func(o object) any { return o.GetArgument().Task }),
		column("position", "integer", "position, starting at 0", func(o object) any { return o.GetArgument().Position }),
		column("kind", "text", "positional_or_keyword, keyword_only, …", func(o object) any { return strings.ToLower(o.GetArgument().Kind.String()) }),
		column("has_default", "boolean", "whether the argument is optional", func(o object) any { return o.GetArgument().HasDefault }),
		column("default_text", "text", "default value as written in the code", func(o object) any { return o.GetArgument().DefaultText }),
		column("type", "text", "declared JSON types; null for any", func(o object) any { return o.GetArgument().Type }),
	}
}

func nodeColumns() []Column {
	return []Column{
		column("hostname", "text", "host name of the machine", func(o object) any { return o.GetNode().Hostname }),
		column("cpus", "integer", "number of CPUs offered", func(o object) any { return o.GetNode().Cpus }),
		column("zone", "text", "failure domain, from --zone", func(o object) any { return o.GetNode().Zone }),
		column("cpuload", "real", "one-minute load average", func(o object) any { return o.GetNode().Cpuload }),
		column("memsize", "integer", "bytes", func(o object) any { return o.GetNode().Memsize }),
		column("freemem", "integer", "bytes", func(o object) any { return o.GetNode().Freemem }),
		column("memused", "real", "percent", func(o object) any { return o.GetNode().Memused }),
		column("disksize", "integer", "bytes", func(o object) any { return o.GetNode().Disksize }),
		column("diskusage", "integer", "bytes used", func(o object) any { return o.GetNode().Diskusage }),
		column("api_address", "text", "address of the node's API", func(o object) any { return o.GetNode().ApiAddress }),
		column("version", "text", "version of the node's software", func(o object) any { return o.GetNode().Version }),
		column("down_since", "time", "when the node went down; null if it is up", func(o object) any { return moment(o.GetNode().DownSince) }),
		column("role", "text", "server, worker or all", func(o object) any { return cmp.Or(o.GetNode().Role, messages.RoleAll) }),
		column("resources", "json", "units of named resources that the node offers, such as {\"gpu\":4}", func(o object) any { return resourcesJSON(o.GetNode().Resources) }),
	}
}

// resourcesJSON returns resources as a JSON object, or nil if there are none.
func resourcesJSON[A messages.Amount](resources map[string]A) any {
	if len(resources) == 0 {
		return nil
	}
	text, _ := json.Marshal(resources) // the model stores only finite amounts
	return string(text)
}

func agentColumns() []Column {
	return []Column{
		column("hostname", "text", "host name of the machine", func(o object) any { return o.GetAgent().Hostname }),
		column("cpus", "integer", "number of CPUs offered", func(o object) any { return o.GetAgent().Cpus }),
		column("port", "integer", "port of the agent's node", func(o object) any { return o.GetAgent().Port }),
		column("pid", "integer", "process ID of the agent", func(o object) any { return o.GetAgent().Pid }),
	}
}

func workerColumns() []Column {
	return []Column{
		column("hostname", "text", "host name of the machine", func(o object) any { return o.GetWorker().Hostname }),
		column("process", "integer", "process ID", func(o object) any { return o.GetWorker().Process }),
		column("workerdir", "text", "working directory", func(o object) any { return o.GetWorker().Workerdir }),
		column("slot", "integer", "slot number on the node", func(o object) any { return o.GetWorker().Slot }),
		column("memory", "integer", "bytes used by the worker and its child processes", func(o object) any { return o.GetWorker().Memory }),
		column("cputime", "integer", "milliseconds of CPU time", func(o object) any { return o.GetWorker().Cputime }),
		column("calls", "integer", "number of completed calls", func(o object) any { return o.GetWorker().Calls }),
	}
}

func deploymentColumns() []Column {
	return []Column{
		column("hostname", "text", "host name of the machine", func(o object) any { return o.GetDeployment().Hostname }),
		column("cpus", "integer", "number of slots placed on the node", func(o object) any { return o.GetDeployment().Cpus }),
		column("running", "integer", "number of slots ready for calls", func(o object) any { return o.GetDeployment().Running }),
	}
}

func networkColumns() []Column {
	return []Column{
		column("partitions", "integer", "number of groups that store calls", func(o object) any { return o.GetNetwork().Partitions }),
		column("paused", "boolean", "whether the network is paused", func(o object) any { return o.GetNetwork().Paused }),
		column("access", "text", "open or closed; null means open", func(o object) any { return o.GetNetwork().Access }),
		column("feature_level", "integer", "feature level that the nodes can use", func(o object) any { return o.GetNetwork().FeatureLevel }),
		column("backup_at", "time", "start time of the last stored backup", func(o object) any { return moment(o.GetNetwork().BackupAt) }),
	}
}

func userColumns() []Column {
	return []Column{
		column("email", "text", "email address", func(o object) any { return o.GetUser().Email }),
		column("roles", "json", "list of role names", func(o object) any { return o.GetUser().Roles }),
		column("privileges", "json", "list of permissions and the names they apply to", func(o object) any { return o.GetUser().Privileges }),
		column("revoked", "json", "list of revoked permissions, which override all grants", func(o object) any { return o.GetUser().Revoked }),
		column("service", "boolean", "whether this is a service account, which has no password", func(o object) any { return o.GetUser().Service }),
	}
}

func (r *reading) tokenColumns() []Column {
	return []Column{
		column("user", "text", "name of the token's user", func(o object) any { return r.nameOf(kindUser, o.GetToken().User) }),
		column("ends", "time", "expiry time; null for never", func(o object) any { return moment(o.GetToken().Ends) }),
		column("privileges", "json", "permissions of the token; null for all of its user's", func(o object) any { return o.GetToken().Privileges }),
		column("description", "text", "free-form description", func(o object) any { return o.GetToken().Description }),
	}
}

func sinkColumns() []Column {
	return []Column{
		column("address", "text", "destination address", func(o object) any { return o.GetSink().To }),
		column("sockets", "json", "list of sockets to export, with * as a wildcard; null for all", func(o object) any { return o.GetSink().Sockets }),
		column("secret", "text", "name of the secret that holds the password", func(o object) any { return o.GetSink().Secret }),
		column("arrived", "integer", "number of calls delivered", func(o object) any { return o.GetSink().Arrived }),
		column("behind", "integer", "completed calls that are not yet delivered", func(o object) any { return o.GetSink().Behind }),
		column("missed", "integer", "calls that will never be delivered", func(o object) any { return o.GetSink().Missed }),
		column("error", "text", "current delivery error; null if there is none", func(o object) any { return o.GetSink().Error }),
		column("description", "text", "free-form description", func(o object) any { return o.GetSink().Description }),
		column("states", "json", "list of the call states to export; null for all", func(o object) any { return o.GetSink().States }),
	}
}
