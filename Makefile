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

.PHONY: help long build sim sim-worlds sim-planted sim-mutations install test test-root check stages unit unit-build race packages helm kubernetes pytest-env python conformance data celery celery-env celery-redis frameworks django wheel lint-python e2e chaos e2e-0 e2e-1 lint lint-new generate check-generated ui ui-check ui-browser ui-test ui-pictures fuzz demo failover image image-test release-data dist bench clean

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

test: build packages ui-browser ## run the unit, Python, end-to-end and browser tests
	@$(MAKE) --no-print-directory -o build -j2 unit-build stages STAGES='python conformance data celery e2e ui-test unit'
	@echo 'All tests passed. `make check` runs the linters, the race detector and the simulator.'

# These packages have tests that isolate workers, limit them with cgroups, or create firewalls.
NEED_ROOT = ./cmd/node ./internal/worker ./sim/chaos/firewall
# These end-to-end tests mount small disks, or check what a node does differently as root.
NEED_ROOT_E2E = FullDisk|DiskWithoutAByte|MostDisksHaveRoom|BehindAFirewall|RunsOnAWorkerNode

test-root: build packages ## as root, run the tests that `make test` skips for an ordinary user
	@test "$$(id -u)" = 0 || { echo 'test-root: run this target as root'; exit 1; }
	$(TEST) $(SHORT) -count=1 -timeout 30m -tags e2e $(NEED_ROOT)
	$(TEST) $(SHORT) -count=1 -timeout 30m -tags e2e -run '$(NEED_ROOT_E2E)' ./sim/chaos

check: ## run the linters, the race detector, the simulator, and the tests against Redis, Django and Kubernetes (slow)
	@$(MAKE) --no-print-directory stages STAGES='lint race sim celery-redis django kubernetes'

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
test unit race python conformance data celery celery-env celery-redis e2e ui-test: export PATH := $(shell python3 -c 'import os, sys; print(os.path.dirname(sys.executable))'):$(PATH)
endif

# With -short, tests skip their larger sizes, extra seeds and long drills.
SHORT = -short
# `make lint` runs vet. Binaries without symbols link twice as fast, and panics still show line numbers.
# Many tests mostly wait, so four packages run concurrently.
TEST = $(GO) test -p 4 -vet=off -ldflags='-s -w'

long: ## run `make test` and `make check` with every size, seed and drill; use it before a release
	$(MAKE) test check frameworks SHORT=

unit: ## run the unit tests of every package
	$(TEST) $(SHORT) -timeout 30m ./...

RACED = actors internal/api client cluster raftstore internal/worker
HAS_CC = $(shell command -v $$($(GO) env CC) 2>/dev/null)

# A rare SIGSEGV in the race detector inside a synctest bubble is a toolchain bug (golang/go issue 78156).
# Worker watchdogs run the test binary, so the detector's one-second sleep at exit would look like a hung worker.
race: ## test the concurrent packages with the race detector (needs a C compiler)
	@$(if $(HAS_CC),set -x; export CGO_ENABLED=1; $(COMPILE) list -race -test -deps -export $(RACED:%=./%/...) >/dev/null && GORACE=atexit_sleep_ms=0 $(TEST) -race -short -timeout 30m $(RACED:%=./%/...),echo 'race: SKIPPED, no C compiler is installed')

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

# These tests mostly wait for nodes, so they run as two concurrent halves.
e2e: build packages helm celery-env sdk/typescript/node_modules ## run the end-to-end tests on real processes
	$(GO) test -c -vet=off -ldflags='-s -w' -tags e2e -o bin/chaos.test ./sim/chaos
	@$(MAKE) --no-print-directory -j2 --output-sync=target e2e-0 e2e-1
	$(TEST) $(SHORT) -timeout 30m -tags e2e $$($(GO) list -tags e2e ./sim/chaos/... | grep -v 'sim/chaos$$')

sdk/typescript/node_modules: sdk/typescript/package-lock.json
	@command -v npm >/dev/null || { echo 'the TypeScript tests are SKIPPED, Node.js is not installed'; exit 0; }; \
	cd sdk/typescript && npm ci --silent --no-audit --no-fund --ignore-scripts && touch node_modules

e2e-0 e2e-1:
	@cd sim/chaos && half=$$(../../bin/chaos.test -test.list . | awk 'NR % 2 == $(@:e2e-%=%)' | paste -sd '|') && \
	  ../../bin/chaos.test $(SHORT:-short=-test.short) -test.timeout 60m -test.run "^($$half)$$"

pytest-env: ## install pytest into bin/pytest; if that fails, the tests that need it report SKIPPED
	@test -x bin/pytest/bin/pytest || { python3 -m venv bin/pytest && bin/pytest/bin/pip install -q --disable-pip-version-check 'pytest<10'; } || \
	  echo 'pytest-env: cannot install pytest; tests that need it are SKIPPED'

python: build pytest-env ## test the Python package, alone and against a node
	PYTHONDONTWRITEBYTECODE=1 python3 -m unittest discover -s sdk/python/tests

conformance: build celery-env ## check that every way to send a call gives the same guarantees
	python3 -B sdk/python/tests/conformance/test_conformance.py

bin/frameworks/ready:
	python3 -m venv bin/frameworks && bin/frameworks/bin/pip install -q --disable-pip-version-check django 'psycopg[binary]' fastapi httpx && touch $@

frameworks: build bin/frameworks/ready ## run the Django and FastAPI guides (installs packages; Django needs PostgreSQL)
	FLOW_TEST_FRAMEWORKS=1 bin/frameworks/bin/python -B sdk/python/tests/test_frameworks.py
	bin/frameworks/bin/python -B -m unittest discover -s sdk/python/tests -p test_anyio.py

django: build bin/frameworks/ready ## run every feature in a Django project (installs packages)
	bin/frameworks/bin/python -B sdk/python/tests/test_projects.py EveryFeature.test_django

celery-env: ## install Celery into bin/celery; if that fails, the tests that need it report SKIPPED
	@test -x bin/celery/bin/celery || { python3 -m venv bin/celery && \
	  bin/celery/bin/pip install -q --disable-pip-version-check celery==5.7.0 kombu==5.7.0 billiard==4.3.2 redis==8.2.1 packaging==26.4; } || \
	  echo 'celery-env: cannot install Celery; tests that need it are SKIPPED'

celery: build celery-env ## test Celery applications against a node
	@test -x bin/celery/bin/celery || { echo 'celery: SKIPPED, Celery is not installed'; exit 0; }; \
	bin/celery/bin/python3 -B sdk/python/tests/celery_tests/test_celery.py && \
	bin/celery/bin/python3 -B sdk/python/tests/test_projects.py Celery

bin/redis/bin/redis-server:
	micromamba create -q -y -p $(CURDIR)/bin/redis -c conda-forge redis-server >/dev/null || \
	  { echo 'cannot install Redis: install redis-server or micromamba, or run `make packages` as root'; exit 1; }

celery-redis: build packages celery-env ## run the same Celery tasks on Flow and on Redis (installs Redis if it is missing)
	@command -v redis-server >/dev/null || $(MAKE) --no-print-directory bin/redis/bin/redis-server
	PATH="$$PATH:$(CURDIR)/bin/redis/bin" bin/celery/bin/python3 -B sdk/python/tests/celery_tests/test_redis.py

bin/data/ready: Makefile
	python3 -m venv bin/data && bin/data/bin/pip install -q --disable-pip-version-check 'numpy<2.5' 'pandas<3.2' 'polars<2.3' 'pyarrow<28' 'pydantic<3' && touch $@

data: build bin/data/ready ## test arrays and tables against a node (installs numpy, pandas, polars, pyarrow and pydantic)
	bin/data/bin/python3 -B -m unittest discover -s sdk/python/tests/data_tests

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

lint-python: bin/lint/bin/mypy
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
