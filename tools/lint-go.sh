#!/usr/bin/env bash
# Checks the Go code. `make lint-go` installs the linter and runs this script in the root of the checkout.
set -euo pipefail

# Only code that is newer than the first release is linted. Git must detect every rename since then.
first=ceac4a4
git cat-file -e "$first^{commit}" || { echo 'this needs the full history: run git fetch --unshallow'; exit 1; }
export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=diff.renameLimit GIT_CONFIG_VALUE_0=10000
export GOGC=400 GOMEMLIMIT=6GiB
export GOLANGCI_LINT_CACHE=$LINT_CACHE/go
root=$PWD status=0
unchecked=$(git diff -M --diff-filter=A --name-only $first -- '*.go' ':!*/testdata/*')

# files PACKAGE... prints the files that the current build configuration includes.
files() {
  go list -e -f '{{$dir := .Dir}}
    {{- range .GoFiles}}{{$dir}}/{{println .}}{{end}}
    {{- range .TestGoFiles}}{{$dir}}/{{println .}}{{end}}
    {{- range .XTestGoFiles}}{{$dir}}/{{println .}}{{end}}' "$@" | sed "s|^$root/||"
}
checked() { unchecked=$(grep -vxFf <(echo "$1") <<<"$unchecked" || true); }
# packages prints the folders of the unchecked files among its input.
packages() { { grep -xFf <(echo "$unchecked") || true; } | sed 's|^|./|; s|/[^/]*$||' | sort -u; }
lint() { "$root/bin/env/programs/bin/golangci-lint" run --allow-parallel-runners --show-stats=false "$@" || status=1; }

if git ls-files -z '*.go' | xargs -0 gofmt -l | grep .; then echo 'run gofmt -w on these files'; status=1; fi
go mod tidy -diff || status=1
go mod tidy -C sdk/go/flownode -diff || status=1
go run -C tools ./genproto -check || status=1

# These tags only add files, so one run covers them all.
tags=e2e,kubernetes,grpcnotrace
lint --build-tags $tags ./...
# The linter includes vet, whose findings also count in older code. This run only reads the cache.
if lint --build-tags $tags --new-from-rev= --uniq-by-line=false ./... | grep '(govet)$'; then status=1; fi
checked "$(files -tags $tags ./...)"

# The portable node replaces files in three packages. It leaves the helpers of Linux's code unused.
portable=(./internal/worker ./internal/code/diskcache ./internal/api/guard)
lint --build-tags portable,grpcnotrace --disable unused "${portable[@]}"
checked "$(files -tags portable,grpcnotrace "${portable[@]}")"

for module in tools sdk/go sdk/go/flownode sdk/conformance/{,isolation/,tables/,tenants/}go examples/orders; do
  cd $module
  lint ./...
  checked "$(files ./...)"
  cd "$root"
done

# The Go SDK's client also runs on Windows. Its files are named, as below.
cd sdk/go
for package in ./internal/{api,wire}; do
  names=$(GOOS=windows files $package | grep -v _test.go$)
  lint --disable unused ${names//sdk\/go\//}
  checked "$names"
done
cd "$root"

# The other configurations replace files. Compiling every dependency for each would take minutes, so
# a package's files are named instead. Go then ignores their constraints, and uses Linux's dependencies.
# A stub leaves the helpers of the real code unused.
for configuration in GOFLAGS=-tags=plant,race GOOS=windows GOOS=darwin; do
  for package in $(export $configuration; files ./... | packages); do
    names=$(export $configuration; files "$package")
    names=$(grep -xFf <(echo "$unchecked") <<<"$names" | grep _test.go$ || grep -v _test.go$ <<<"$names")
    lint --disable unused $names
    checked "$names"
  done
done

# The simulated node needs its own dependencies. sim/build has compiled them with these flags.
# The linter does not support -modfile, so a workspace repeats that file's replacement.
export GOOS=wasip1 GOARCH=wasm GOFLAGS+=" -gcflags=all=-dwarf=false" GOWORK=$root/bin/wasm.work
{ grep -E '^(go|replace) ' "${XDG_CACHE_HOME:-$HOME/.cache}/elasticflow-sim/build/go.mod"; echo 'use ..'; } >"$GOWORK"
simulated=$(files ./... | packages)
lint --disable unused --tests=false $simulated
checked "$(files $simulated | grep -v _test.go$)"

if [ "$unchecked" ]; then printf 'no build configuration in %s includes these files:\n%s\n' "$0" "$unchecked"; status=1; fi
exit $status
