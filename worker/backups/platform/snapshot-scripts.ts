// The scripts that take and remove device-mapper snapshots of a standby's copies. Each runs in the
// directory of the mount points, which are named like the copies' devices. It holds that directory's
// lock, and runs to its end even if the daemon dies.

const prelude = `set -e
trap '' HUP INT TERM PIPE
exec 9< .
flock 9
dm() { dmsetup --noudevsync "$@"; }
fail() { echo "$1" >&2; exit 1; }
`;

/**
 * Takes four arguments for each copy: its device, its DRBD resource's minor, and the path and the
 * size of a file for the overwritten blocks. Prints the uptime before and after writes were held.
 *
 * A snapshot follows the loop device until the copy's table becomes `snapshot-origin`. `resume`
 * swaps that table in within one system call, so a single copy is never suspended by this script.
 */
export const takeScript: string = `${prelude}
is_current() {
  while read -r number link roles disks _; do
    [ "$number $link $roles $disks" = "$1: cs:Connected ro:Secondary/Primary ds:UpToDate/UpToDate" ] && return
  done < /proc/drbd
  return 1
}
require_current() {
  for minor in $minors; do is_current "$minor" || fail 'the copy is not connected and current'; done
}
prepare() {
  table=$(dmsetup table "$1")
  set -- "$@" $table
  [ "$7" = linear ] || fail 'the copy already has a snapshot'
  # The kernel frees the unlinked file and its loop device with the snapshot, also after a power cut.
  umask 077
  exec 8<> "$3"
  truncate -s "$4" "$3"
  loop=$(losetup --find --show --direct-io=on --sector-size 4096 "$3")
  exec 7< "$loop"
  losetup -d "$loop"
  rm "$3"
  fallocate -l "$4" /proc/self/fd/8
  dm create "$1-snap" --table "0 $6 snapshot $8 $loop N 64"
  dm load "$1" --table "0 $6 snapshot-origin $8"
}
others= last= minors=
while [ $# -gt 0 ]; do
  others=$others\${last:+ $last} last=$1 minors="$minors $2"
  require_current
  prepare "$1" "$2" "$3" "$4"
  shift 4
done
require_current
trap 'for device in $others; do dm resume --nolockfs "$device" || true; done' EXIT
read -r before _ < /proc/uptime
[ -z "$others" ] || dm suspend --nolockfs $others
dm resume --nolockfs "$last" $others
read -r after _ < /proc/uptime
trap - EXIT
require_current
for device in $last $others; do
  node=/dev/$(dmsetup info -c --noheadings -o blkdevname "$device-snap")
  blockdev --flushbufs "$node"
  # The journal is replayed into the snapshot alone.
  mount -t ext4 -o ro,nodev,nosuid,noexec,errors=continue "$node" "$device"
done
echo "$before $after"`;

/** Prints the state of the snapshot of the device $1, and then that of the device. */
export const statusScript: string = 'set -e; dmsetup status "$1-snap"; dmsetup table "$1"';

/** Undoes any part of `takeScript` for the device $1. It does not wait for a process that reads the snapshot. */
export const dropScript: string = `${prelude}
[ -d "$1" ] || exit 0
if table=$(dmsetup table "$1" 2> /dev/null); then
  set -- "$1" $table
  dm load "$1" --table "0 $3 linear $5 0"
  dm resume --nolockfs "$1"
fi
umount --lazy "$1" 2> /dev/null || true
if dm wipe_table "$1-snap" 2> /dev/null; then
  # A reader keeps the device until it ends, and the next snapshot needs the name.
  dm rename "$1-snap" "$1-old$$"
  dm remove --deferred "$1-old$$"
fi
rmdir "$1"`;
