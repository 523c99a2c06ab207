import { copyDeviceName, pairMountPoint } from '../../../common/pure/standby/standby-paths.ts';
import { mountFunctions } from './mount-script.ts';
import { drbdMajor } from './proc-files.ts';
import { repairFunction } from './repair-script.ts';
import { locationPath, registeredConfig, runFiles } from './run-files.ts';

const files = runFiles('$copy');

/**
 * `sh SCRIPT VERB [COPY_ID]`: what must also work without the daemon, for the kernel, systemd and
 * the package's removal, and what may block on a device that holds writes.
 */
export const hostScript: string = `
export PATH="$PATH:/usr/sbin:/usr/bin:/sbin:/bin" LC_ALL=C
cd /
${mountFunctions}${repairFunction}
select_copy() {
  copy=$1
  read -r minor pair <"${files.ids}" || exit 1
  resource=${copyDeviceName('$copy')} device=${drbdMajor}:$minor mountpoint=${pairMountPoint('$pair')}
  ext4=/sys/fs/ext4/drbd$minor
}

adm() { drbdadm -c "${files.config}" "$@" "$resource"; }
is_up() { [ -e "/sys/block/drbd$minor" ] && [ "${registeredConfig('$minor')}" -ef "${files.config}" ]; }
is_shutting_down() { [ "$(systemctl is-system-running 2>/dev/null)" = stopping ]; }

has_state() {
  while read -r line; do
    case $line in "$minor: cs:"$1) return 0 ;; esac
  done </proc/drbd
  return 1
}

holds_writes() { has_state '* s?????'; }
is_alone() { has_state 'StandAlone *' || has_state Unconfigured; }
# A polite disconnect would mark one of the two copies as outdated. drbdadm fails without a connection.
disconnect() { is_alone || adm disconnect --force || is_alone; }

# No writer may live to see the result of a held write, which can be a success.
abandon_writes() {
  rm -f "${files.permit}"
  kill_users && disconnect && adm detach --force && adm resume-io
}

# Succeeds once the home may write alone. It waits only while writes are held and no later handler runs.
await_permit() {
  echo $$ >"${files.handler}"
  polls=0
  until [ -e "${files.permit}" ]; do
    holds_writes || return 1
    if read -r latest <"${files.handler}" && [ "$latest" != $$ ]; then return 1; fi
    # No daemon is left to ask the managers, and held writes would keep the host from stopping.
    if [ -e "${files.releasing}" ] || { [ $((polls += 1)) -ge 20 ] && polls=0 && is_shutting_down; }; then
      abandon_writes
      return 1
    fi
    sleep 0.25
  done
}

# A home that has lost its only current disk must not reconnect: DRBD would resume on any copy of the
# same generation, which an old standby can have. The kernel thread that resumes waits for this handler.
# So does the end of the disconnect, which therefore runs in the background.
stay_apart() {
  holds_writes || return 0
  disconnect >/dev/null 2>&1 &
  for _ in $(seq 40); do
    if is_alone || has_state 'Disconnecting *'; then return 0; fi
    sleep 0.25
  done
  kill_users
}

# DRBD marks a block as resynced without a flush, so a power cut can leave holes in a copy that it calls UpToDate.
# The file "unflushed" exists from before the first such write until a flush after the last. The lock
# keeps a late flush from removing the file of the next resync.
lock_copy() { read -r copies <"${locationPath}"; cd "$copies/$copy" && exec 9<. && flock 9; }
# A plain "sync FILE" of rust-coreutils flushes all file systems, also one whose writes wait for this handler.
fsync() { dd if=/dev/null of="$1" conv=notrunc,fsync status=none; }
begin_resync() { lock_copy && fsync unflushed && sync -d .; }
flush_image() { [ ! -e unflushed ] || { fsync image && rm unflushed && sync -d .; }; }
flush() { lock_copy && if has_state '* ds:UpToDate/*'; then flush_image; fi; }

# Discards, and the zeroing of inode tables and extents, would punch holes into both reserved files.
mount_copy() {
  echo 0 >"/sys/block/drbd$minor/queue/discard_max_bytes"
  repair "/dev/drbd$minor" "${files.repairLog}" || exit 1
  mkdir -p "$mountpoint" &&
    mount -t ext4 -o noatime,nodiscard,noinit_itable,errors=remount-ro "/dev/drbd$minor" "$mountpoint" || exit 1
  echo 0 >"$ext4/extent_max_zeroout_kb"
  read -r errors <"$ext4/errors_count"
  echo "$errors" >"${files.errors}"
  # The superblock's count of blocks.
  od -An -tu4 --endian=little -j1028 -N4 "/dev/drbd$minor" >"${files.blocks}"
}

grow() {
  read -r sectors <"/sys/block/drbd$minor/size"
  resize2fs "/dev/drbd$minor" && echo $((sectors / 8)) >"${files.blocks}"
}

unmount() {
  [ -e "$ext4" ] || return 0
  unmount_all
  for _ in 1 2 3 4 5; do
    [ -e "$ext4" ] || { rm -f "${files.errors}" "${files.blocks}"; return 0; }
    sleep 0.5
  done
  fail "a process or a mount namespace still holds /dev/drbd$minor"
}

down() {
  if is_up; then
    unmount && adm secondary && disconnect || exit 1
    # This spares an interrupted resync the full comparison.
    has_state '* ds:Diskless/*' || has_state '* ds:Failed/*' || has_state Unconfigured || (lock_copy && flush_image)
    adm down || exit 1
  fi
  rm -f "${files.permit}"
  for entry in "/dev/mapper/$resource"-*; do
    [ ! -e "$entry" ] || dmsetup remove --force --deferred "\${entry##*/}"
  done
  for entry in /sys/block/dm-*/dm/name; do
    read -r name 2>/dev/null <"$entry" && [ "$name" = "$resource" ] || continue
    dmsetup remove --retry "$resource" || exit 1
  done
  for entry in /sys/block/loop*/loop/backing_file; do
    read -r name 2>/dev/null <"$entry" || continue
    entry=\${entry#/sys/block/}
    case $name in */"$copy"/*) losetup -d "/dev/\${entry%%/*}" || exit 1 ;; esac
  done
  rm -rf "${files.directory}"
}

release() {
  trap 'rm -f "${files.releasing}"' EXIT
  : >"${files.releasing}"
  if is_up && [ -e "$ext4" ]; then
    if holds_writes; then abandon_writes; fi
    survey
    [ -z "$contained" ] || { kill -TERM $contained 2>/dev/null; await_containers 10; }
    kill_users
  fi
  (down) || { sleep 3; down; }
}

release_all() {
  jobs= code=0
  for entry in ${runFiles('*').ids}; do
    [ -e "$entry" ] || continue
    entry=\${entry%/*}
    (select_copy "\${entry##*/}" && release) &
    jobs="$jobs $!"
  done
  for job in $jobs; do wait "$job" || code=1; done
  return $code
}

case $1 in
  # The exit codes 3, 5 and 7 would release writes too.
  fence-peer) if (select_copy "$2" && await_permit); then exit 4; else exit 1; fi ;;
  disk-failed) select_copy "$2" && stay_apart ;;
  begin-resync) select_copy "$2" && begin_resync ;;
  mount) select_copy "$2" && mount_copy ;;
  kill-users) select_copy "$2" && kill_users ;;
  secondary) select_copy "$2" && unmount && adm secondary ;;
  disconnect | flush | grow | unmount | down) select_copy "$2" && "$1" ;;
  release) release_all ;;
  shutdown) if is_shutting_down; then release_all; fi ;;
  *) fail "unknown verb: $1" ;;
esac
`;
