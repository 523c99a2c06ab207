#!/bin/sh
# server-tree.sh DIRECTORY: builds the root file system of the test servers, unless DIRECTORY has it.
#
# base/ is a fresh Debian 13 with systemd, sshd and both firewalls, which are disabled. Its apt installs from a repository on its own
# disk, which holds the engine and Shoal's dependencies. engine/ is an overlayfs layer with those packages installed.
set -eu
directory=$1
[ ! -e "$directory/complete" ] || exit 0
base=$directory/base
export DEBIAN_FRONTEND=noninteractive LC_ALL=C
packages='docker.io docker-cli libatomic1 conntrack rsync restic wireguard-tools wireguard-go keepalived iputils-arping iputils-ping lego'

rm -rf "$directory"
mkdir -p "$directory/engine" "$directory/work" "$directory/merged"
debootstrap --variant=minbase trixie "$base"

# inside ROOT SCRIPT: runs the script in the tree. Its mounts end with it.
inside() {
  unshare --mount --pid --fork sh -ec 'mount -t proc proc "$1/proc"; exec chroot "$1" sh -ec "$2"' inside "$@"
}

printf '#!/bin/sh\nexit 101\n' >"$base/usr/sbin/policy-rc.d"
chmod +x "$base/usr/sbin/policy-rc.d"
echo force-unsafe-io >"$base/etc/dpkg/dpkg.cfg.d/unsafe-io"
inside "$base" "
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends systemd systemd-sysv dbus libpam-systemd iproute2 nftables iptables procps \
    ufw firewalld openssh-server sudo curl ca-certificates
  apt-get clean
  apt-get install -y -qq --no-install-recommends --download-only $packages systemd-resolved needrestart
  mkdir /srv/packages
  mv /var/cache/apt/archives/*.deb /srv/packages"
(cd "$base/srv/packages" && dpkg-scanpackages . >Packages)
echo 'deb [trusted=yes] file:/srv/packages ./' >"$base/etc/apt/sources.list"
inside "$base" "
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends systemd-resolved
  ln -sf ../run/systemd/resolve/stub-resolv.conf /etc/resolv.conf
  systemctl disable firewalld
  systemctl enable systemd-networkd
  systemctl mask apt-daily.timer apt-daily-upgrade.timer console-getty.service
  useradd -m -s /bin/bash -p '*' admin
  useradd -m -s /bin/bash -p '*' guest
  echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin
  rm /etc/ssh/ssh_host_*
  : >/etc/machine-id
  rm -f /var/lib/dbus/machine-id"

layers="lowerdir=$base,upperdir=$directory/engine,workdir=$directory/work"
unshare --mount --pid --fork sh -ec '
  mount -t overlay -o "$2" overlay "$1"
  mount -t proc proc "$1/proc"
  chroot "$1" apt-get install -y -qq --no-install-recommends $3
  rm "$1/usr/sbin/policy-rc.d"' layer "$directory/merged" "$layers" "$packages"
rm -r "$base/usr/sbin/policy-rc.d" "$directory/work" "$directory/merged"
touch "$directory/complete"
