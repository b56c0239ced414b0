package main

import (
	"fmt"
	"time"
)

// These regular expressions divide the Go packages, the end-to-end tests and the Python modules among the stages.
// A new end-to-end test runs in `make check`, and a new Python module in `make test`.
const (
	core     = `/flow/(actors|cluster|messages|raftstore|internal/state)(/|$)`
	journeys = `/Test(KillsLoseNothing|AcceptanceRows|FlowRows|BackupAndRestore|FilesPassThroughTheCLI|DeadLettersOneByOne|` +
		`CheckoutOfAnApp.*|AppHasCanaries.*|Sources|EveryKindOfFunction.*|AnOAuthConnection.*|AProcessorWithAPathIsServed|` +
		`FunctionsHaveAnAccount|NamedSchedules.*|WorkflowResultsMatchGoldenFile|ReaderResumes.*|WaitingConversations.*)$`
	releasedData = `/Test(ReleasedData|DataOfARelease)`
	withBrokers  = `/TestReal[A-Z]`
	// These mount small disks, or check what a node does differently as root.
	asRoot = `FullDisk|UnusableDisk|DiskWithoutAByte|MostDisksHaveRoom|BehindAFirewall|RunsOnAWorkerNode|InContainers`
	// These test large inputs or many cases, and take several times as long with the race detector.
	// The stages unit and unit-rest always run them, and the stage race only in `make long`.
	slowUnderRace = `^Test(RandomStatementsMatchOrdinaryTables|RandomDocumentsRoundTrip|ExportAndImportGiveEqualActors|` +
		`CacheGrowsWithTheIndexes|DeadLetterIsEditedToAsMuchAsACallMayHave|LargeDataIsPublished|LargeToolResultsAreTruncated|` +
		`DataOverTheLimitIsRefused|LongStringsMatchProtojson|BulkRequestsMatchProtojson|TopologyFindsWhatWaitsAmongThousands|` +
		`APurgeCopiesFewValuesAtOnce|WhatIsWrittenIsRewrittenOnce|SegmentTornWhileSealing|DamagedFramingIsReportedAsLostState)$`

	slowPython = `^test_(fidelity|reproduce|marker|value_comparison|crash_tests|stored_(maps|names|blobs|actors|values)|projects|edition3|default_edition|` +
		`actor_patterns|indexes|code_changes|callable|processes|module_manifests|steps|webhooks|schedules|declared|settings|refused_sends|earlier_commits)$`
	frameworkPython = `^test_(frameworks|anyio)$`
)

// stages lists the tests. Unless CI has a reason for another order, jobs start in this one, so the
// long ones come first.
var stages = []stage{
	{name: "unit", suite: test, about: "the unit tests of actors, cluster, messages, raftstore and internal/state", heavy: true, after: []string{"binaries"},
		script: unitTests(matching(goPackages, core))},
	{name: "journeys", suite: test, about: "each main feature on real processes, and a kill drill", after: []string{"e2e-build"},
		each: matching(e2eTests, journeys), script: e2eTest},
	{name: "python", suite: test, about: "the Python package, alone and against a node", after: []string{"binaries"},
		each: except(pythonModules, slowPython+"|"+frameworkPython), script: unittest("python3")},
	// Go's test cache cannot see the files that these tests read through go list and git.
	{name: "layout", suite: test, about: "the import rules, and the manual's links and paths", after: []string{"binaries"},
		script: goTest + ` -v $SHORT -count=1 ./internal/repotest`},
	{name: "tooling", suite: test, about: "the programs in tools/",
		script: `cd tools; ` + goTest + ` -v ./stages ./released ./mutate ./typecheck`},

	{name: "unit-rest", suite: check, fixed: true, about: "the other Go unit tests, and those of the TypeScript client", heavy: true, after: []string{"binaries"},
		script: unitTests(except(goPackages, core+"|/repotest$"))},
	{name: "released-data", suite: check, fixed: true, about: "the data directories and backups of earlier releases", after: []string{"e2e-build"},
		each: matching(e2eTests, releasedData), script: e2eTest},
	{name: "sim", suite: check, about: "the simulator's saved runs", heavy: true, after: []string{"binaries", "wasm"},
		files: `sim/*.go sim/{checkers,corpus,guest,standin,workloads}`, usual: 8 * time.Minute,
		script: goTest + ` -v $SHORT -count=1 -tags e2e,grpcnotrace -run "^($(` + simTests + `))\$" ./sim`},
	// A rare SIGSEGV in the race detector inside a synctest bubble is a toolchain bug (golang/go issue 78156).
	// Worker watchdogs run the test binary, so the detector's one-second sleep at exit would look like a hung worker.
	{name: "race", suite: check, about: "the concurrent packages with the race detector", heavy: true, after: []string{"race-build"},
		files: `actors client cluster raftstore internal/{api,worker}`, usual: 9 * time.Minute,
		script: raceFlags + `GOGC=400 GORACE=atexit_sleep_ms=0 ` + goTest + ` -p 3 -v -short ${SHORT:+-skip '` + slowUnderRace + `'} ` + raced},
	// Go's test cache cannot see that these tests start a node.
	{name: "go-sdk", suite: check, fixed: true, about: "the Go SDK and its example project, against a node", after: []string{"binaries"},
		each: goModules, script: goModuleTest},
	{name: "go-sdk-race", suite: check, about: "the Go SDK with the race detector", after: []string{"binaries", "race-build"},
		files: `"$1"`,
		each:  goModules, script: raceFlags + goModuleTest},
	{name: "flownode", suite: check, fixed: true, about: "the node as a Go library, and its example", heavy: true, after: []string{"binaries"}, programs: []string{"node"},
		script: `set sdk/go/flownode; export GOGC=400; ` + goModuleTest},
	{name: "lint-go", suite: check, fixed: true, about: "gofmt, vet and golangci-lint under every build tag, and generated code", heavy: true, after: []string{"binaries", "linter-env"},
		script: `bash tools/lint-go.sh`},
	{name: "ui-test", suite: check, retry: true, about: "the web UI in Chromium", after: []string{"browser"},
		files: `$(printf "ui/test/%s.test.ts " ${1//,/ }) ui/dist`, usual: 3 * time.Minute,
		each: uiFiles, script: `[ "$SHORT" ] || export SIZES=${SIZES-5000x1000000}; ` + browserTest("all") + ` ${1//,/ }`},
	{name: "brokers", suite: check, retry: true, about: "sources and publishing with Kafka, RabbitMQ, SQS and PostgreSQL", after: []string{"e2e-build", "python-env", "programs-env", "kafka-env"},
		files: e2eFile,
		each:  matching(e2eTests, withBrokers), script: e2eTest},
	{name: "e2e", suite: check, about: "the drills, the manual's commands and the other end-to-end tests", after: []string{"e2e-build", "basic-env", "python-env", "programs-env", "release-env", "outdated-env", "npm"},
		files: e2eFile,
		each:  except(e2eTests, journeys+"|"+releasedData+"|"+withBrokers), script: e2eTest},
	// The journey finds the SDK beside the folder of the programs.
	{name: "portable", suite: check, about: "the node for macOS, on Linux", heavy: true, after: []string{"e2e-build"}, programs: []string{"ps", "lsof"},
		files: `'*_portable*.go'`, usual: 3 * time.Minute, script: `
		export GOGC=400 NEW_BIN=$ROOT/bin/portable/bin
		` + goTest + ` -tags portable,grpcnotrace -v -short ${SHORT:+-run 'Portable|NothingIsLeft|NextRun|Fence|Terminate|Connection'} ./internal/worker/... ./internal/api/guard
		go build -tags portable,grpcnotrace -ldflags='-s -w' -o "$NEW_BIN/" ./cmd/node
		ln -sf "$ROOT/bin/flowcli" "$NEW_BIN/"; ln -sfn "$ROOT/sdk" bin/portable/sdk
		set features/TestInitInPython; ` + e2eTest},
	{name: "e2e-tools", suite: check, about: "the programs of make demo and make failover", after: []string{"e2e-build"},
		files:  `sim/chaos/{demo,failover}`,
		script: goTest + ` -p 1 -v $SHORT -count=1 -tags e2e,grpcnotrace ./sim/chaos/{demo,failover}`},
	{name: "conformance", suite: check, about: "the guarantees of every way to send a call", after: []string{"binaries", "basic-env"},
		files: `sdk/python/tests/conformance`, usual: 4 * time.Minute,
		script: conformanceTest},
	{name: "languages", suite: check, about: "the same functions in every language, and in testing.local", after: []string{"binaries", "python-env"},
		files: `sdk/conformance/{*.py,*.yaml,cases,go,nodejs,python} sdk/python/elasticcode/_testing`,
		each:  languageModes + `; echo Local`, script: languagesTest},
	{name: "sharded-api", suite: check, about: "the API's tests, with three shards for each processor", heavy: true, after: []string{"binaries"},
		files: shardFiles + ` internal/api`, usual: 3 * time.Minute,
		script: `export CONDITIONS=sharded; ` + unitTests(`go list ./internal/api/...`)},
	{name: "sharded-e2e", suite: check, about: "the journeys and the tests of sim/features, with three shards", after: []string{"e2e-build", "basic-env", "python-env", "programs-env", "release-env", "npm"},
		files: e2eFile,
		each:  shardedTests, script: shardedNodes + countedE2ETest("spread")},
	{name: "sharded-conformance", suite: check, about: "the stage conformance, with three shards", after: []string{"binaries", "basic-env"},
		files: shardFiles + ` sdk/python/tests/conformance`, usual: 4 * time.Minute,
		script: shardedNodes + conformanceTest},
	{name: "sharded-languages", suite: check, about: "the stage languages, with three shards", after: []string{"binaries", "python-env"},
		files: shardFiles + ` sdk/conformance/cases`,
		each:  languageModes, script: shardedNodes + languagesTest},
	{name: "isolation", suite: check, about: "shared calls observe the same as calls that each have a process", after: []string{"binaries"}, programs: []string{"node"},
		files: conformanceFiles("isolation"),
		each:  `echo python nodejs go`, script: `python3 sdk/conformance/test_isolation.py -v "Isolation.test_$1"`},
	{name: "changes", suite: check, about: "changed code gives the right result for stored data, or says why not", after: []string{"binaries", "npm"}, programs: []string{"node"},
		files:  conformanceFiles("changes"),
		each:   `if [ "$SHORT" ]; then echo sample spellings; else echo all_spellings planted_bugs {python,nodejs,go},{git,external},{stall,fail}; fi`,
		script: `FLOW_BIN=$ROOT/bin CHANGES=$1 python3 sdk/conformance/test_changes.py -v "Changes.test_${1/*,*/all}"`},
	{name: "tenants", suite: check, about: "a run tag reaches every language, and finds its calls", after: []string{"binaries"}, programs: []string{"node"},
		files:  conformanceFiles("tenants"),
		script: `FLOW_BIN=$ROOT/bin python3 sdk/conformance/test_tenants.py -v`},
	{name: "manual", suite: check, about: "the guides' examples in Python, TypeScript and Go", after: []string{"binaries", "npm"}, programs: []string{"node"},
		files: `docs/guides sdk/conformance/test_manual.py`,
		each:  `echo Format Manual.test_{python,typescript,go}`, script: `python3 sdk/conformance/test_manual.py -v "$1"`},
	{name: "batches", suite: check, about: "an invalid call fails no other call of its request", after: []string{"binaries"}, programs: []string{"node"},
		files:  conformanceFiles("batches"),
		script: `python3 sdk/conformance/test_batches.py -v`},
	{name: "tables", suite: check, about: "methods and indexes read a table from PostgreSQL in every language", after: []string{"binaries", "programs-env"}, programs: []string{"node"},
		files:  conformanceFiles("tables"),
		script: `PATH+=:$ROOT/bin/env/programs/bin; FLOW_BIN=$ROOT/bin python3 sdk/conformance/test_tables.py -v`},
	{name: "libraries", suite: check, about: "shared calls with real database, logging and tracing libraries", after: []string{"binaries", "libraries-env", "programs-env", "npm"},
		files:  `sdk/conformance/libraries`,
		each:   `find sdk/conformance/libraries -maxdepth 1 -name 'test_*.py' -printf '%f\n'`,
		script: `PATH+=:$ROOT/bin/env/programs/bin; cd sdk/conformance/libraries; PYTHONPATH=$ROOT/sdk/python/tests "$ROOT/bin/env/libraries/bin/python3" -m unittest -v "$1"`},
	{name: "python-slow", suite: check, about: "the Python package's longer tests against a node", after: []string{"binaries", "basic-env"},
		files: pythonFile,
		each:  matching(pythonModules, slowPython), script: `[ "$SHORT" ] || export FLOW_VALUES=8000 FLOW_CRASH_RUNS=200; ` + unittest("python3")},
	{name: "develop", suite: check, about: "editing and debugging under flowcli dev", after: []string{"binaries", "python-env", "npm", "release-env"}, programs: []string{"node"},
		files: pythonFile,
		each:  `cd sdk/python/tests; ls dev_tests/test_*.py`, script: `[ "$SHORT" ] || export FLOW_PAUSE=120; ` + unittest(fullPython)},
	{name: "data", suite: check, about: "arrays and tables", after: []string{"binaries", "python-env"},
		files: pythonFile,
		each:  `cd sdk/python/tests; ls data_tests/test_*.py`, script: `[ "$SHORT" ] || export FLOW_VALUES=2000; ` + unittest(fullPython)},
	{name: "interpreters", suite: check, about: "annotations, edition 3 and the local event loop on Python 3.9 and 3.11", after: []string{"binaries", "interpreters-env"},
		files: `sdk/python/tests/test_{edition3,local_loop}.py`,
		each:  `echo oldest middle`, script: `cd sdk/python/tests; FLOW_TEST_RELEASE=1 "$ROOT/bin/env/interpreters/$1/bin/python3" -m unittest -v test_edition3 test_local_loop`},
	{name: "typing", suite: check, about: "mypy and pyright on correct and wrong uses of the Python package", after: []string{"python-env"}, programs: []string{"node"},
		files: `sdk/python/tests/typing_tests`,
		each:  `echo typing_tests/test_checkers.py`, script: unittest(fullPython)},
	{name: "celery", suite: check, about: "Celery applications", after: []string{"binaries", "basic-env"},
		files: pythonFile,
		each:  `echo celery_tests/test_celery.py celery_tests/test_new_tasks.py test_projects.Celery test_reproduce.Frameworks.test_celery`, script: unittest(basicPython)},
	{name: "celery-redis", suite: check, retry: true, about: "the same Celery tasks on Flow and on Redis", after: []string{"binaries", "basic-env", "programs-env"},
		files: pythonFile,
		each:  `echo celery_tests/test_redis.py`, script: `PATH+=:$ROOT/bin/env/programs/bin; ` + unittest(basicPython)},
	{name: "frameworks", suite: check, about: "Django, FastAPI and examples/shop", after: []string{"binaries", "python-env", "programs-env"},
		files: pythonFile,
		each: matching(pythonModules, frameworkPython) + `; echo test_projects.EveryFeature.test_django test_reproduce.Frameworks.test_django ` +
			`test_earlier_commits.EarlierCommits.test_a_django_database_in_the_checkout`,
		script: `PATH+=:$ROOT/bin/env/programs/bin; export FLOW_TEST_FRAMEWORKS=1; ` + unittest(fullPython)},
	{name: "agents", suite: check, about: "MCP and the adapters for AI agents", after: []string{"binaries", "python-env", "release-env"},
		files: `sdk/python/tests/agent_tests`, usual: 3 * time.Minute,
		script: pytest + ` sdk/python/tests/agent_tests`},
	{name: "example-tests", suite: check, about: "the tests of the example projects", after: []string{"binaries", "python-env"},
		files:  `"examples/$1"`,
		each:   `echo chat prices support`,
		script: `export PATH=$ROOT/sdk/python/tests/quick_uv:$PATH TEST_UV=$ROOT/bin/env/python/bin/uv; ` + inExample + pytest + ` -p elasticcode._pytest`},
	{name: "released", suite: check, about: "the last release's tests and manual, against this node", after: []string{"released-build"},
		files: `tools/released sim/chaos/testdata/releases/LATEST`,
		each:  `go run -C tools ./released ${SHORT:+-short}`, script: `bin/released "$1"`},
	{name: "compare", suite: check, about: "user code observes the same on the last release and on this tree", after: []string{"release-env", "python-env"}, programs: []string{"node", "npm"},
		files:  conformanceFiles("compare") + ` internal/{code,worker} cmd/flowcli/commands/dev sim/chaos/testdata/releases/LATEST`,
		each:   `echo Releases.test_{nodejs,typescript,go,python,django} Entries`,
		script: fullPython + ` sdk/conformance/test_compare.py -v "$1"`},
	{name: "ui-accessibility", suite: check, retry: true, about: "every page of the web UI with axe", after: []string{"browser"},
		files: `ui/test/{accessibility,axe}.ts ui/dist`, usual: 4 * time.Minute,
		script: browserTest("accessibility")},
	{name: "editor-test", suite: check, retry: true, about: "the workflow editor's guide, with PostgreSQL", after: []string{"browser", "programs-env"},
		files:  `ui/test/import-orders.ts ui/dist`,
		script: browserTest("import-orders")},
	{name: "docs-test", suite: check, retry: true, about: "the manual's website", after: []string{"browser", "python-env"},
		files:  `ui/test/{site.ts,questions.txt} tools/site docs`,
		script: `make -s -o python-env docs; ` + browserTest("site")},
	{name: "lint-python", suite: check, fixed: true, about: "ruff and mypy", after: []string{"python-env"},
		script: `bash tools/lint-python.sh`},
	{name: "lint-ui", suite: check, fixed: true, about: "the types of the web UI, the Node.js runtime and the npm package", after: []string{"npm"},
		script: `cd ui; npm run --silent check; npx tsc -p ../internal/worker/nodejs; cd ../sdk/typescript
			for types in tests/types tests/exact_types; do
				node node_modules/typescript/bin/tsc -p $types; node node_modules/typescript-5/bin/tsc -p $types --skipLibCheck
			done`},
	// This job uses all CPUs, so it comes last, when the others no longer do.
	{name: "damage", suite: check, about: "starts and repairs with every kind of damaged file", after: []string{"e2e-build", "release-env"},
		files: `sim/damage`, usual: 4 * time.Minute,
		script: goTest + ` -v $SHORT -count=1 -tags e2e,grpcnotrace ./sim/damage`},

	{name: "root-unit", suite: testRoot, about: "isolated workers, cgroups and firewalls", after: []string{"binaries"},
		files: `"$1"`,
		each:  `echo ./internal/worker ./internal/worker/cgroups ./cmd/node ./sim/chaos/firewall`, script: needRoot + goTest + ` -v $SHORT -count=1 "$1"`},
	{name: "root-e2e", suite: testRoot, about: "full disks, and nodes behind a firewall or in containers", after: []string{"e2e-build"},
		files: e2eFile,
		each:  matching(e2eTests, asRoot), script: needRoot + e2eTest},

	{name: "raised-api", suite: long, about: "the stage sharded-api, with shards that are added during each test", heavy: true, after: []string{"binaries"},
		script: `export CONDITIONS=raised; ` + unitTests(`go list ./internal/api/...`)},
	{name: "raised-e2e", suite: long, about: "the same for sharded-e2e", after: []string{"e2e-build", "basic-env", "python-env", "programs-env", "release-env", "npm"},
		each: shardedTests, script: raisedNodes(8) + countedE2ETest("raised")},
	// A processor has only two raises, so each guarantee gets its own node.
	{name: "raised-conformance", suite: long, about: "the same for sharded-conformance", after: []string{"binaries", "basic-env"},
		each: guarantees, script: raisedNodes(60) + conformanceTest + ` "Matrix.$1"`},
	{name: "raised-languages", suite: long, about: "the same for sharded-languages", after: []string{"binaries", "python-env"},
		each: languageModes, script: raisedNodes(400) + languagesTest},
	{name: "flownode-race", suite: long, about: "the node as a Go library, with cgo and the race detector", heavy: true, after: []string{"binaries", "race-build"},
		script: raceFlags + `set sdk/go/flownode; export GOGC=400; ` + goModuleTest},
	{name: "kubernetes", suite: long, about: "the Helm chart on a real control plane", after: []string{"programs-env"},
		script: goTest + ` -v -count=1 -tags kubernetes,grpcnotrace ./sim/kubernetes`},
	{name: "go-get", suite: long, about: "a new Go module that gets flownode from git, and from make dist", heavy: true, after: []string{"binaries"},
		script: `GOGC=400 ` + goTest + ` -v -count=1 -tags e2e,grpcnotrace -run NewModule ./cmd/dist`},
	{name: "sim-planted", suite: long, about: "the simulator finds planted bugs", heavy: true, after: []string{"binaries", "wasm"}, script: `
		make -s bin/plants.wasm
		` + goTest + ` -count=1 -tags e2e,grpcnotrace ./internal/fault/plant
		go run -tags plant,grpcnotrace ./sim/mutations --rounds 1 --only cut-result,requeue-dropped,lifo-gate,late-result,tick-twice,change-sent-early,stall-ignored,old-version-takes-over
		go run -tags plant,grpcnotrace ./sim/mutations --rounds 1 --only starts-not-sent,timers-not-set,stale-read,slot-ignores-pin,read-skips-index,read-uncommitted,key-lookup-skipped
		go run -tags plant,grpcnotrace ./sim/mutations --rounds 1 --only marker-missing,actor-leaves-with-call,export-of-home-alone,position-not-continued,cost-corrected-twice
		go run -tags plant,grpcnotrace ./sim/mutations --rounds 1 --only lender-keeps-slot,place-freed-on-start,key-forgets-running
		go run -tags plant,grpcnotrace ./sim/mutations --rounds 1 --only publish-on-failure,switch-before-bind,delivery-by-old-route,cancelled-member-shifts
		go run -tags plant,grpcnotrace ./sim/mutations --rounds 1 --only version-after-read,private-shared,late-connect,moved-visit-stays`},
}

// These are the parts that several scripts share.
const (
	// Binaries without symbols link twice as fast, and panics still show line numbers.
	// A flag -tags replaces the Makefile's, so it must repeat grpcnotrace.
	goTest = `go test -ldflags='-s -w' -timeout ` + goTimeout
	// A Go test times out before its job does, so that it prints its goroutines.
	goTimeout = `$([ "$SHORT" ] && echo 40m || echo 110m)`
	// SQLite's generated code is huge and starts no goroutines, so only the Go API around it is instrumented.
	raceFlags = `export CGO_ENABLED=1 GOFLAGS+=' -race "-gcflags=github.com/ncruces/go-sqlite3-wasm/...=-dwarf=false -c=1 -race=false"'; `
	raced     = `./{actors,client,cluster,raftstore,internal/api,internal/worker}/...`
	needRoot  = `[ $UID = 0 ] || { echo 'run this stage as root'; exit 1; }; `

	goPackages   = `go list ./...`
	goModules    = `echo sdk/go examples/orders`
	goModuleTest = `cd "$1"; FLOW_BIN=$ROOT/bin ` + goTest + ` -v $SHORT -count=1 ./...`

	// The stage unit-rest runs the simulator's other tests.
	simTests = `grep -l '^//go:build e2e' sim/*_test.go | xargs grep -ho '^func Test\w*' | cut -c6- | paste -sd'|'`

	e2eTests = `for package in features chaos; do
		files=$(go list -find -tags e2e -f '{{join .TestGoFiles " "}} {{join .XTestGoFiles " "}}' ./sim/$package)
		(cd sim/$package; sed -nE "s|^func (Test\w*)\(\w+ \*testing\.T\).*|$package/\1|p" $files)
	done`
	e2eFile = `$(grep -l "^func ${1#*/}(" "sim/${1%/*}"/*_test.go)`
	e2eTest = `cd "sim/${1%/*}"; "$ROOT/bin/${1%/*}.test" -test.v $SHORT -test.timeout ` + goTimeout + ` -test.run "^${1#*/}$"`

	conformanceTest = `python3 sdk/python/tests/conformance/test_conformance.py -v`
	guarantees      = `sed -n '/^class Matrix/,/^[^ ]/s/^    def \(test_\w*\).*/\1/p' sdk/python/tests/conformance/test_conformance.py`
	languageModes   = `echo Cached Replayed Shared Concurrent DeclaredConcurrent Library; [ "$SHORT" ] || echo Declared`
	languagesTest   = fullPython + ` sdk/conformance/test_languages.py -v "$1"`

	// Every node that the script starts then applies the condition Sharded. See internal/node/test_shards.go.
	shardedNodes = `export TEST_ONLY_SHARDED_RECORD=$(mktemp); trap 'rm "$TEST_ONLY_SHARDED_RECORD"' EXIT; `
	shardFiles   = `internal/state/shard internal/state/model/shards internal/shardquery`

	// The files of a job share a browser. On a busy machine, one job for all files could exceed its timeout.
	uiFiles = `basename -s .test.ts ui/test/*.test.ts | xargs -n 6 | tr ' ' ,`

	pythonModules = `basename -s .py $(ls -S sdk/python/tests/test_*.py)`
	pythonFile    = `"sdk/python/tests/${1%%.*}.py"`
	basicPython   = `"$ROOT/bin/env/basic/bin/python3"`
	fullPython    = `"$ROOT/bin/env/python/bin/python3"`
	pytest        = fullPython + ` -m pytest -q -rsfE -p no:cacheprovider`
	inExample     = `cd "examples/$1"; export PYTHONPATH=$ROOT/sdk/python FLOW_BIN=$ROOT/bin; `
)

var shardedTests = except(matching(e2eTests, journeys+"|^features/"), withBrokers)

// raisedNodes is like shardedNodes for the condition Raised. At most maxGap requests separate two raises.
func raisedNodes(maxGap int) string {
	return shardedNodes + fmt.Sprintf(`export TEST_ONLY_RAISED_POINTS="%d ${CONDITIONS_SEED:-1}/$1"; `, maxGap)
}

// countedE2ETest returns a script that runs an end-to-end test, and prints an outcome if a socket was spread.
func countedE2ETest(outcome string) string {
	return e2eTest + `; echo "Sharded: $([ -s "$TEST_ONLY_SHARDED_RECORD" ] && echo ` + outcome + ` || echo home) (${1#*/})"`
}

func matching(list, pattern string) string { return fmt.Sprintf("%s | grep -E '%s'", list, pattern) }
func except(list, pattern string) string   { return fmt.Sprintf("%s | grep -vE '%s'", list, pattern) }

// unitTests returns a script that tests the Go packages that a command lists.
func unitTests(list string) string { return `GOGC=400 ` + goTest + ` -p 4 -v $SHORT $(` + list + `)` }

// unittest returns a script that runs the file, module, class or test $1 of sdk/python/tests.
func unittest(python string) string {
	return `cd "sdk/python/tests/$(dirname "$1")"; ` + python + ` -m unittest -v "$(basename "$1" .py)"`
}

func conformanceFiles(name string) string {
	return "sdk/conformance/" + name + " sdk/conformance/test_" + name + ".py"
}

func browserTest(name string) string {
	return `cd ui; node --test-reporter=spec "node_modules/.test/test/` + name + `.js"`
}
