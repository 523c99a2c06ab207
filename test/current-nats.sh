#!/bin/sh
# current-nats.sh DIRECTORY: unpacks the nats-server of Debian unstable there, and leaves this machine's packages and apt sources alone.
set -eu
directory=$1
[ ! -x "$directory/usr/sbin/nats-server" ] || exit 0
state=$(mktemp -d)
trap 'rm -rf "$state"' EXIT
cd "$state"
mkdir -p lists/partial "$directory"
echo 'deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg check-valid-until=no] http://deb.debian.org/debian sid main' >sid.list
cat >apt.conf <<END
Dir::Etc::sourcelist "$state/sid.list"; Dir::Etc::sourceparts "-";
Dir::State::lists "$state/lists"; Dir::Cache "$state"; APT::Sandbox::User "root";
END
apt-get -qq -c apt.conf update
apt-get -qq -c apt.conf download nats-server
dpkg -x nats-server_*.deb "$directory"
