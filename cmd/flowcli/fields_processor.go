package main

// processorRules has the rules that are too long for the usage strings of processorFields.
const processorRules = `--concurrency sets how many calls can run concurrently. -w, -cs and -c NUMBER do the same.
With -w auto, the limit rises and falls with the load, up to 4096. With -w auto:MAX, it
rises only to MAX. The default for a new processor is 1. The default is auto instead if
the code has an actor, a durable function or a per= setting.

With --memory, a worker starts only on a node that has that much memory available. A call
that exceeds the limit fails, and a worker that stays above the limit is replaced.

With --lost-after, a node that is cut off kills its running calls before they run again
elsewhere, so two attempts of a call never overlap. Without it, attempts can overlap: a
call runs again when its node has been unreachable for a tenth of the time that the attempt
has run. That timeout is at least 2.5s and at most 1m.

To request several resources, repeat --resource or separate them with commas. A fraction,
such as gpu=0.5, lets workers share one unit. Nodes offer resources with
"flow-node --resource". --resource and --env each replace the processor's previous list,
and '' clears the list.

--api after the command serves the processor's functions over HTTP. To set the address
that flowcli connects to, put --api before the command instead.`

var processorFields = []field{
	{path: "processor.gitrepo", long: "gitrepo", short: "g", form: asRepository, usage: "git repository URL (https, ssh or file), or . for the current repository; use cluster:NAME for code that was saved in the web UI", required: true},
	{path: "processor.module", long: "module", short: "m", usage: "Python, Node.js or bash module, such as some.module.path", required: true},
	{path: "processor.hostname", long: "hostname", short: "h", usage: "run the processor only on the node with this name; \"localhost\" means any node (default any node)"},
	{path: "processor.needs", long: "needs", form: asWords, usage: "run only on nodes that have all of these comma-separated labels; for example, gpu=a100 selects nodes started with --label gpu=a100; '' allows any node"},
	{path: "processor.prefer", long: "prefer", usage: "node to run the processor on if possible; other nodes are used when that node is full; '' clears the preference"},
	{path: "processor.scheduler", long: "scheduler", usage: `scheduler (a named group of nodes) on whose nodes the processor runs (default the scheduler named "default")`},
	{path: "processor.strategy", long: "strategy", form: asChoice, choices: append([]string{"none"}, strategies...), usage: "how to place workers: BALANCED (spread across nodes) or EFFICIENT (fill one node at a time); \"none\" clears this setting"},
	{path: "processor.concurrency", long: "concurrency", form: asConcurrency, usage: "maximum number of concurrent calls, or auto to scale with the load; auto:20 scales up to 20 (default 1, but auto for code that uses @actor, @durable or per-key limits)"},
	{path: "processor.min_slots", long: "min", form: asWhole, usage: "number of workers to keep running, each with a reserved CPU, even when there are no calls (default 0)"},
	{path: "processor.force_min", long: "force-min", form: asSwitch, usage: "let the always-running workers (--min) reserve all of a node's CPUs, instead of at most 90%"},
	{path: "processor.weight", long: "weight", form: asWhole, usage: "relative share of CPUs when processors compete for them, from 0 to 100; with 0, the processor uses only CPUs that no other processor needs (default 10)"},
	{path: "processor.call_cpus", long: "call-cpus", form: asCPUs, usage: "number of CPUs that each call uses, such as 0.05 for a call that mostly waits, or 4 for a call with four busy threads (default 1)"},
	{path: "processor.idle", long: "idle", form: asSeconds, usage: "how long to keep an idle worker process, in seconds or with a unit; 0 keeps it indefinitely (default 10m)"},
	{path: "processor.memory", long: "memory", form: asSize, usage: "memory limit for each worker and its child processes, such as 2GiB; 0 means no limit (default 0)"},
	{path: "processor.resources", long: "resource", form: asResources, usage: "amount of a named resource that each worker process needs, such as gpu=1; can be repeated"},
	{path: "processor.cputime", long: "cputime", form: asSeconds, usage: "CPU time limit for each call across all its threads, in seconds or with a unit; 0 means no limit (default 0)"},
	{path: "processor.max_calls", long: "max-calls", form: asWhole, usage: "replace a worker process after it has run this many calls; 0 means never (default 0)"},
	{path: "processor.lost_after", long: "lost-after", form: asSeconds, usage: "how long a node can be unreachable before its calls run again elsewhere, from 10s to 1h; 0 chooses the timeout automatically (default 0)"},
	{path: "processor.retries", long: "retries", short: "r", form: asWhole, usage: "number of retries after the first attempt"},
	{path: "processor.retrydelay", long: "retrydelay", form: asSeconds, usage: "delay before the first retry, such as 5s; doubles with each retry up to 1h, plus up to 100% random jitter"},
	{path: "processor.no_retry", long: "no-retry", form: asWords, usage: "do not retry calls that fail with one of these comma-separated error types or their subclasses, such as ValueError,timeout"},
	{path: "processor.timelimit", long: "timelimit", form: asSeconds, usage: "time limit for each attempt, in seconds or with a unit; 0 means no limit"},
	{path: "processor.ratelimit", long: "ratelimit", usage: "maximum call rate, such as 10/s, 100/m or 1000/h; 0 means no limit"},
	{path: "processor.branch", long: "branch", short: "br", usage: "git branch (default the repository's default branch)"},
	{path: "processor.commit", long: "commit", short: "c", usage: "git commit to run. -c is also short for --concurrency: a number of up to 3 digits, as in -c 4, sets that instead"},
	{path: "processor.gittag", long: "gittag", usage: "git tag"},
	{path: "processor.modulepath", long: "modulepath", short: "mp", usage: "path of the module's file in the repository"},
	{path: "requested_status", long: "requested-status", short: "rs", form: asChoice, choices: []string{"running", "paused", "stopped"},
		usage: "desired status of the processor (default running)"},
	{path: "processor.requirements", long: "requirements", short: "rq", form: asRequirements, usage: "pip requirements file, either on this machine or in the repository (default the requirements.txt nearest to the module)"},
	{path: "processor.build", long: "build", usage: "shell command to run after a Node.js project is installed, such as 'npm run build'; '' clears it"},
	{path: "processor.env", long: "env", form: asPairs, usage: "set an environment variable that is not secret, as VARIABLE=VALUE; can be repeated; replaces the processor's previous --env list"},
	{path: "processor.secrets", long: "secret", form: asWords, usage: "comma-separated secrets to pass as environment variables, each as NAME or VARIABLE=NAME; '' clears the list"},
	{path: "processor.secret_files", long: "secret-file", form: asWords, usage: "comma-separated secrets to pass as files, each as NAME or VARIABLE=NAME; the environment variable is set to the file's path; '' clears the list"},
	{path: "processor.public_hooks", long: "public-hooks", form: asSwitch, usage: `let anyone call the processor's webhooks that have verify="none", without a token or a signature (admins only)`},
	{path: "processor.build_secrets", long: "build-secret", form: asWords, usage: "secrets to set as environment variables only while packages are installed or built; a comma-separated list of NAME or VARIABLE=NAME; '' clears the list"},
	{path: "processor.apart", long: "isolated", form: asBoolean, usage: "build and run the code as a separate OS user that cannot read the node's files (default true for code from non-admins)"},
	{path: "processor.apart", long: "apart", form: asBoolean, usage: "same as --isolated"},
	{path: "processor.python", long: "python", usage: "interpreter that runs the functions; with --use-container, it must be in the container image (default \"python3\", or \"node\" for Node.js code)"},
	{path: "processor.beat", long: "beat", short: "b", form: asSwitch, usage: "run all of the processor's functions on their schedules, like Celery beat"},
	{path: "processor.endpoint", long: "endpoint", short: "e", form: asEndpoint, usage: "HTTP path for the processor's functions; for example, /orders serves POST /orders/FUNCTION"},
	{path: "processor.hasapi", long: "api", short: "a", form: asBoolean, usage: "serve the processor's functions over HTTP; the URL path is the processor's name, unless you set --endpoint"},
	{path: "processor.password", long: "password", short: "p", usage: "password for calling this processor over HTTP, as in curl -u PROCESSOR:PASSWORD; used only if the network requires authentication; '' clears it"},
	{path: "processor.description", long: "description", usage: "free-form description"},
	{path: "processor.icon", long: "icon", usage: "icon shown in the web UI"},
	{path: "processor.cron", long: "cron", form: asCron, usage: "default cron schedule for the processor's functions; turn it on with --beat"},
	{path: "processor.uistate", long: "uistate", usage: "free-form text in which the web UI can store its settings for this processor"},
	{path: "processor.perworker", long: "perworker", form: asBoolean, usage: "accepted, but has no effect yet: rate limits are not applied per worker"},
	{path: "processor.ignoreresult", long: "ignoreresult", form: asBoolean, usage: "accepted, but has no effect yet: results are always stored"},
	{path: "processor.use_container", long: "use-container", form: asBoolean, usage: "run functions in containers; every node needs podman or docker"},
	{path: "processor.container_image", long: "container-image", usage: "container image to run functions in; pinned by digest, so all nodes use the same image (default python:3, or node:lts for Node.js)"},
	{path: "processor.container_command", long: "container-command", usage: "accepted, but has no effect; to choose the interpreter in the container image, use --python"},
	{path: "processor.container_version", long: "container-version", usage: "tag of the container image, used if --container-image does not include a tag"},
	{path: "processor.detached", long: "detached", form: asBoolean, usage: "accepted, but has no effect: a container always stops when its worker process exits"},
	{path: requestedPartition, long: "partition", form: asWhole, usage: "partition (shard) that stores the processor's calls, by number; it cannot be changed later (default the partition with the fewest processors)", only: onAdd},
	{path: "processor.builtin_echo", long: "builtin-echo", form: asSwitch, usage: "for benchmarks: make each call return its first argument without running any code", only: onAdd},
	{path: "enabled", long: "enabled", form: asBoolean, usage: "whether the processor is allowed to run on nodes", only: onUpdate},
}
