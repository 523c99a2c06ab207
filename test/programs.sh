# Installs the programs that a tier of the tests needs. run.sh and suites/run-file.sh source this file.
export PATH="$PWD/node_modules/.bin:$PATH:/usr/local/sbin:/usr/sbin:/sbin"

say() { printf '%s\n' "$*"; }
loud() { printf '\n*** %s\n' "$*" >&2; }

# Each entry is PROGRAM=PACKAGE or /PATH=PACKAGE. A tier also needs the entries of the tiers before it.
quick_needs='dockerd=docker.io docker-registry=docker-registry ip=iproute2 iptables=iptables nft=nftables conntrack=conntrack
  ps=procps curl=curl openssl=openssl age=age gcc=gcc /usr/include/stdio.h=libc6-dev /var/lib/dpkg/info/busybox-static.list=busybox-static'
hosts_needs="$quick_needs zsh=zsh fish=fish haproxy=haproxy chromium=chromium nats-server=nats-server promtool=prometheus pebble=pebble
  rsync=rsync restic=restic getfattr=attr setfacl=acl mkfs.xfs=xfsprogs nginx=nginx-light gunicorn=gunicorn redis-server=redis-server
  /usr/lib/postgresql/*/bin/postgres=postgresql rabbitmq-server=rabbitmq-server sqlite3=sqlite3 xz=xz-utils zstd=zstd /usr/lib/*/libnss_wrapper.so=libnss-wrapper
  /usr/lib/python3/dist-packages/pika=python3-pika faketime=faketime wg=wireguard-tools wireguard-go=wireguard-go
  debootstrap=debootstrap systemd-nspawn=systemd-container dpkg-scanpackages=dpkg-dev ssh=openssh-client"
long_needs="$hosts_needs wrk=wrk etcd=etcd-server dig=bind9-dnsutils dnsmasq=dnsmasq-base
  systemd-analyze=systemd man=man-db tcpdump=tcpdump patchelf=patchelf /usr/sbin/mariadbd=mariadb-server-core mariadb=mariadb-client-core
  /usr/lib/python3/dist-packages/psycopg=python3-psycopg keepalived=keepalived arping=iputils-arping lego=lego named=bind9 iperf3=iperf3 smtpctl=opensmtpd
  qemu-system-x86_64=qemu-system-x86 qemu-img=qemu-utils qemu-aarch64=qemu-user /usr/aarch64-linux-gnu/lib/libstdc++.so.6=libstdc++6-arm64-cross /usr/aarch64-linux-gnu/lib/libatomic.so.1=libatomic1-arm64-cross
  bsdtar=libarchive-tools
  caddy=caddy /usr/share/nodejs/express=node-express"

missing_packages() {
  case $tier in quick) needs=$quick_needs ;; hosts) needs=$hosts_needs ;; *) needs=$long_needs ;; esac
  for pair in $needs; do
    # A path may be a glob.
    # shellcheck disable=SC2086
    case $pair in /*) ls -d ${pair%%=*} ;; *) command -v "${pair%%=*}" ;; esac >/dev/null 2>&1 || printf '%s ' "${pair#*=}"
  done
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
  say "These tests need Debian packages that are missing. Installing with apt-get: $packages"
  # Word splitting is meant: one argument a package.
  # shellcheck disable=SC2086
  { apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends $packages; } >&2
  packages=$(missing_packages)
  [ -z "$packages" ] || lacking="apt-get could not install: $packages"
}

# Puts Docker Compose on the PATH, from conda-forge if it is missing or older than the loader's reference.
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

# Node.js writes its compile cache at a clean exit, and most tests kill their daemons.
prepare_compile_cache() {
  NODE_OPTIONS=--import=./node/daemon/manager-code.ts cli/shoal daemon --help >/dev/null
}
