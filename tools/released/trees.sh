#!/usr/bin/env bash
# Creates two checkouts in bin/released-trees. Both have this build's node, and the last release's tests, manual and examples.
# "old" has the release's clients, and "new" has this build's.
set -euo pipefail
root=$PWD release=$PWD/bin/env/release trees=$PWD/bin/released-trees
objects=$(realpath "$(git rev-parse --git-path objects)")
programs=(README.md docs examples sdk/python/tests sdk/typescript/tests sim/{chaos,features}/testdata)

rm -rf "$trees"
mkdir -p "$trees"/{old,new}/bin/env
tar -cC "$release" --exclude ./bin . | tar -xC "$trees/old"
git ls-files -z --cached --others --exclude-standard -- . "${programs[@]/#/:!}" | tar -c --null --ignore-failed-read -T - | tar -xC "$trees/new"
tar -cC "$release" "${programs[@]}" | tar -xC "$trees/new"
# This wrapper runs a file in internal/, whose path can differ between releases.
cp -r sdk/python/tests/quick_uv "$trees/new/sdk/python/tests"
cp "$release/bin/flowcli" "$trees/old/bin"
cp bin/flowcli "$trees/new/bin"

# The release's upgrade tests start from the release before it. No quick job needs that one.
if [ -z "${SHORT-}" ]; then
  previous=$(cat "$release/sim/chaos/testdata/releases/LATEST")
  git archive --prefix previous/ "$previous" | tar -xC "$trees"
  go build -C "$trees/previous" -ldflags "-s -w -X github.com/elasticcode/flow/messages.Version=$previous" -o bin/ ./cmd/node ./cmd/flowcli
fi

# The release's examples need its versions of npm packages. A project from flowcli init needs those of its flowcli.
libraries=sdk/conformance/libraries/nodejs
NODE_EXTRA_CA_CERTS=$NPM_CERTIFICATES make -sC "$trees/old" {sdk/typescript,$libraries}/node_modules
ln -s "$trees/old/$libraries/node_modules" "$trees/new/$libraries/"
ln -s "$root/sdk/typescript/node_modules" "$trees/new/sdk/typescript/"

for tree in "$trees"/{old,new}; do
  cd "$tree"
  # The conformance tests read an earlier release with git archive.
  git init -q
  echo "$objects" >.git/objects/info/alternates
  git apply --allow-empty "$root/tools/released/tests.patch"
  # The release's harnesses query their nodes with another home directory, so they need an upgrade step.
  ln "$root/bin/node" bin/node.real
  printf '#!/bin/bash\nFLOW_LOCAL_TRUST=${FLOW_LOCAL_TRUST-true} exec -a "$0" %q "$@"\n' "$tree/bin/node.real" >bin/node
  chmod +x bin/node
  ln -s "$release/bin/features.test" bin/
  ln -s "$root"/bin/env/{basic,python,programs,kafka} bin/env/
  ln -s "$trees/previous" bin/env/release
  ln -s "$root/sdk/typescript/vitest/node_modules" sdk/typescript/vitest/
  python3 -m compileall -q sdk/python/elasticcode
done
