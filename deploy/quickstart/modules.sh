# Sourced by other scripts in the root of the checkout: installs the npm packages, which include Node.js 26.

# True when node_modules matches package-lock.json. Timestamps are unreliable: a checkout touches unchanged files.
has_modules() {
  [ -e node_modules/.package-lock.json ] || return 1
  if [ -e node_modules/.installed-lock.json ]; then
    cmp -s package-lock.json node_modules/.installed-lock.json
  else
    [ ! package-lock.json -nt node_modules/.package-lock.json ]
  fi
}

# Installs the packages of package-lock.json if needed. npm may run under any Node: the packages include the Node
# that Shoal uses, which is then first on PATH. Prints the reason and fails if that Node is missing.
install_modules() {
  if ! has_modules; then
    echo 'Installing the packages of package-lock.json'
    npm ci --ignore-scripts --loglevel=error || return 1
    cp package-lock.json node_modules/.installed-lock.json
    hash -r
  fi
  require_node
}

# Prints the reason and fails unless the `node` on PATH is new enough.
require_node() {
  node -e 'process.exit(Number(process.versions.node.split(".")[0]) >= 26 ? 0 : 1)' && return 0
  if ! found=$(node --version 2>&1); then
    case $found in
      *libatomic*) found="one that needs libatomic.so.1: install the package libatomic1" ;;
    esac
  fi
  printf '\n*** Node.js 26 or later is needed, and "npm ci" brings one for Linux on x64 and arm64 only; found %s\n' "$found" >&2
  return 1
}
