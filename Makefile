# Run `make` without arguments to list the targets.

GO      ?= go
# Without cgo, the binaries need no C library and the build needs no C compiler.
export CGO_ENABLED = 0
# With -trimpath, all clones share the same entries in Go's build cache.
# The OTLP exporter imports gRPC. Without gRPC's debug pages, the node is 13 MB smaller.
export GOFLAGS := $(sort $(shell $(GO) env GOFLAGS) -trimpath -tags=grpcnotrace)
# The compiler and linker take about a fifth less time when they collect garbage less often.
COMPILE  = GOGC=400 $(GO)
REVISION = $(shell git describe --always --dirty 2>/dev/null || echo dev)
LDFLAGS  = -s -w -X github.com/elasticcode/flow/messages.Version=$(REVISION)

.PHONY: help check-build race-build check-code check-servers brokers docs docs-test editor-test long build sim sim-worlds sim-planted sim-mutations install test test-root check stages unit unit-build race packages helm nginx kubernetes pytest-env python conformance data celery celery-env celery-redis frameworks django brokers agents wheel lint-python e2e chaos e2e-build e2e-slow python-slow ui-accessibility prices integration test-python test-e2e lint lint-new generate check-generated ui ui-check ui-browser ui-test ui-pictures fuzz demo failover image image-test release-data dist bench clean

help: ## list the targets
	@awk -F':.*## ' '/^[a-z0-9-]+:.*## /{printf "  %-15s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build: ## build bin/node, bin/flowcli and bin/sim
	@mkdir -p bin
	$(COMPILE) build -ldflags '$(LDFLAGS)' -o bin/ ./cmd/node ./cmd/flowcli ./cmd/sim

bin/node.wasm: $(shell git ls-files '*.go' go.mod go.sum) ## build the node that bin/sim runs
	$(COMPILE) run ./sim/build -o $@

bin/plants.wasm: $(shell git ls-files '*.go' go.mod go.sum) ## build the same node with injectable bugs
	$(COMPILE) run ./sim/build -tags plant -o $@

sim: ## run the simulator with fault injection; `make long` also checks injected bugs
	@$(MAKE) --no-print-directory sim-worlds $(if $(SHORT),,sim-planted)

sim-worlds: build bin/node.wasm
	$(TEST) $(SHORT) -count=1 -timeout 30m -tags e2e -v ./sim/

sim-planted: build bin/node.wasm bin/plants.wasm
	$(TEST) -count=1 -tags e2e ./internal/fault/plant/
	$(GO) run -tags plant ./sim/mutations --rounds 1 --only cut-result,requeue-dropped,lifo-gate,late-result,tick-twice,change-sent-early

sim-mutations: bin/plants.wasm ## inject each known bug and check that the simulator finds it
	$(GO) run -tags plant ./sim/mutations

PREFIX ?= $(HOME)/.local
install: build ## install flow-node and flowcli into PREFIX/bin, with the aliases flow, pyfi and (if unused) node
	install -D bin/node $(PREFIX)/bin/flow-node
	install -D -t $(PREFIX)/bin bin/flowcli
	@other=$$(command -v node); case "$$other" in ''|$(PREFIX)/bin/node) \
	  if [ -z "$$other" ] || [ "$$(readlink $$other)" = flow-node ] || $$other --help 2>/dev/null | grep -q 'network that runs functions'; then \
	    ln -sf flow-node $(PREFIX)/bin/node; fi;; \
	*) echo "node is already $$other, so this program is installed only as flow-node";; esac
	ln -sf flowcli $(PREFIX)/bin/flow
	ln -sf flowcli $(PREFIX)/bin/pyfi

test: build packages ui-browser celery-env sdk/typescript/node_modules ## run the unit, Python, end-to-end and browser tests
	@$(MAKE) --no-print-directory -o build -j2 unit-build stages STAGES='integration unit'
	@echo 'All tests passed. `make check` runs the linters, the race detector and the simulator.'

# The Python tests use one core, and the end-to-end tests often wait, so they run concurrently.
integration:
	@$(MAKE) --no-print-directory -j2 -k test-python test-e2e

test-python: STAGES = python conformance data celery
test-e2e: STAGES = e2e ui-test

# These packages have tests that isolate workers, limit them with cgroups, or create firewalls.
NEED_ROOT = ./cmd/node ./internal/worker ./sim/chaos/firewall
# These end-to-end tests mount small disks, or check what a node does differently as root.
NEED_ROOT_E2E = FullDisk|DiskWithoutAByte|MostDisksHaveRoom|BehindAFirewall|RunsOnAWorkerNode

test-root: build packages ## as root, run the tests that `make test` skips for an ordinary user
	@test "$$(id -u)" = 0 || { echo 'test-root: run this target as root'; exit 1; }
	$(TEST) $(SHORT) -count=1 -timeout 30m -tags e2e $(NEED_ROOT)
	$(TEST) $(SHORT) -count=1 -timeout 30m -tags e2e -run '$(NEED_ROOT_E2E)' ./sim/chaos

check: ## run the linters, the race detector, the simulator, the manual's examples, and the tests against outside servers (slow)
	@$(MAKE) --no-print-directory build bin/data/ready
	@$(MAKE) --no-print-directory -j2 -k --output-sync=target check-code check-servers

# The tests against servers mostly wait, so they run beside the checks that need the CPU.
check-code: STAGES = lint docs-test editor-test ui-accessibility sim race
check-servers: STAGES = e2e-slow python-slow prices celery-redis django brokers agents kubernetes
test-python test-e2e check-code check-servers:
	@MAKEFLAGS= make --no-print-directory -o build GO='$(GO)' SHORT='$(SHORT)' STAGES='$(STAGES)' stages

# CI runs this at a low priority beside `make test`.
check-build: lint-new race-build
	$(GO) vet ./...

# All stages run even if one fails, so that one run reports every failure.
stages: build
	@failed=; for stage in $(STAGES); do began=$$(date +%s); \
	  if MAKEFLAGS= $(MAKE) --no-print-directory -o build GO='$(GO)' SHORT='$(SHORT)' $$stage; \
	  then echo "== $$stage: passed in $$(($$(date +%s) - began)) s"; else echo "== $$stage: FAILED"; failed="$$failed $$stage"; fi; \
	done; test -z "$$failed" || { echo "failed:$$failed"; exit 1; }

# The end-to-end tests mostly wait, so the unit tests compile meanwhile at a low priority.
unit-build:
	@nice -n 19 env $(COMPILE) list -test -deps -export ./... >/dev/null

# A version manager's shim takes longer to start than Python itself, and the tests start thousands.
ifneq ($(findstring /shims/,$(shell command -v python3)),)
test unit race python python-slow conformance data celery celery-env celery-redis e2e e2e-slow ui-test: export PATH := $(shell python3 -c 'import os, sys; print(os.path.dirname(sys.executable))'):$(PATH)
endif

# With -short, tests skip their larger sizes, extra seeds and long drills.
SHORT = -short
# `make lint` runs vet. Binaries without symbols link twice as fast, and panics still show line numbers.
# Many tests mostly wait, so four packages run concurrently.
TEST = $(GO) test -p 4 -vet=off -ldflags='-s -w'

long: ## run `make test` and `make check` with every size, seed and drill; use it before a release
	$(MAKE) test check SHORT=

unit: ## run the unit tests of every package
	$(TEST) $(SHORT) -timeout 30m ./...

RACED = actors internal/api client cluster raftstore internal/worker
HAS_CC = $(shell command -v $$($(GO) env CC) 2>/dev/null)

race-build:
	@$(if $(HAS_CC),CGO_ENABLED=1 $(COMPILE) list -race -test -deps -export $(RACED:%=./%/...) >/dev/null,true)

# A rare SIGSEGV in the race detector inside a synctest bubble is a toolchain bug (golang/go issue 78156).
# Worker watchdogs run the test binary, so the detector's one-second sleep at exit would look like a hung worker.
race: race-build ## test the concurrent packages with the race detector (needs a C compiler)
	@$(if $(HAS_CC),set -x; export CGO_ENABLED=1; GORACE=atexit_sleep_ms=0 $(TEST) -race -short -timeout 30m $(RACED:%=./%/...),echo 'race: SKIPPED, no C compiler is installed')

packages: ## as root on Debian, install the programs that some tests need; without them, those tests report SKIPPED
	@for c in strace nft ip nsenter redis-server nginx openssl pgbouncer promtool; do command -v $$c >/dev/null || missing="$$missing $$c"; done; \
	ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1 || missing="$$missing postgres"; \
	/usr/bin/python3 -c 'import ensurepip' 2>/dev/null || [ "$$(id -u)" != 0 ] || missing="$$missing python3-venv"; \
	if [ -z "$$missing" ]; then exit 0; fi; \
	if [ "$$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then echo "packages: tests that need these programs are SKIPPED:$$missing"; exit 0; fi; \
	echo "installing the packages for:$$missing"; \
	{ apt-get update -qq && RUNLEVEL=1 apt-get install -y -qq --no-install-recommends strace nftables iproute2 util-linux redis-server postgresql nginx-light openssl pgbouncer prometheus python3-venv >/dev/null; } || \
		echo "packages: the installation failed; tests that need these programs are SKIPPED:$$missing"

helm: ## install Helm from conda-forge into bin/helm; without it, the chart's test reports SKIPPED
	@command -v helm >/dev/null || test -x bin/helm/bin/helm || \
	  { command -v micromamba >/dev/null && micromamba create -q -y -p $(CURDIR)/bin/helm -c conda-forge kubernetes-helm >/dev/null; } || \
	  echo 'helm: cannot install Helm (it needs micromamba); the test of the chart is SKIPPED'

bin/kubernetes/ready:
	micromamba create -q -y -p $(CURDIR)/$(@D) -c conda-forge kubernetes-server=1.34 kubernetes-helm=4 etcd >/dev/null || \
	  { echo 'cannot install Kubernetes and Helm from conda-forge: this needs micromamba'; exit 1; }
	@touch $@

kubernetes: bin/kubernetes/ready ## test the Helm chart on a Kubernetes control plane on loopback (installs it with micromamba)
	$(TEST) -count=1 -timeout 15m -tags kubernetes ./sim/kubernetes

nginx: ## install nginx into bin/nginx unless it is installed; if that fails, the tests of tunnels report SKIPPED
	@command -v nginx >/dev/null || test -x /usr/sbin/nginx || test -x bin/nginx/sbin/nginx || \
	  { command -v micromamba >/dev/null && micromamba create -q -y -p $(CURDIR)/bin/nginx -c conda-forge nginx >/dev/null; } || \
	  echo 'nginx: cannot install nginx (it needs micromamba); the tests of tunnels are SKIPPED'

e2e-build: build packages celery-env sdk/typescript/node_modules
	$(GO) test -c -vet=off -ldflags='-s -w' -tags e2e -o bin/chaos.test ./sim/chaos

# These end-to-end tests run the manual's commands, need an outside server, or are long drills.
SLOW_E2E = Works?AsShown|JoinsByURL|InEachSink|HelmChart|PrometheusExample|RestoreFromS3|SagasAndActors|CanariesSurvive|ArrayInState

# $(call e2e,GREP) runs the tests that a grep command selects. They often wait, so two run at a time.
e2e = cd sim/chaos && tests=$$(../../bin/chaos.test -test.list . | $1) && echo "$$tests" | xargs -n1 -P2 sh -c \
  'output=$$(../../bin/chaos.test $(SHORT:-short=-test.short) -test.timeout 60m -test.run "^$$0\$$" 2>&1); status=$$?; \
  echo "$$output" | grep -vx PASS; test $$status = 0'

e2e: e2e-build ## run the end-to-end tests on real processes
	@$(call e2e,grep -vE '$(SLOW_E2E)')
	$(TEST) $(SHORT) -timeout 30m -tags e2e $$($(GO) list -tags e2e ./sim/chaos/... | grep -v 'sim/chaos$$')

e2e-slow: e2e-build helm nginx ## run the manual's commands, the long drills, and the end-to-end tests against outside servers
	@$(call e2e,grep -E '$(SLOW_E2E)')

sdk/typescript/node_modules: sdk/typescript/package-lock.json
	@command -v npm >/dev/null || { echo 'the TypeScript tests are SKIPPED, Node.js is not installed'; exit 0; }; \
	cd sdk/typescript && npm ci --silent --no-audit --no-fund --ignore-scripts && touch node_modules

pytest-env: ## install pytest into bin/pytest; if that fails, the tests that need it report SKIPPED
	@test -x bin/pytest/bin/pytest || { python3 -m venv bin/pytest && bin/pytest/bin/pip install -q --disable-pip-version-check 'pytest<10'; } || \
	  echo 'pytest-env: cannot install pytest; tests that need it are SKIPPED'

PYTHON_TESTS = $(sort $(basename $(notdir $(wildcard sdk/python/tests/test_*.py))))
SLOW_PYTHON = test_fidelity test_reproduce

python: MODULES = $(filter-out $(SLOW_PYTHON),$(PYTHON_TESTS))
python: ## test the Python package, alone and against a node
python-slow: MODULES = $(SLOW_PYTHON)
python-slow: ## test `flowcli reproduce`, and compare crash tests with a node

# The tests start hundreds of programs that import the package but do not cache its bytecode.
python python-slow: build pytest-env
	python3 -m compileall -q sdk/python/elasticcode
	cd sdk/python/tests && PYTHONDONTWRITEBYTECODE=1 python3 -m unittest $(MODULES)

conformance: build celery-env ## check that every way to send a call gives the same guarantees
	python3 -B sdk/python/tests/conformance/test_conformance.py

# $(call example,NAME,VENV) starts a Python module in examples/NAME, with this clone's package and binaries.
example = cd examples/$1 && PYTHONPATH=$(CURDIR)/sdk/python FLOW_BIN=$(CURDIR)/bin MYPY_CACHE_DIR=$(CURDIR)/bin/$2/mypy-cache $(CURDIR)/bin/$2/bin/python -B -m
PYTEST = pytest -q -p no:cacheprovider -p elasticcode._pytest

bin/frameworks/ready: $(wildcard examples/shop/requirements*.txt)
	python3 -m venv bin/frameworks && bin/frameworks/bin/pip install -q --disable-pip-version-check -r examples/shop/requirements-dev.txt fastapi httpx && touch $@

frameworks: build packages bin/frameworks/ready ## run the Django and FastAPI guides, and test examples/shop (installs packages; Django needs PostgreSQL)
	FLOW_TEST_FRAMEWORKS=1 bin/frameworks/bin/python -B sdk/python/tests/test_frameworks.py
	bin/frameworks/bin/python -B -m unittest discover -s sdk/python/tests -p test_anyio.py

django: frameworks ## run `make frameworks`, and every feature in a Django project
	bin/frameworks/bin/python -B sdk/python/tests/test_projects.py EveryFeature.test_django
	bin/frameworks/bin/python -B sdk/python/tests/test_reproduce.py Frameworks.test_django
	export SHOP_DSN=dbname=unused; $(call example,shop,frameworks) mypy .

bin/agents/ready: sdk/python/tests/agent_tests/requirements.txt $(wildcard examples/support/requirements*.txt)
	python3 -m venv bin/agents && bin/agents/bin/pip install -q --disable-pip-version-check -r $< -r examples/support/requirements-dev.txt && touch $@

agents: build bin/agents/ready ## test MCP, the adapters for AI agents and examples/support (installs the frameworks; needs Python 3.11)
	bin/agents/bin/python -B -m pytest -q -p no:cacheprovider sdk/python/tests/agent_tests
	$(call example,support,agents) $(PYTEST)
	$(call example,support,agents) mypy .

celery-env: ## install Celery into bin/celery; if that fails, the tests that need it report SKIPPED
	@test -x bin/celery/bin/celery || { python3 -m venv bin/celery && \
	  bin/celery/bin/pip install -q --disable-pip-version-check celery==5.7.0 kombu==5.7.0 billiard==4.3.2 redis==8.2.1 packaging==26.4; } || \
	  echo 'celery-env: cannot install Celery; tests that need it are SKIPPED'

celery: build celery-env ## test Celery applications against a node
	@test -x bin/celery/bin/celery || { echo 'celery: SKIPPED, Celery is not installed'; exit 0; }; \
	bin/celery/bin/python3 -B sdk/python/tests/celery_tests/test_celery.py && \
	bin/celery/bin/python3 -B sdk/python/tests/test_projects.py Celery && \
	bin/celery/bin/python3 -B sdk/python/tests/test_reproduce.py Frameworks.test_celery

bin/redis/bin/redis-server:
	micromamba create -q -y -p $(CURDIR)/bin/redis -c conda-forge redis-server >/dev/null || \
	  { echo 'cannot install Redis: install redis-server or micromamba, or run `make packages` as root'; exit 1; }

celery-redis: build packages celery-env ## run the same Celery tasks on Flow and on Redis (installs Redis if it is missing)
	@command -v redis-server >/dev/null || $(MAKE) --no-print-directory bin/redis/bin/redis-server
	PATH="$$PATH:$(CURDIR)/bin/redis/bin" bin/celery/bin/python3 -B sdk/python/tests/celery_tests/test_redis.py

bin/data/ready: Makefile $(wildcard examples/prices/requirements*.txt)
	python3 -m venv bin/data && bin/data/bin/pip install -q --disable-pip-version-check 'numpy<2.5' 'pandas<3.2' 'polars<2.3' 'pyarrow<28' 'pydantic<3' -r examples/prices/requirements-dev.txt && touch $@

data: build bin/data/ready ## test arrays and tables against a node (installs numpy, pandas, polars, pyarrow and pydantic)
	bin/data/bin/python3 -B -m unittest discover -s sdk/python/tests/data_tests

prices: build bin/data/ready ## test examples/prices
	$(call example,prices,data) $(PYTEST)

bin/docs/ready: Makefile
	python3 -m venv bin/docs && bin/docs/bin/pip install -q --disable-pip-version-check 'mkdocs<2' mkdocs-material==9.8.3 mdx-truly-sane-lists==1.3 && touch $@

docs: bin/docs/ready ## build the manual as a website in bin/site; fails on a broken link or anchor
	NO_MKDOCS_2_WARNING=1 bin/docs/bin/python -B -m mkdocs build -f tools/site/mkdocs.yml
	@echo 'To read it, run: python3 -m http.server -b 127.0.0.1 -d bin/site'

docs-test: docs ui-browser ## test the manual's website in Chromium
	@for c in npm chromium; do command -v $$c >/dev/null || { echo "docs-test: SKIPPED, $$c is not installed"; exit 0; }; done; \
	$(MAKE) --no-print-directory ui/node_modules && cd ui && npx tsc -p test && node --test --test-reporter=spec node_modules/.test/test/site.js

bin/brokers/kafka/ready: sim/chaos/testdata/kafka/pom.xml
	mvn -q -B -f $< org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies -DoutputDirectory=$(CURDIR)/$(@D) || \
	  { echo 'cannot install Kafka: this needs Maven and Java 17 or later'; exit 1; }
	@touch $@

bin/brokers/rabbitmq/ready:
	micromamba create -q -y -p $(CURDIR)/$(@D) -c conda-forge rabbitmq-server=4 >/dev/null || \
	  { echo 'cannot install RabbitMQ from conda-forge: this needs micromamba'; exit 1; }
	@touch $@

bin/brokers/python/ready:
	python3 -m venv $(@D) && $(@D)/bin/pip install -q --disable-pip-version-check 'moto[sqs]<6' flask flask-cors django 'psycopg[binary]' 'sqlalchemy[asyncio]' && touch $@

brokers: build packages ## test sources and publishing against Kafka, RabbitMQ, moto's SQS and PostgreSQL (installs them)
	@$(MAKE) --no-print-directory -j3 bin/brokers/kafka/ready bin/brokers/rabbitmq/ready bin/brokers/python/ready
	$(TEST) $(SHORT) -count=1 -timeout 60m -tags e2e,brokers -run '^TestReal' ./sim/chaos

wheel: ## build the Python wheels into bin/ for `pip install` (needs only python3)
	@mkdir -p bin
	cd sdk/python && PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=build python3 -c 'import backend; print("bin/" + backend.build_wheel("../../bin"))'
	cd sdk/pyfi && python3 -Bc 'import pyfi_backend as b; print("bin/" + b.PYFI.build_wheel("../../bin"))'

chaos: build packages ## run the binaries under random faults for CHAOS_TIME (10m); set CHAOS_SEED to repeat a run
	CHAOS_TIME=$${CHAOS_TIME:-10m} $(GO) test -count=1 -timeout 2h -tags e2e -v -run '^TestChaos' ./sim/chaos/

lint: lint-known ui-check lint-new ## run gofmt, vet, golangci-lint, ruff, mypy and tsc

lint-known: check-generated lint-python
	@test -z "$$(gofmt -l $$(git ls-files '*.go'))" || { gofmt -l $$(git ls-files '*.go'); echo 'run gofmt -w on these files'; exit 1; }
	$(GO) vet ./...
	$(GO) mod tidy -diff

# The linters' versions are fixed, so that a new rule cannot break the build.
bin/lint-go/golangci-lint: Makefile
	GOBIN=$(CURDIR)/$(@D) GOFLAGS=-trimpath $(COMPILE) install -ldflags='-s -w' github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.15.0 && touch $@

# Only code that is newer than the first release is linted. Git must detect every rename since then.
lint-new: bin/lint-go/golangci-lint
	@git cat-file -e ceac4a4^{commit} || { echo 'lint-new needs the full history: run git fetch --unshallow'; exit 1; }
	GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=diff.renameLimit GIT_CONFIG_VALUE_0=10000 $< run --timeout 30m ./...
	cd tools && ../$< run --timeout 30m ./...

bin/lint/bin/mypy: Makefile
	python3 -m venv bin/lint && bin/lint/bin/pip install -q --disable-pip-version-check ruff==0.17.8 mypy==2.5.0 typing_extensions && touch $@

# The targets django and agents type-check the other two examples, because they install their packages.
lint-python: bin/lint/bin/mypy bin/data/ready
	bin/lint/bin/ruff check -q examples/prices examples/shop examples/support
	bin/lint/bin/ruff format -q --check examples/prices examples/shop examples/support
	$(call example,prices,data) mypy .
	cd sdk/python && ../../bin/lint/bin/ruff check -q --config pyproject.toml ../../tools/site
	cd sdk/python && ../../bin/lint/bin/ruff check -q . && ../../bin/lint/bin/ruff format -q --check . && ../../bin/lint/bin/mypy

generate: ## regenerate the Go code of messages/*.proto and the web UI's types
	cd tools && $(GO) run ./genproto
	$(GO) run ./ui/types
	python3 -B sdk/python/build/reference.py
	python3 -B sdk/python/tests/conformance/page.py

check-generated: ## fail if generated code is out of date
	cd tools && $(GO) run ./genproto -check

fuzz: ## run each fuzz target for FUZZTIME (10s)
	@for target in $$(grep -rlE '^func Fuzz' --include='*_test.go' . | xargs -n1 dirname | sort -u); do \
	  for f in $$(grep -hoE '^func Fuzz[A-Za-z0-9_]+' $$target/*_test.go | cut -d' ' -f2); do \
	    $(GO) test $$target -run '^$$' -fuzz "^$$f$$" -fuzztime $${FUZZTIME:-10s} || exit 1; done; done

ui: ui/node_modules ## build the web UI into ui/dist (needs Node.js)
	cd ui && npm run --silent build

# The touch keeps node_modules newer than the lock file.
ui/node_modules: ui/package-lock.json
	cd ui && npm ci --silent --no-audit --no-fund && touch node_modules

ui-check: ## type-check the web UI and the Node.js runtime; reports SKIPPED without Node.js
	@command -v npm >/dev/null || { echo 'ui-check: SKIPPED, Node.js is not installed'; exit 0; }; \
	$(MAKE) --no-print-directory ui/node_modules && cd ui && npm run --silent check && npx tsc -p ../internal/worker/nodejs

ui-browser:
	@if command -v chromium >/dev/null || [ "$$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then exit 0; fi; \
	echo 'installing chromium'; { apt-get update -qq && apt-get install -y -qq --no-install-recommends chromium chromium-headless-shell >/dev/null; } || \
		echo 'ui-browser: cannot install chromium; tests that need it are SKIPPED'

ui-test: build ui-browser ## test the web UI in Chromium against a real node
	@for c in npm chromium git python3; do command -v $$c >/dev/null || { echo "ui-test: SKIPPED, $$c is not installed"; exit 0; }; done; \
	$(MAKE) --no-print-directory ui/node_modules && cd ui && SIZES=$${SIZES-$(if $(SHORT),,5000x1000000)} npm run --silent test

ui-accessibility: build ui-browser ## check every page of the web UI with axe, in both themes and at four widths
	@for c in npm chromium; do command -v $$c >/dev/null || { echo "ui-accessibility: SKIPPED, $$c is not installed"; exit 0; }; done; \
	$(MAKE) --no-print-directory ui/node_modules && cd ui && npx tsc -p test && node --test --test-reporter=spec node_modules/.test/test/accessibility.js

bin/postgres/ready:
	micromamba create -q -y -p $(CURDIR)/$(@D) -c conda-forge postgresql >/dev/null || \
	  { echo 'cannot install PostgreSQL: install micromamba, or run `make packages` as root'; exit 1; }
	@touch $@

editor-test: build packages ui-browser ## build a workflow in Chromium, and run it against PostgreSQL (installs PostgreSQL if it is missing)
	@for c in npm chromium; do command -v $$c >/dev/null || { echo "editor-test: SKIPPED, $$c is not installed"; exit 0; }; done; \
	{ ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1 || $(MAKE) --no-print-directory bin/postgres/ready; } && \
	$(MAKE) --no-print-directory ui/node_modules && cd ui && npx tsc -p test && node --test --test-reporter=spec node_modules/.test/test/import-orders.js

ui-pictures: build ## regenerate the screenshots of the README and docs/guides/web-ui.md
	$(MAKE) --no-print-directory ui/node_modules && cd ui && npm run --silent pictures

demo: build ## run calls on three nodes and kill one halfway through
	$(GO) run ./sim/chaos/demo

failover: build ## kill, suspend and partition nodes and print the recovery times; ONLY=two runs one drill
	$(GO) run ./sim/chaos/failover $(if $(ONLY),--only $(ONLY))

image: build ## build the container image as an OCI layout in bin/image (needs mmdebstrap and umoci)
	deploy/image.sh bin/image

image-test: image ## run the quickstart in that image with the node as PID 1 (needs root)
	deploy/image-test.sh bin/image

release-data: build ## save this build's data in sim/chaos/testdata/releases/VERSION, which later builds must open
	$(TEST) -count=1 -tags e2e -run '^TestReleasedDataOpenWhole$$' ./sim/chaos -args -release $(or $(VERSION),$(error name the release: make release-data VERSION=TAG))

# The notices include the licenses of the npm packages in the web UI.
dist: ui/node_modules ## build release archives into bin/dist (needs npm); PLATFORMS='linux/amd64 darwin/arm64' selects some
	rm -rf bin/dist
	$(COMPILE) run ./cmd/dist -out bin/dist -version '$(REVISION)' -time $$(git log -1 --format=%ct) -ldflags '$(LDFLAGS)' $(PLATFORMS)

bench: build ## measure throughput and latency, with the disk's own rate for comparison
	$(GO) run ./cmd/bench

clean: ## remove the build output
	rm -rf bin
