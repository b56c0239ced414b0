package tables

import (
	"strings"

	"github.com/elasticcode/flow/messages"
)

func processorColumns() []Column {
	return []Column{
		column("module", "text", "that is run", func(o object) any { return o.GetProcessor().Module }),
		column("gitrepo", "text", "repository that it comes from", func(o object) any { return o.GetProcessor().Gitrepo }),
		column("branch", "text", "that the code is taken from", func(o object) any { return o.GetProcessor().Branch }),
		column("gittag", "text", "tag that the code is taken from", func(o object) any { return o.GetProcessor().Gittag }),
		column("commit", "text", "full hash of the code asked for; the word is SQL's, write \"commit\"", func(o object) any { return o.GetProcessor().ResolvedCommit }),
		column("concurrency", "integer", "most calls that run at the same time", func(o object) any { return o.GetProcessor().Concurrency }),
		column("shortfall", "integer", "slots that it wants and does not get", func(o object) any { return o.GetProcessor().Shortfall }),
		column("retries", "integer", "tries after the first", func(o object) any { return o.GetProcessor().Retries }),
		column("retrydelay", "integer", "milliseconds before the first retry", func(o object) any { return o.GetProcessor().Retrydelay }),
		column("timelimit", "integer", "milliseconds that an attempt may run; 0: no limit", func(o object) any { return o.GetProcessor().Timelimit }),
		column("ratelimit", "text", "like 10/s", func(o object) any { return o.GetProcessor().Ratelimit }),
		column("hostname", "text", "node that it is pinned to", func(o object) any { return o.GetProcessor().Hostname }),
		column("endpoint", "text", "path of its functions over HTTP", func(o object) any { return o.GetProcessor().Endpoint }),
		column("hasapi", "boolean", "its functions are served over HTTP", func(o object) any { return o.GetProcessor().Hasapi }),
		column("beat", "boolean", "the schedules of its sockets run", func(o object) any { return o.GetProcessor().Beat }),
		column("cron", "text", "cron line of its schedule", func(o object) any { return o.GetProcessor().Cron }),
		column("description", "text", "what it is for", func(o object) any { return o.GetProcessor().Description }),
	}
}

func (r *reading) socketColumns() []Column {
	return []Column{
		column("queue", "text", "its name", func(o object) any { return r.nameOf(kindQueue, o.GetSocket().Queue) }),
		column("task", "text", "the function", func(o object) any { return o.GetSocket().Function }),
		column("task_id", "text", "id of that", func(o object) any { return o.GetSocket().Task }),
		column("wait", "boolean", "it waits for all incoming plugs", func(o object) any { return o.GetSocket().Wait }),
		column("ordered", "boolean", "one call at a time, in order", func(o object) any { return o.GetSocket().Ordered }),
		column("schedule_type", "text", "CRON or INTERVAL", func(o object) any { return o.GetSocket().ScheduleType }),
		column("scheduled", "boolean", "its schedule runs", func(o object) any { return o.GetSocket().Scheduled }),
		column("cron", "text", "cron line of its schedule", func(o object) any { return o.GetSocket().Cron }),
		column("interval", "integer", "seconds", func(o object) any { return o.GetSocket().Interval }),
		column("description", "text", "what it is for", func(o object) any { return o.GetSocket().Description }),
	}
}

func (r *reading) plugColumns() []Column {
	return []Column{
		column("type", "text", strings.Join(messages.PlugTypes, " or "), func(o object) any { return o.GetPlug().Type }),
		column("source", "text", "name of the socket that it leads from", func(o object) any { return r.nameOf(kindSocket, o.GetPlug().Source) }),
		column("source_id", "text", "id of that", func(o object) any { return o.GetPlug().Source }),
		column("target", "text", "name of the socket that it leads to", func(o object) any { return r.nameOf(kindSocket, o.GetPlug().Target) }),
		column("target_id", "text", "id of that", func(o object) any { return o.GetPlug().Target }),
		column("argument", "text", "that it fills; null: the first", func(o object) any { return o.GetPlug().Argument }),
		column("description", "text", "what it is for", func(o object) any { return o.GetPlug().Description }),
		column("processor_id", "text", "id of the processor that it belongs to", func(o object) any { return o.GetPlug().Processor }),
	}
}

func queueColumns() []Column {
	return []Column{
		column("qtype", "text", "direct, topic or fanout", func(o object) any { return o.GetQueue().Qtype }),
		column("durable", "boolean", "as it was asked for: all calls are kept on disk", func(o object) any { return o.GetQueue().Durable }),
		column("reliable", "boolean", "likewise", func(o object) any { return o.GetQueue().Reliable }),
		column("auto_delete", "boolean", "it goes when nothing uses it any more", func(o object) any { return o.GetQueue().AutoDelete }),
		column("max_length", "integer", "calls that a mailbox may hold; 0: no bound", func(o object) any { return o.GetQueue().MaxLength }),
		column("max_length_bytes", "integer", "bytes that a mailbox may hold; 0: no bound", func(o object) any { return o.GetQueue().MaxLengthBytes }),
		column("message_ttl", "integer", "milliseconds until a call expires that has not begun; 0: never", func(o object) any { return o.GetQueue().MessageTtl }),
		column("expires", "integer", "milliseconds that it stays unused; 0: for ever", func(o object) any { return o.GetQueue().Expires }),
	}
}

func taskColumns() []Column {
	return []Column{
		column("module", "text", "that has the function", func(o object) any { return o.GetTask().Module }),
		column("gitrepo", "text", "repository that it comes from", func(o object) any { return o.GetTask().Gitrepo }),
		column("function", "text", "its name in the module", func(o object) any { return o.GetTask().Function }),
		column("mixin", "boolean", "the module has no such function: its text was added", func(o object) any { return o.GetTask().Mixin }),
		column("source", "text", "the function's text in the repository", func(o object) any { return o.GetTask().Source }),
		column("code", "text", "text put in its place", func(o object) any { return o.GetTask().Code }),
		column("doc", "text", "what the function says of itself", func(o object) any { return o.GetTask().Doc }),
	}
}

func (r *reading) argumentColumns() []Column {
	return []Column{
		column("task", "text", "name of the task", func(o object) any { return r.nameOf(kindTask, o.GetArgument().Task) }),
		column("task_id", "text", "id of that", func(o object) any { return o.GetArgument().Task }),
		column("position", "integer", "from 0", func(o object) any { return o.GetArgument().Position }),
		column("kind", "text", "positional_or_keyword, keyword_only, …", func(o object) any { return strings.ToLower(o.GetArgument().Kind.String()) }),
		column("has_default", "boolean", "calls may leave it out", func(o object) any { return o.GetArgument().HasDefault }),
		column("default_text", "text", "as written in the code", func(o object) any { return o.GetArgument().DefaultText }),
		column("type", "text", "JSON types that the code declares; null: any", func(o object) any { return o.GetArgument().Type }),
	}
}

func nodeColumns() []Column {
	return []Column{
		column("hostname", "text", "of the machine", func(o object) any { return o.GetNode().Hostname }),
		column("cpus", "integer", "that it offers", func(o object) any { return o.GetNode().Cpus }),
		column("cpuload", "real", "load average of a minute", func(o object) any { return o.GetNode().Cpuload }),
		column("memsize", "integer", "bytes", func(o object) any { return o.GetNode().Memsize }),
		column("freemem", "integer", "bytes", func(o object) any { return o.GetNode().Freemem }),
		column("memused", "real", "percent", func(o object) any { return o.GetNode().Memused }),
		column("disksize", "integer", "bytes", func(o object) any { return o.GetNode().Disksize }),
		column("diskusage", "integer", "bytes used", func(o object) any { return o.GetNode().Diskusage }),
		column("api_address", "text", "where its API is", func(o object) any { return o.GetNode().ApiAddress }),
		column("version", "text", "of its program", func(o object) any { return o.GetNode().Version }),
		column("down_since", "time", "null: it is up", func(o object) any { return moment(o.GetNode().DownSince) }),
	}
}

func agentColumns() []Column {
	return []Column{
		column("hostname", "text", "of the machine", func(o object) any { return o.GetAgent().Hostname }),
		column("cpus", "integer", "that it offers", func(o object) any { return o.GetAgent().Cpus }),
		column("port", "integer", "of its node", func(o object) any { return o.GetAgent().Port }),
		column("pid", "integer", "id of its process", func(o object) any { return o.GetAgent().Pid }),
	}
}

func workerColumns() []Column {
	return []Column{
		column("hostname", "text", "of the machine", func(o object) any { return o.GetWorker().Hostname }),
		column("process", "integer", "id of the process", func(o object) any { return o.GetWorker().Process }),
		column("workerdir", "text", "where it works", func(o object) any { return o.GetWorker().Workerdir }),
		column("slot", "integer", "number of its slot on the node", func(o object) any { return o.GetWorker().Slot }),
		column("memory", "integer", "bytes that it and what it started take", func(o object) any { return o.GetWorker().Memory }),
		column("cputime", "integer", "milliseconds of CPU time", func(o object) any { return o.GetWorker().Cputime }),
		column("calls", "integer", "that it has ended", func(o object) any { return o.GetWorker().Calls }),
	}
}

func deploymentColumns() []Column {
	return []Column{
		column("hostname", "text", "of the machine", func(o object) any { return o.GetDeployment().Hostname }),
		column("cpus", "integer", "slots that are placed there", func(o object) any { return o.GetDeployment().Cpus }),
		column("running", "integer", "slots that can take calls", func(o object) any { return o.GetDeployment().Running }),
	}
}

func networkColumns() []Column {
	return []Column{
		column("partitions", "integer", "groups that hold the calls", func(o object) any { return o.GetNetwork().Partitions }),
		column("paused", "boolean", "nothing runs until it is resumed", func(o object) any { return o.GetNetwork().Paused }),
		column("access", "text", "open or closed; null: open", func(o object) any { return o.GetNetwork().Access }),
		column("feature_level", "integer", "what its nodes may make use of", func(o object) any { return o.GetNetwork().FeatureLevel }),
		column("backup_at", "time", "when the last backup began that was kept", func(o object) any { return moment(o.GetNetwork().BackupAt) }),
	}
}

func userColumns() []Column {
	return []Column{
		column("email", "text", "as it was given", func(o object) any { return o.GetUser().Email }),
		column("roles", "json", "list of names", func(o object) any { return o.GetUser().Roles }),
		column("privileges", "json", "list of rights, with the names that they are for", func(o object) any { return o.GetUser().Privileges }),
		column("revoked", "json", "likewise: taken away, whoever gives it", func(o object) any { return o.GetUser().Revoked }),
		column("service", "boolean", "a program, which has no password", func(o object) any { return o.GetUser().Service }),
	}
}

func (r *reading) tokenColumns() []Column {
	return []Column{
		column("user", "text", "name of who it is of", func(o object) any { return r.nameOf(kindUser, o.GetToken().User) }),
		column("ends", "time", "null: never", func(o object) any { return moment(o.GetToken().Ends) }),
		column("privileges", "json", "what it is good for; null: all that its user may do", func(o object) any { return o.GetToken().Privileges }),
		column("description", "text", "what it is for", func(o object) any { return o.GetToken().Description }),
	}
}

func sinkColumns() []Column {
	return []Column{
		column("address", "text", "where calls go", func(o object) any { return o.GetSink().To }),
		column("sockets", "json", "list of those whose calls go there, * for any text; null: all", func(o object) any { return o.GetSink().Sockets }),
		column("secret", "text", "name of its password", func(o object) any { return o.GetSink().Secret }),
		column("arrived", "integer", "calls so far", func(o object) any { return o.GetSink().Arrived }),
		column("behind", "integer", "ended calls that have not arrived", func(o object) any { return o.GetSink().Behind }),
		column("missed", "integer", "calls that will never arrive", func(o object) any { return o.GetSink().Missed }),
		column("error", "text", "why it takes none now; null: it does", func(o object) any { return o.GetSink().Error }),
		column("description", "text", "what it is for", func(o object) any { return o.GetSink().Description }),
	}
}
