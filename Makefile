# Run `make` without arguments to list the targets.

GO      ?= go
# tools/go has the settings of the build. Everything that make starts inherits them.
export CGO_ENABLED := $(shell GO='$(GO)' sh tools/go env CGO_ENABLED)
export GOFLAGS := $(shell GO='$(GO)' sh tools/go env GOFLAGS)
# The compiler and linker take about a fifth less time when they collect garbage less often.
COMPILE  = GOGC=400 $(GO)
# The first build is the longest, so each of its processes collects none until it has 2 GiB.
BUILD    = GOGC=off GOMEMLIMIT=2GiB python3 tools/progress.py $(GO) build -v
REVISION = $(shell cat VERSION)+$(shell git describe --always --dirty --exclude '*' 2>/dev/null || echo dev)
LDFLAGS  = -s -w -X github.com/elasticcode/flow/messages.Version=$(REVISION)

# With -short, tests skip their larger sizes, extra seeds and long drills.
SHORT  = $(if $(filter long,$(MAKECMDGOALS)),,-short)
STAGES = $(GO) build -C tools -o ../bin/ ./stages && exec bin/stages $(SHORT) $(CI_FLAGS) -only '$(value ONLY)'

.PHONY: help build install demo test check long test-root stages lint sim generate ui docs bench wheel dist clean
.PHONY: suites packages sim-mutations chaos failover fuzz ui-pictures image image-test release-data

help:
	@awk -F':.*## ' '/^[a-z0-9-]+:.*## /{printf "  %-10s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build: programs bin/sim ## build bin/node, bin/flowcli and bin/sim

# The programs embed Babel's parser, which is not committed.
BABEL = python3 internal/code/nodejs/babel/download.py

.PHONY: babel programs bin/sim
babel:
	@$(BABEL)
programs: babel
	$(BUILD) -ldflags '$(LDFLAGS)' -o bin/ ./cmd/node ./cmd/flowcli
bin/sim:
	$(BUILD) -ldflags '$(LDFLAGS)' -o bin/ ./cmd/sim

PREFIX ?= $(HOME)/.local
install: programs ## install flow-node and flowcli into PREFIX/bin, with the aliases flow, pyfi and (if unused) node
	umask 022 && mkdir -p $(PREFIX)/bin
	install bin/node $(PREFIX)/bin/flow-node
	install bin/flowcli $(PREFIX)/bin/flowcli
	@other=$$(command -v node); case "$$other" in ''|$(PREFIX)/bin/node) \
	  if [ -z "$$other" ] || [ "$$(readlink $$other)" = flow-node ] || $$other --help 2>/dev/null | grep -q 'network that runs functions'; then \
	    ln -sf flow-node $(PREFIX)/bin/node; fi;; \
	*) echo "node is already $$other, so this program is installed only as flow-node";; esac
	ln -sf flowcli $(PREFIX)/bin/flow
	ln -sf flowcli $(PREFIX)/bin/pyfi

demo: programs ## run calls on three nodes and kill one halfway through
	$(GO) run ./sim/chaos/demo

test: ## run the core's unit tests, and one journey through each main feature
check: ## run the other tests: more unit tests, drills, browsers, outside servers, linters and the simulator
long: ## run test and check with every size, seed and drill; use it before a release
sim: ## replay the saved runs of the deterministic simulator

# `make test check` is one run, so no CPU is idle while the last jobs of a suite finish.
SUITES = test check long test-root sim
$(SUITES): suites
	@:
# The first build prints its progress, except in CI, where a stage measures it.
suites: $(if $(CI_FLAGS),,programs)
	@$(STAGES) $(filter $(SUITES),$(MAKECMDGOALS))

stages: ## list the stages of the tests; `make STAGE [ONLY=REGEXP]` runs one
	@$(STAGES) list

# Any other target is a stage of tools/stages.
.DEFAULT:
	@$(STAGES) $@

lint: ## run gofmt, vet, golangci-lint, ruff, mypy and tsc
	@$(STAGES) lint-go lint-python lint-ui

generate: ## regenerate the Go code of messages/*.proto and the web UI's types
	cd tools && $(GO) run ./genproto
	$(GO) run ./ui/types
	$(GO) test -run '^TestPackagesHaveTheVersion$$' ./internal/repotest -set-version
	cd sdk/go/flownode && $(GO) mod tidy
	$(GO) run ./internal/code/gosdk/pack
	python3 -B sdk/python/build/reference.py
	python3 -B sdk/python/tests/conformance/page.py

ui: ui/node_modules ## build the web UI into ui/dist (needs Node.js)
	cd ui && npm run --silent build

docs: python-env ## build the manual as a website in bin/site; fails on a broken link or anchor
	NO_MKDOCS_2_WARNING=1 bin/env/python/bin/python -B -m mkdocs build -f tools/site/mkdocs.yml
	@echo 'To read it, run: python3 -m http.server -b 127.0.0.1 -d bin/site'

bench: programs ## measure throughput and latency, with the disk's own rate for comparison
	$(GO) run ./cmd/bench

wheel: ## build the Python wheels into bin/ for `pip install` (needs only python3)
	@mkdir -p bin
	cd sdk/python && PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=build python3 -c 'import backend; print("bin/" + backend.build_wheel("../../bin"))'
	cd sdk/pyfi && python3 -Bc 'import pyfi_backend as b; print("bin/" + b.PYFI.build_wheel("../../bin"))'

# The notices include the licenses of the npm packages in the web UI.
dist: ui/node_modules ## build release archives and wheels into bin/dist (needs npm); PLATFORMS='linux/amd64 darwin/arm64' selects some
	$(BABEL) --required
	rm -rf bin/dist
	$(COMPILE) run ./cmd/dist -out bin/dist -version '$(REVISION)' -time $$(git log -1 --format=%ct) -ldflags '$(LDFLAGS)' $(PLATFORMS)

clean: ## remove the build output
	rm -rf bin

# The manual describes the targets below where they are needed.

# As root on Debian, install the programs that some tests need.
PACKAGES = chromium chromium-headless-shell curl iproute2 lsof nftables nginx-light openssl pgbouncer postgresql procps prometheus python3-venv redis-server strace util-linux
packages:
	@test "$$(dpkg -s $(PACKAGES) 2>/dev/null | grep -c 'ok installed')" = $(words $(PACKAGES)) || \
	  { apt-get update -qq && RUNLEVEL=1 apt-get install -y -qq --no-install-recommends $(PACKAGES) >/dev/null; }

# The touch keeps node_modules newer than the lock file.
%/node_modules: %/package-lock.json
	cd $* && npm ci --silent --no-audit --no-fund --ignore-scripts && touch node_modules

# The node that bin/sim runs, and the same node with injectable bugs. Go's cache decides what to compile.
.PHONY: bin/node.wasm bin/plants.wasm
bin/node.wasm bin/plants.wasm: babel
	$(COMPILE) run ./sim/build $(if $(findstring plants,$@),-tags plant) -o $@

# Inject each known bug and check that the simulator finds it.
sim-mutations: bin/plants.wasm
	$(GO) run -tags plant,grpcnotrace ./sim/mutations

chaos: programs ## run nodes under random faults for CHAOS_TIME (10m); CHAOS_SEED repeats a run
	CHAOS_TIME=$${CHAOS_TIME:-10m} $(GO) test -count=1 -timeout 2h -tags e2e,grpcnotrace -v -run '^TestChaos' ./sim/chaos/

failover: programs ## kill, suspend and partition nodes, and print the recovery times; ONLY=two runs one drill
	$(GO) run ./sim/chaos/failover $(if $(ONLY),--only $(ONLY))

# Run each fuzz target for FUZZTIME (10s).
fuzz:
	@for target in $$(grep -rlE '^func Fuzz' --include='*_test.go' . | xargs -n1 dirname | sort -u); do \
	  for f in $$(grep -hoE '^func Fuzz[A-Za-z0-9_]+' $$target/*_test.go | cut -d' ' -f2); do \
	    $(GO) test $$target -run '^$$' -fuzz "^$$f$$" -fuzztime $${FUZZTIME:-10s} || exit 1; done; done

# Regenerate the screenshots of the README and docs/guides/web-ui.md.
ui-pictures: build ui/node_modules
	cd ui && npm run --silent pictures

# Build the container image as an OCI layout in bin/image (needs mmdebstrap and umoci).
image: programs
	deploy/image.sh bin/image

# Run the quickstart in that image with the node as PID 1 (needs root).
image-test: image
	deploy/image-test.sh bin/image

# Save this build's data in sim/chaos/testdata/releases, which later builds must open.
release-data: build
	$(GO) test -count=1 -tags e2e,grpcnotrace -run '^TestReleasedData(OpenWhole|OfKilledClustersOpen)$$' ./sim/chaos -args -release $(or $(VERSION),$(error name the release: make release-data VERSION=TAG))
	cat VERSION >> sim/chaos/testdata/releases/VERSIONS
