package features

// The interfaces, in the order of the table's columns.
const (
	viaCLI = iota
	viaHTTP
	viaPython
	viaTypeScript
	viaGo
	interfaces
)

var interfaceNames = [interfaces]string{"flowcli", "HTTP", "Python", "TypeScript", "Go"}

// A job uses a feature once for each order of a trial, and returns the number of correct outcomes.
type job func(*trial) (int, error)

// A feature is a row of the table.
type feature struct {
	name          string
	small         int
	unit          string
	jobs          [interfaces]job // nil if an interface lacks the feature
	before, after []job           // are not measured
	drains        bool            // the job lasts until all calls have finished
}

// everywhere returns the jobs of a feature that all SDKs have.
func everywhere(cli, http job, line string) [interfaces]job {
	return [...]job{cli, http, sdk(line), sdk(line), sdk(line)}
}

// administration returns the jobs of a feature that Go has in the package client, and no SDK has.
func administration(cli job, with func(api) (int, error)) [interfaces]job {
	return [interfaces]job{viaCLI: cli, viaHTTP: overHTTP(with), viaGo: overClient(with)}
}

func calls(name, function string, small int) feature {
	return feature{name: name, small: small, unit: "calls", jobs: everywhere(cliRun(function), httpRun(function), "run "+function)}
}

func oneList(name, function string, small int, unit string) feature {
	return feature{name: name, small: small, unit: unit, jobs: everywhere(cliList(function), httpList(function), "list "+function)}
}

func table() []feature {
	put, delay, cancel := []job{sdk("put")}, []job{sdk("delay price")}, []job{overClient(cancelByTag)}
	return []feature{
		calls("run tasks", "price", 200),
		{name: "submit tasks", small: 200, unit: "calls", jobs: everywhere(cliSubmit, httpSubmit, "delay price"), after: cancel},
		calls("stored batches", "price_all", 200),
		{name: "methods", small: 100, unit: "actors", jobs: everywhere(cliPut, httpPut, "put")},
		{name: "reads", small: 100, unit: "actors", jobs: everywhere(nil, httpRead, "read"), before: put},
		{name: "live reads", small: 10, unit: "readers of 10 changes", jobs: everywhere(nil, httpLive, "live")},
		{name: "write a map", small: 100, unit: "entries", jobs: everywhere(cliAdd, httpAdd, "add")},
		{name: "read a map", small: 200, unit: "entries", jobs: everywhere(cliScan, httpScan, "scan"), before: []job{sdk("add")}},
		{name: "find actors", small: 100, unit: "actors", jobs: everywhere(cliFind, httpFind, "find"), before: put},
		oneList("durable function", "fan_out", 100, "children"),
		{name: "answers", small: 50, unit: "durable calls", jobs: everywhere(cliAnswer, httpAnswer, "answer review"), drains: true},
		{name: "workflow", small: 100, unit: "members", jobs: [...]job{cliMap, overHTTP(runMap), sdk("map"), sdk("map"), overClient(runMap)}},
		{name: "items", small: 200, unit: "items", jobs: everywhere(cliItems, httpItems, "items")},
		calls("write logs", "report", 20),
		{name: "read logs", small: 20, unit: "calls", before: []job{sdk("enqueue report"), drain},
			jobs: [...]job{cliLogs, overHTTP(readLogs), sdk("logs"), sdk("logs"), overClient(readLogs)}},
		{name: "list IDs", small: 100, unit: "calls", jobs: administration(cliListIDs, listIDs), before: delay, after: cancel},
		{name: "list with arguments", small: 100, unit: "calls", jobs: administration(cliListArguments, listArguments), before: delay, after: cancel},
		{name: "cancel", small: 100, unit: "calls", before: delay,
			jobs: [...]job{cliCancel, overHTTP(cancelByTag), sdk("cancel"), sdk("cancel"), overClient(cancelByTag)}},
		{name: "redrive", small: 100, unit: "dead letters", jobs: administration(cliRedrive, redrive), before: []job{sdk("enqueue fragile"), drain}, drains: true},
		{name: "named schedules", small: 20, unit: "schedules", jobs: [...]job{nil, overHTTP(schedules), sdk("schedules"), sdk("schedules"), overClient(schedules)}},
		{name: "backfill", small: 50, unit: "ticks", drains: true,
			jobs: [...]job{cliBackfill, overHTTP(backfill), sdk("backfill"), sdk("backfill"), overClient(backfill)}},
		oneList("large value", "echo", 2000, "orders"),
		{name: "bytes", small: 2, unit: "MiB", jobs: everywhere(cliFile("stamp"), httpFile("stamp"), "bytes FILE"), before: []job{writeFile}},
		{name: "file", small: 4, unit: "MiB", jobs: everywhere(cliFile("inspect"), httpFile("inspect"), "file FILE"), before: []job{writeFile}},
		{name: "topic", small: 50, unit: "messages", jobs: everywhere(nil, httpPublish, "publish subscribers.2"), drains: true},
		{name: "subscribers", small: 10, unit: "subscribers of 10 messages", jobs: everywhere(cliAnnounce, httpAnnounce, "announce"), drains: true},
		{name: "import", small: 500, unit: "actors", jobs: [interfaces]job{viaCLI: cliImport}, before: []job{writeActors}},
		{name: "export", small: 500, unit: "actors", jobs: [interfaces]job{viaCLI: cliExport}, before: []job{writeActors, cliImport}},
		{name: "deploy", small: 20, unit: "functions", before: []job{writeFunctions}, jobs: [interfaces]job{viaPython: cliDeploy, viaTypeScript: cliDeploy, viaGo: cliDeploy}},
		{name: "upload", small: 100, unit: "files of 10 KB", before: []job{writeFiles}, jobs: [interfaces]job{viaCLI: cliUpload}},
		// An erasure starts a purge, which would disturb later rows.
		{name: "erase", small: 100, unit: "calls", jobs: administration(cliErase, erase), before: []job{sdk("delay price"), overClient(cancelByTag)}},
	}
}
