#!/bin/sh
# npm's `prepare` script: builds build/ for `npm pack` and for an installation from a git URL.
set -eu
cd "$(dirname "$0")/../.."

# For `npm install --global GIT_URL`, npm runs `npm install` in its temporary clone and passes --global on. That installs
# no dependencies, and replaces the half-installed package with a link to the clone, which npm then deletes.
is_linked_clone() {
  installed=${npm_config_global_prefix:-}/lib/node_modules/shoal
  [ -n "${_PACOTE_NO_PREPARE_:-}" ] && [ -L "$installed" ] && [ "$(cd "$installed" && pwd -P)" = "$(pwd -P)" ]
}

needs_runtime=false
if is_linked_clone; then
  rm "$installed"
  # npm has moved the package aside, and may still be unpacking into it.
  node -e 'fs.renameSync(...process.argv.slice(1))' "${installed%/*}"/.shoal-* "$installed" 2>/dev/null || mkdir "$installed"
  needs_runtime=true
fi

if $needs_runtime || [ ! -d node_modules/rolldown ]; then
  npm ci --global=false --location=project --prefix="$PWD" --include=dev --include=optional --ignore-scripts \
    --dry-run=false --loglevel=error >&2
fi

# Files of the Node.js that npm was unpacking meanwhile may be lost, so this package carries its own copy.
if $needs_runtime && [ -x node_modules/.bin/node ]; then
  mkdir -p runtime
  cp node_modules/.bin/node node_modules/node-linux-*/LICENSE runtime/
fi

PATH=$PWD/node_modules/.bin:$PATH
. deploy/quickstart/modules.sh
require_node
node deploy/bundle/main.ts
