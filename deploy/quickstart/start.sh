#!/bin/sh
# Runs Shoal on this machine with a two-tier demo stack, and prints what to try next. A second run reuses what exists.
#
# Needs npm and Node 18 or later. As root on Debian, it installs anything else. SHOAL_DATA_ROOT, SHOAL_HOST,
# SHOAL_ENGINE and the daemon's other variables override the daemon's defaults.
set -u
cd "$(dirname "$0")/../.." || exit 1
PATH="$PWD/node_modules/.bin:$PATH:/usr/local/sbin:/usr/sbin:/sbin"
export PATH

. deploy/quickstart/modules.sh
. deploy/quickstart/engine.sh

[ "$(uname -s)" = Linux ] || fail "This demo runs the daemon, which needs Linux; this is $(uname -s). For the client, see docs/start/install.md. On Windows, use WSL."
install_modules || exit 1
ensure_engine
install_network_tools
exec node deploy/quickstart/main.ts start
