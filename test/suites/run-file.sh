#!/bin/sh
# run-file.sh VARIANT FILE [VITEST OPTION...]: installs what the file and its variant need, and runs it. The plain variant is `default`.
set -u
cd "$(dirname "$0")/../.." || exit 1
. test/programs.sh

tier=long
variant=$1
shift
cache="$PWD/node_modules/.cache"

# Two files may start at once, and only one may install.
mkdir -p "$cache"
exec 9>"$cache/install.lock"
flock 9

case $1 in test/integration/* | test/e2e/* | test/bench/*)
  prepare_engine
  if [ -n "$lacking" ]; then
    loud "$lacking"
    exit 1
  fi
  prepare_compose
  prepare_program traefik traefik
  prepare_program docker-buildx docker-buildx
  prepare_program weed seaweedfs
  prepare_program oauth2-proxy oauth2-proxy
  prepare_program sops go-sops
  prepare_compile_cache
  ;;
esac

# from_conda PROGRAM PACKAGE VERSION: installs at least that version in $cache/PACKAGE.
from_conda() {
  [ -x "$cache/$2/bin/$1" ] || micromamba create -y -q -p "$cache/$2" -c conda-forge "$2>=$3"
}

set -e
# It stays off the PATH, where the other tests expect Debian's PostgreSQL.
case $1 in test/e2e/rewind.* | test/e2e/postgres-upgrade.* | test/bench/backup/rewind.* | test/bench/backup/postgres-upgrade.*)
  from_conda postgres postgresql 18
  ;;
esac
set -- vitest run --allowOnly=false --reporter=verbose --reporter=./test/reporter.ts "$@"
case $variant in current-engine | life-size) ;; *) unset SHOAL_TEST_ENGINE SHOAL_TEST_CLIENT ;; esac
case $variant in
default) ;;
current-engine | life-size)
  [ "$variant" = current-engine ] || export SHOAL_BENCH_LIFE_SIZE=containerd
  [ -n "${SHOAL_TEST_ENGINE:-}" ] || sh test/unstable-programs.sh "$cache/engine" docker.io containerd runc tini-static
  [ -n "${SHOAL_TEST_CLIENT:-}" ] || from_conda docker docker-cli 29
  export SHOAL_TEST_ENGINE="${SHOAL_TEST_ENGINE:-$cache/engine/bin}"
  export SHOAL_TEST_CLIENT="${SHOAL_TEST_CLIENT:-$cache/docker-cli/bin/docker}"
  ;;
current-nats)
  sh test/unstable-programs.sh "$cache/nats" nats-server
  PATH="$cache/nats/bin:$PATH"
  ;;
current-restic)
  from_conda restic restic 0.18
  PATH="$cache/restic/bin:$PATH"
  ;;
rust-coreutils) set -- sh test/with-rust-coreutils.sh "$@" ;;
*)
  loud "there is no variant $variant"
  exit 1
  ;;
esac
flock -u 9
export SHOAL_TEST_TIER="$tier"
exec "$@" 9>&-
