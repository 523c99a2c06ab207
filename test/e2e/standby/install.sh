#!/bin/sh
# install.sh CHECKOUT ROOT NODE REGISTRY: lays out Shoal below ROOT as its .deb does, with the settings for an emulated machine.
set -eu
root=$2 node=$3 registry=$4
package=$root/usr/lib/shoal
cd "$1"

install -D cli/shoal "$package/cli/shoal"
install -DC "$node" "$package/runtime/node"
cp package.json "$package"
"$node" -e 'import("./deploy/bundle/bundle.ts").then(({ bundleAll }) => bundleAll(process.argv[1]))' "$package/build"
install -Dm644 -t "$root/etc/systemd/system" deploy/systemd/*.service
install -Dm644 deploy/systemd/shoal.sysctl "$root/etc/sysctl.d/60-shoal.conf"

mkdir -p "$root/etc/default" "$root/etc/docker" "$root/etc/containerd"
# Unless asked, Node.js writes its cache only at a clean exit.
echo 'setTimeout(require("node:module").flushCompileCache, 30000).unref();' >"$root/etc/flush-cache.cjs"
cat >"$root/etc/default/shoal" <<END
NODE_COMPILE_CACHE=/data/compile-cache
NODE_OPTIONS=--require /etc/flush-cache.cjs
END
echo "{ \"insecure-registries\": [\"$registry\"] }" >"$root/etc/docker/daemon.json"
printf 'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n[debug]\nlevel = "warn"\n' >"$root/etc/containerd/config.toml"
# An emulated daemon is busy for a minute after its start. With the unit's weight, it would starve the engine and the database meanwhile.
mkdir -p "$root/etc/systemd/system/shoal.service.d"
printf '[Service]\nCPUWeight=100\n' >"$root/etc/systemd/system/shoal.service.d/emulated.conf"
