#!/bin/sh
# unstable-programs.sh DIRECTORY PACKAGE...: offers the programs of these packages of Debian unstable in DIRECTORY/bin, which must be
# an absolute path. It leaves this machine's packages and apt sources alone.
set -eu
directory=$1
shift
[ ! -d "$directory/bin" ] || exit 0
state=$(mktemp -d)
trap 'rm -rf "$state"' EXIT
cd "$state"
mkdir -p lists/partial "$directory/bin.partial"
echo 'deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg check-valid-until=no] http://deb.debian.org/debian sid main' >sid.list
cat >apt.conf <<END
Dir::Etc::sourcelist "$state/sid.list"; Dir::Etc::sourceparts "-";
Dir::State::lists "$state/lists"; Dir::Cache "$state"; APT::Sandbox::User "root";
END
apt-get -qq -c apt.conf update
apt-get -qq -c apt.conf download "$@" libc6 libcap2 libseccomp2 libsystemd0
for package in *.deb; do dpkg -x "$package" "$directory"; done

loader=$(find "$directory/usr/lib" -type f -name 'ld-linux*')
for program in "$directory"/usr/*bin/*; do
  # A wrapper script would not do: dockerd and runc run themselves again through /proc/self/exe.
  if ldd "$program" 2>&1 | grep -q 'not found'; then
    patchelf --set-interpreter "$loader" --force-rpath --set-rpath "${loader%/*}" "$program"
  fi
  ln -sf "$program" "$directory/bin.partial/"
done
mv "$directory/bin.partial" "$directory/bin"
