#!/bin/sh
# Runs one tier of the tests and installs what is missing for it: run.sh quick|long [FILTER...]
#
# `quick` is `npm test`, `long` is `npm run test:long`; tiers.ts says which files each has. With filters, only the test
# files whose path contains one of them run. Without filters, `quick` begins with the static checks and `long` ends with
# the mutants, which the filter `mutants` also selects.
#
# As root on Debian it installs the packages that the tests against a real Docker Engine need; the tests start a private
# engine of their own and leave a running one alone. Where that cannot be had, it says what is missing and leaves those
# tests out; with CI=true it fails instead.
#
# `long` runs the tests that start engines a second time, on a current engine with a current client. SHOAL_TEST_ENGINE
# names that engine's directory; without it, ../shared/reference/newer-engine.sh installs one if that script exists.
# SHOAL_TEST_CLIENT names the client; without it, the client comes from conda-forge.
#
# SHOAL_TEST_REPORTS names a directory for the reports; without it they go to a temporary one.
set -u
cd "$(dirname "$0")/.." || exit 1
. deploy/quickstart/modules.sh
PATH="$PWD/node_modules/.bin:$PATH:/usr/local/sbin:/usr/sbin:/sbin"
export PATH

tier=${1:?usage: run.sh quick|long [FILTER...]}
shift
export SHOAL_TEST_TIER="$tier"

# In the long tier these two apply to the second run only.
if [ "$tier" = long ]; then
  current_engine=${SHOAL_TEST_ENGINE:-}
  current_client=${SHOAL_TEST_CLIENT:-}
  unset SHOAL_TEST_ENGINE SHOAL_TEST_CLIENT
fi

engine_projects='integration e2e bench'
other_projects='tidy unit conformance sim'

say() { printf '%s\n' "$*"; }
loud() { printf '\n*** %s\n' "$*" >&2; }

missing_packages() {
  long_only=
  [ "$tier" = quick ] || long_only='wrk=wrk etcd=etcd-server faketime=faketime dig=bind9-dnsutils dnsmasq=dnsmasq-base dnsperf=dnsperf systemd-analyze=systemd man=man-db'
  [ "$tier" = quick ] || long_only="$long_only wg=wireguard-tools wireguard-go=wireguard-go tcpdump=tcpdump"
  [ "$tier" = quick ] || long_only="$long_only debootstrap=debootstrap systemd-nspawn=systemd-container dpkg-scanpackages=dpkg-dev ssh=openssh-client"
  [ "$tier" = quick ] || ls /usr/lib/postgresql/*/bin/postgres >/dev/null 2>&1 || printf 'postgresql '
  [ "$tier" = quick ] || long_only="$long_only rabbitmq-server=rabbitmq-server sqlite3=sqlite3"
  [ "$tier" = quick ] || [ -d /usr/lib/python3/dist-packages/pika ] || printf 'python3-pika '
  [ "$tier" = quick ] || [ -d /usr/lib/python3/dist-packages/psycopg ] || printf 'python3-psycopg '
  for pair in dockerd=docker.io docker-registry=docker-registry ip=iproute2 iptables=iptables ps=procps nft=nftables curl=curl \
    openssl=openssl age=age zsh=zsh fish=fish gcc=gcc conntrack=conntrack haproxy=haproxy chromium=chromium nats-server=nats-server \
    promtool=prometheus pebble=pebble rsync=rsync restic=restic getfattr=attr setfacl=acl mkfs.xfs=xfsprogs \
    nginx=nginx-light gunicorn=gunicorn redis-server=redis-server $long_only; do
    command -v "${pair%%=*}" >/dev/null 2>&1 || printf '%s ' "${pair#*=}"
  done
  # The static busybox becomes the images of the tests, which have no C library.
  dpkg-query -W -f '${Status}' busybox-static 2>/dev/null | grep -q ' installed' || printf 'busybox-static '
  [ -e /usr/include/stdio.h ] || printf 'libc6-dev '
  # Newer releases of Debian have Docker's client in a package of its own.
  command -v docker >/dev/null 2>&1 || { apt-cache show docker-cli >/dev/null 2>&1 && printf 'docker-cli '; }
}

# Sets $lacking to a sentence if the engine tests cannot run.
prepare_engine() {
  lacking=
  packages=$(missing_packages)
  if [ "$(id -u)" -ne 0 ]; then
    lacking="the tests against a Docker Engine must run as root (they start an engine of their own)"
    [ -z "$packages" ] || lacking="$lacking, and these Debian packages are missing: $packages"
    return
  fi
  [ -n "$packages" ] || return
  if ! command -v apt-get >/dev/null 2>&1; then
    lacking="there is no apt-get to install: $packages"
    return
  fi
  say "Installing what the tests need: $packages"
  # Word splitting is meant: one argument a package.
  # shellcheck disable=SC2086
  { apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends $packages; } >&2
  packages=$(missing_packages)
  [ -z "$packages" ] || lacking="apt-get could not install: $packages"
}

# Puts Docker Compose on the PATH for the long tier, from conda-forge if it is missing or older than the loader's reference.
prepare_compose() {
  compose_root="$PWD/node_modules/.cache/compose"
  case $(docker-compose version --short 2>/dev/null) in [5-9].*) return ;; esac
  # Only Compose goes first on the PATH: the package also brings a Docker client.
  mkdir -p "$compose_root-path" && ln -sf "$compose_root/bin/docker-compose" "$compose_root-path/"
  PATH="$compose_root-path:$PATH"
  [ -x "$compose_root/bin/docker-compose" ] && return
  say "Installing what the tests need: docker-compose"
  micromamba create -y -q -p "$compose_root" -c conda-forge docker-compose >&2 ||
    loud 'docker-compose (version 5 or newer) is missing and micromamba could not install it: the Compose tests will fail'
}

# prepare_program PROGRAM PACKAGE: puts the program on the PATH, from conda-forge if it is missing.
prepare_program() {
  program_root="$PWD/node_modules/.cache/$2"
  PATH="$PATH:$program_root/bin"
  command -v "$1" >/dev/null 2>&1 && return
  say "Installing what the tests need: $2"
  micromamba create -y -q -p "$program_root" -c conda-forge "$2" >&2 ||
    loud "$1 is missing and micromamba could not install it: the tests that use it will fail"
}

# left_out TEXT: says it now, and again in the summary.
left_out() {
  loud "LEFT OUT: $*"
  say "LEFT OUT: $*" >>"$reports/left-out.txt"
}

# Sets $current_engine, or fails.
prepare_current_engine() {
  [ -z "$current_engine" ] || return 0
  installer=../shared/reference/newer-engine.sh
  if [ ! -f "$installer" ]; then
    left_out "the tests on a current engine: SHOAL_TEST_ENGINE is not set and $installer is absent"
    return 1
  fi
  current_engine="$PWD/node_modules/.cache/engine/bin"
  run_part install:engine bash "$installer" "${current_engine%/bin}"
  [ -x "$current_engine/dockerd" ]
}

# Sets $current_client, or leaves it empty.
prepare_current_client() {
  [ -z "$current_client" ] || return 0
  client_root="$PWD/node_modules/.cache/docker-cli"
  if [ -x "$client_root/bin/docker" ] || micromamba create -y -q -p "$client_root" -c conda-forge 'docker-cli>=29' >&2; then
    current_client="$client_root/bin/docker"
  else
    left_out 'client 29: SHOAL_TEST_CLIENT is not set and micromamba could not install docker-cli'
  fi
}

# run_on_current_engine [FILTER...]: runs the selected files that start engines again, and the smoke test of the quick tier.
run_on_current_engine() {
  again=$(SHOAL_TEST_ENGINE=any NO_COLOR=1 vitest list --filesOnly "$@" | sed -nE 's/^\[(integration|e2e)\] //p' | xargs -r grep -lE 'startDockerd|[tT]estbed')
  smoke=$(SHOAL_TEST_TIER=quick NO_COLOR=1 vitest list --filesOnly "$@" | grep -o 'test/e2e/smoke.test.ts')
  [ -n "$again$smoke" ] && prepare_current_engine || return 0
  prepare_current_client
  for project in integration e2e; do
    case $again in *"test/$project/"*) ;; *) continue ;; esac
    # Word splitting is meant: one argument a file.
    # shellcheck disable=SC2086
    run_current "$project" long --project "$project" $again
  done
  [ -z "$smoke" ] || run_current smoke quick --project e2e "$smoke"
}

# Runs the tests of the event publisher again, on the nats-server of Debian unstable.
run_on_current_nats() {
  case $files in *events/publisher.test.ts*) ;; *) return ;; esac
  nats_root="$PWD/node_modules/.cache/nats"
  run_part install:nats sh test/current-nats.sh "$nats_root"
  [ ! -x "$nats_root/usr/sbin/nats-server" ] || run_part integration:current-nats env PATH="$nats_root/usr/sbin:$PATH" \
    vitest run --reporter=default --reporter=./test/reporter.ts test/integration/manager/events/publisher.test.ts
}

# Runs the tests of backups again, on the restic of conda-forge, together with those of its errors from the quick tier.
run_on_current_restic() {
  again=$(printf '%s\n' "$files" | grep -o 'test/integration/worker/volumes/backup/.*') || return 0
  restic_root="$PWD/node_modules/.cache/restic"
  if [ ! -x "$restic_root/bin/restic" ] && ! micromamba create -y -q -p "$restic_root" -c conda-forge 'restic>=0.18' >&2; then
    left_out 'the tests on a current restic: micromamba could not install it'
    return
  fi
  # Word splitting is meant: one argument a file.
  # shellcheck disable=SC2086
  run_part integration:current-restic env -u SHOAL_TEST_TIER PATH="$restic_root/bin:$PATH" \
    vitest run --reporter=default --reporter=./test/reporter.ts $again test/integration/worker/volumes/backup/restic.test.ts
}

# run_current NAME TIER ARGUMENT...: runs vitest on the current engine and client.
run_current() {
  name=$1
  current_tier=$2
  shift 2
  run_part "$name:current-engine" env SHOAL_TEST_TIER="$current_tier" SHOAL_TEST_ENGINE="$current_engine" \
    SHOAL_TEST_CLIENT="$current_client" vitest run --reporter=default --reporter=./test/reporter.ts "$@"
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

# run_project NAME [FILTER...]: does nothing if the project has no matching file in this tier.
run_project() {
  project=$1
  shift
  printf '%s\n' "$files" | grep -q "^\[$project\]" || return 0
  [ "$tier" = long ] || set -- '--tagsFilter=!long' "$@"
  run_part "$project" vitest run --project "$project" --reporter=default --reporter=./test/reporter.ts "$@"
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
  case $files in *e2e/attachable-networks* | *e2e/deploy.long* | *cli/compose.long* | *bench/deploy*) prepare_compose ;; esac
  case $files in *bench/http/* | *deploy/monitoring*) prepare_program traefik traefik ;; esac
  case $files in *e2e/servers-restore*) prepare_program weed seaweedfs ;; esac
  for project in $engine_projects; do run_project "$project" "$@"; done
  [ "$tier" = quick ] || run_on_current_engine "$@"
  [ "$tier" = quick ] || run_on_current_nats
  [ "$tier" = quick ] || run_on_current_restic
else
  left_out "$engine_projects. $lacking"
fi

node test/summary.ts "$reports" >"$reports/summary.txt"
code=$?
printf '\n'
cat "$reports/left-out.txt" "$reports/summary.txt"
exit "$code"
