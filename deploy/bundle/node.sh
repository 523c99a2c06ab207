#!/bin/sh
# Runs `node` on TypeScript sources. On macOS, npm installs no Node.js, and the user's may be too old to run them directly.
set -eu
case $(node --version) in
  v?.* | v1?.* | v2[01].* | v22.?.* | v22.1[01].*)
    echo "shoal: needs Node.js 22.12 or later, and the one on PATH is $(node --version)" >&2
    exit 1
    ;;
  v2[23].*)
    _hooks=$(CDPATH='' cd -- "$(dirname "$0")" && pwd)/older-node/main.ts
    set -- --experimental-strip-types --disable-warning=ExperimentalWarning --import "$_hooks" "$@"
    ;;
esac
exec node "$@"
