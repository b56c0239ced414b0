package main

import "time"

// requirements lists the packages of bin/env/python.
const requirements = `tools/stages/requirements.txt sdk/python/tests/agent_tests/requirements.txt examples/*/requirements-dev.txt`

const interpreter = `python3 -c 'import sys; print(sys.base_prefix, sys.version)'`

// newVenv creates a virtual environment in $1, and installs the packages that follow it.
const newVenv = `
		python3 -m venv --without-pip "$1"
		if index=$(bin/env/basic/bin/pip config get global.index-url 2>/dev/null) || [ "${PIP_INDEX_URL-}" ]; then
			export UV_DEFAULT_INDEX=${PIP_INDEX_URL:-$index}
		fi
		bin/env/basic/bin/uv pip install -q --compile-bytecode --python "$1"`

// setup lists the stages that build or install what other stages need.
var setup = []stage{
	// The tests start hundreds of programs that import the Python package but do not cache its bytecode.
	{name: "binaries", heavy: true, script: `make -s programs; python3 -m compileall -q sdk/python/elasticcode`},
	// The comparison shows that e2eTests, which reads the source, misses no test.
	{name: "e2e-build", heavy: true, after: []string{"binaries"}, script: `
		GOGC=400 ` + goTest + ` -c -tags e2e,grpcnotrace -o bin/ ./sim/chaos ./sim/features
		diff <(` + e2eTests + `) <(for package in features chaos; do bin/$package.test -test.list ^Test | sed "s|^|$package/|"; done)`},

	// Celery has its own environment, because it imports Django and pydantic if it finds them.
	{name: "basic-env", key: interpreter, script: `
		python3 -m venv "$1"
		"$1/bin/pip" install -q uv==0.14.1 'pytest<10' celery==5.7.0 kombu==5.7.0 billiard==4.3.2 redis==8.2.1 packaging==26.4`},
	{name: "python-env", after: []string{"basic-env"}, key: interpreter + `; cat examples/*/requirements.txt ` + requirements,
		script: newVenv + ` pip uv==0.14.1 $(printf -- '-r %s ' ` + requirements + `)`},
	{name: "libraries-env", after: []string{"basic-env"}, key: interpreter + `; cat sdk/conformance/libraries/requirements.txt`,
		script: newVenv + ` -r sdk/conformance/libraries/requirements.txt`},
	{name: "programs-env", programs: []string{"micromamba"}, key: missingServers, script: `
		micromamba create -q -y -p "$1" -c conda-forge rabbitmq-server=4 kubernetes-server=1.34 kubernetes-helm=4 etcd $(` + missingServers + `)`},
	// The linter must be built with a Go that is at least as new as the code.
	{name: "linter-env", usual: 3 * time.Minute, key: `go version`, script: `
		GOGC=400 GOBIN=$1/bin go install -ldflags '-s -w' github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.16.0`},
	{name: "interpreters-env", programs: []string{"micromamba"}, key: `uname -m`, script: `
		micromamba create -q -y -p "$1/oldest" -c conda-forge python=3.9
		micromamba create -q -y -p "$1/middle" -c conda-forge python=3.11`},
	{name: "kafka-env", programs: []string{"mvn", "java"}, key: `cat sim/*/testdata/kafka/pom.xml`, script: `
		export MAVEN_OPTS="-XX:TieredStopAtLevel=1 ${MAVEN_OPTS-}"
		mvn -q -B -f sim/*/testdata/kafka/pom.xml org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies -DoutputDirectory="$1"`},
	{name: "npm", programs: []string{"npm"}, script: `NODE_EXTRA_CA_CERTS=$NPM_CERTIFICATES make -s ui/node_modules sdk/typescript/node_modules sdk/typescript/vitest/node_modules sdk/conformance/libraries/nodejs/node_modules`},
	{name: "browser", programs: []string{"chromium-headless-shell|chromium|chromium-browser|google-chrome"}, after: []string{"binaries", "npm"},
		script: `cd ui; rm -rf node_modules/.test; npx tsc -p test`},

	// The release's tests wait for their own feature level, which a newer node exceeds.
	{name: "release-env", heavy: true, configuration: true, usual: 8 * time.Minute, after: []string{"binaries"}, key: `cat sim/chaos/testdata/releases/LATEST; go version`, script: `
		release=$(cat sim/chaos/testdata/releases/LATEST)
		git cat-file -e "$release^{commit}" || { echo 'this needs the full history: run git fetch --unshallow'; exit 1; }
		mkdir "$1"; git archive "$release" | tar -xC "$1"; cd "$1"
		sed -i 's/FeatureLevel == messages.FeatureLevel/FeatureLevel >= messages.FeatureLevel/' sim/features/*_test.go
		# The release cannot fork workers with a Python that lacks memfd_create.
		sed -i 's|os.memfd_create("[a-z]*")|os.open("/tmp", os.O_TMPFILE + os.O_RDWR)|g' internal/worker/python/flow_runner/import_locks.py
		export GOGC=400
		python3 internal/code/nodejs/babel/download.py
		go build -ldflags "-s -w -X github.com/elasticcode/flow/messages.Version=$(cat VERSION)+$release" -o bin/ ./cmd/node ./cmd/flowcli
		` + goTest + ` -c -tags e2e,grpcnotrace -o bin/ ./sim/features`},
	// Release 0.5.0 is too old for a rolling upgrade to this build.
	{name: "outdated-env", heavy: true, usual: 3 * time.Minute, after: []string{"release-env"}, key: `go version`, script: `
		source=$1/source; mkdir -p "$source"; git archive eed681c8 | tar -xC "$source"
		GOGC=400 go build -C "$source" -ldflags "-s -w -X github.com/elasticcode/flow/messages.Version=0.5.0" -o "$1/bin/" ./cmd/node ./cmd/flowcli
		rm -r "$source"`},
	{name: "released-build", after: []string{"release-env", "basic-env", "python-env", "npm"},
		script: `go build -C tools -o ../bin/ ./released; bash tools/released/trees.sh`},

	{name: "wasm", heavy: true, configuration: true, usual: 6 * time.Minute, script: `make -s bin/sim bin/node.wasm`},
	{name: "race-build", heavy: true, configuration: true, usual: 6 * time.Minute, programs: []string{"gcc|clang"},
		script: raceFlags + `GOGC=400 go list -test -deps -export ` + raced + ` >/dev/null`},
}

// missingServers prints the conda packages of the servers that the system does not have.
const missingServers = `
	type redis-server &>/dev/null || echo redis-server
	PATH=$PATH:/usr/sbin type nginx &>/dev/null || echo nginx
	ls /usr/lib/postgresql/*/bin/initdb &>/dev/null || echo postgresql`
