#!/usr/bin/env bash
# Checks the Python code. `make lint-python` installs the linters and runs this script in the root of the checkout.
set -euo pipefail

PATH=$ROOT/bin/env/python/bin:$PATH
export RUFF_CACHE_DIR=$LINT_CACHE/ruff PYTHONDONTWRITEBYTECODE=1
status=0

# These files are older than the first release, ceac4a4, so they are exempt. They are listed because
# some have changed too much for git to detect that they were moved.
old=(
  cmd/flowcli/commands/call/adaptor.py
  examples/processors/pyfi/processors/{needs_package,sample}.py
  internal/code/python/declared.py
  internal/worker/python/{runner,flow_runner/parser}.py
)
git ls-files --error-unmatch "${old[@]}" >/dev/null

# Every other file is linted, unless it is test data. Tests need no annotations, so mypy skips them.
files=$(git ls-files --cached --others --exclude-standard --deduplicate '*.py' '*.pyi' |
  grep -v /testdata/ | grep -vxFf <(printf '%s\n' "${old[@]}"; git ls-files --deleted))
sources=$(grep -vE '^sdk/conformance/|/tests?/|/(test_[^/]*|conftest)\.py$' <<<"$files")

# types NAME ARGUMENT... runs mypy with the cache NAME.
types() { mypy --no-error-summary --cache-dir "$LINT_CACHE/$1" "${@:2}"; }

# Each file gets the nearest settings, which are at least those of ruff.toml.
ruff check -q $files || status=1
ruff format -q --check $files || status=1

(cd sdk/python; types sdk --no-site-packages) || status=1
sources=$(grep -vE '^sdk/python/(elasticcode|pyfi/client|pyfi/db)/' <<<"$sources")

for project in $(dirname examples/*/pyproject.toml); do
  names=$(sed -n "s|^$project/||p" <<<"$sources")
  (cd "$project"; PYTHONPATH=$ROOT/sdk/python SHOP_DSN=dbname=unused types "${project#*/}" $names) || status=1
  sources=$(grep -v "^$project/" <<<"$sources")
done

# A worker imports the Python package as flow_runner.bundled.
mkdir -p "$LINT_CACHE/path/flow_runner"
ln -sfn "$ROOT/sdk/python/elasticcode" "$LINT_CACHE/path/flow_runner/bundled"
MYPYPATH=$LINT_CACHE/path:sdk/python types rest --config-file tools/mypy.ini $sources || status=1

# Unit tests check the other generated files. The test of this page is in a stage that CI can defer.
PYTHONPATH=sdk/python/tests/conformance python3 -c 'import page, sys
if page.PAGE.read_text("utf-8") != page.render(): sys.exit(f"{page.PAGE} is out of date: run `make generate`")' || status=1

exit $status
