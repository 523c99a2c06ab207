# Sourced by other scripts in the root of the checkout: installs the npm packages, which include Node 24.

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
  node -e 'process.exit(Number(process.versions.node.split(".")[0]) >= 24 ? 0 : 1)' && return 0
  printf '\n*** Node 24 or newer is needed, and "npm ci" brings one for Linux on x64 and arm64 only; found %s\n' \
    "$(node --version)" >&2
  return 1
}
