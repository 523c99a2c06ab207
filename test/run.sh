#!/bin/sh
# Runs one tier of the tests and installs what is missing for it: run.sh quick|hosts|long [FILTER...]
#
# The tiers are `npm test`, `npm run test:hosts` and `npm run test:suite`; tiers.ts says which files each has. With filters,
# only the test files whose path contains one of them run. Without filters, `quick` begins with the static checks.
#
# As root on Debian it installs the packages that the tests against a real Docker Engine need; the tests start a private
# engine of their own and leave a running one alone. Where that cannot be had, it says what is missing and leaves those
# tests out; with CI=true it fails instead.
#
# `long` takes the name of a suite before the filters, and suites/main.ts runs it.
#
# SHOAL_TEST_REPORTS names a directory for the reports; without it they go to a temporary one.
set -u
cd "$(dirname "$0")/.." || exit 1
. deploy/quickstart/modules.sh
. test/programs.sh

tier=${1:?usage: run.sh quick|hosts|long [FILTER...]}
shift
export SHOAL_TEST_TIER="$tier"

if [ "$tier" = long ]; then
  install_modules || exit 1
  exec node test/suites/main.ts "$@"
fi

engine_projects='integration e2e'
other_projects='tidy unit conformance sim'

# left_out TEXT: says it now, and again in the summary.
left_out() {
  loud "LEFT OUT: $*"
  say "LEFT OUT: $*" >>"$reports/left-out.txt"
}

# run_part NAME COMMAND...: runs the command and records its exit code and time for summary.ts.
run_part() {
  part=$1
  shift
  say "== $part"
  started=$(date +%s)
  SHOAL_TEST_REPORT="$reports/$part.json" "$@"
  say "$part $? $(($(date +%s) - started))" >>"$reports/parts.txt"
}

# run_project NAME [FILTER...]: runs the project and its part NAME-alone. Does nothing if they have no matching file in this tier.
run_project() {
  project=$1
  shift
  printf '%s\n' "$files" | grep -q "^\[$project[]-]" || return 0
  run_part "$project" vitest run --project "$project*" '--tagsFilter=!long' --reporter=default --reporter=./test/reporter.ts "$@"
}

reports=${SHOAL_TEST_REPORTS:-}
if [ -z "$reports" ]; then
  reports=$(mktemp -d)
  trap 'rm -rf "$reports"' EXIT
fi

prepare_engine
install_modules || exit 1
if [ -n "$lacking" ] && [ "${CI:-}" = true ]; then
  loud "$lacking"
  exit 1
fi

: >"$reports/parts.txt"
: >"$reports/left-out.txt"
files=$(NO_COLOR=1 vitest list --filesOnly "$@") || exit 1
if [ "$tier" = quick ] && [ $# -eq 0 ]; then
  for check in types lint format unused; do run_part "check:$check" npm run --silent "check:$check"; done
fi
for project in $other_projects; do run_project "$project" "$@"; done
if [ -z "$lacking" ]; then
  case $files in *e2e/project-data*) prepare_compose ;; esac
  prepare_compile_cache
  if [ "$tier" = hosts ]; then
    SHOAL_TEST_PROGRAM=$(node test/built-program.ts) || exit 1
    export SHOAL_TEST_PROGRAM
  fi
  for project in $engine_projects; do run_project "$project" "$@"; done
else
  left_out "$engine_projects. $lacking"
fi

node test/summary.ts "$reports" >"$reports/summary.txt"
code=$?
printf '\n'
cat "$reports/left-out.txt" "$reports/summary.txt"
exit "$code"
