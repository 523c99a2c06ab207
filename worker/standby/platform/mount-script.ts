/**
 * Shell functions that free the file system with the device number `$device` (MAJOR:MINOR). They
 * find its users in /proc alone, so they need no engine and never wait for a held write.
 */
export const mountFunctions: string = `
fail() { echo "$*" >&2; exit 1; }

# Prints KIND PID MOUNT_ID PATH for each process that sees a mount. A leak is a copy of a mount of
# the host, as in a sandboxed service or in a container that binds /.
mounts() {
  grep -Hs "^[0-9]* [0-9]* $device " /proc/self/mountinfo /proc/[0-9]*/mountinfo | awk '
    { split($1, part, "[/:]"); pid = part[3]; id = part[5]; path = $5; gsub(/\\\\040/, " ", path) }
    pid == "self" { host[id] = 1; print "host", pid, id, path }
    id in host { next }
    { print ($4 == "/" || path ~ "/volumes/[^/]+/_data$" ? "leak" : "user"), pid, id, path }'
}

# Sets $cgroup and $freezer to the directories of a process's container. Fails outside containers.
container_of() {
  cgroup= freezer=
  while IFS=: read -r _ controller path; do
    case $path in *${'[0-9a-f]'.repeat(64)}*) ;; *) continue ;; esac
    case $controller in
      '') cgroup=/sys/fs/cgroup$path ;;
      freezer) freezer=/sys/fs/cgroup/freezer$path ;;
    esac
  done 2>/dev/null <"/proc/$1/cgroup"
  [ -n "$cgroup$freezer" ]
}

# Sets $seen to the mounts, $ids to their ids, and $contained to the processes of the containers that use one.
survey() {
  seen=$(mounts) || fail 'cannot list the mounts'
  contained= ids=none
  while read -r kind pid id _; do
    case "|$ids|" in *"|$id|"*) ;; *) [ -z "$id" ] || ids="$ids|$id" ;; esac
    if [ "$kind" = user ] && container_of "$pid"; then contained="$contained $pid"; fi
  done <<END
$seen
END
}

# Prints the /proc entries of open files and working directories on the file system.
openers() {
  grep -rlsE "^mnt_id:.($ids)$" /proc/[0-9]*/fdinfo
  echo "$seen" | while read -r kind _ _ path; do
    [ "$kind" != host ] ||
      find /proc/[0-9]*/cwd -maxdepth 0 -lname "$path" -o -lname "$path/*" 2>/dev/null
  done
}

kill_once() {
  case " $killed " in *" $1 "*) return ;; esac
  killed="$killed $1" found=1
  kill -KILL "$1" 2>/dev/null
  # On cgroup v1, a paused process ends only after it is thawed.
  if container_of "$1" && [ -n "$freezer" ]; then echo THAWED 2>/dev/null >"$freezer/freezer.state"; fi
}

# Repeats until no new user appears, because a user may fork meanwhile. It spares the caller and the engine.
kill_users() {
  killed="1 $$ $PPID" found=1
  while [ -n "$found" ]; do
    found=
    survey
    [ -n "$seen" ] || break
    for pid in $contained; do
      if container_of "$pid" && [ -e "$cgroup/cgroup.kill" ]; then echo 1 2>/dev/null >"$cgroup/cgroup.kill"; fi
      kill_once "$pid"
    done
    [ -z "$found" ] || continue
    for entry in $(openers); do
      entry=\${entry#/proc/}; pid=\${entry%%/*}
      read -r name 2>/dev/null <"/proc/$pid/comm" || continue
      case $name in dockerd | containerd) ;; *) kill_once "$pid" ;; esac
    done
  done
  return 0
}

# Waits up to $1 seconds until no container uses the file system.
await_containers() {
  left=$1
  while survey; [ -n "$contained" ]; do
    [ $((left -= 1)) -ge 0 ] || return 1
    sleep 1
  done
}

# The engine still counts on a bind that is taken from it, and would start containers on the empty
# directory below. This makes the directory below the bind $1 immutable.
# It must not be removed instead, because the engine's own unmount has to find it.
guard_bind() {
  grep -qs /shoal/pairs/ "\${1%/_data}/opts.json" || return 0
  unshare -m sh -c 'mount -n --bind "$1" "$1" && chattr +i "$1/_data"' sh "\${1%/_data}"
}

# Removes every mount. The one at $mountpoint goes last, so that it shows while another is left.
unmount_all() {
  await_containers 3 || fail "a container still uses it (process$contained)"
  # The engine usually removes its bind a moment after the last container.
  if echo "$seen" | grep -q '^host .*/_data$'; then sleep 1; survey; fi
  [ -z "$contained" ] || fail "a container has just started on it (process$contained)"
  while read -r kind _ _ path; do
    [ "$kind" = host ] && [ "$path" != "$mountpoint" ] || continue
    guard_bind "$path" || fail "the engine still has it mounted at $path"
    # The engine may be removing its bind at the same time.
    umount -c "$path" || ! grep -qF " $path " /proc/self/mountinfo || exit 1
  done <<END
$seen
END
  if grep -q " $device / $mountpoint " /proc/self/mountinfo; then umount -c "$mountpoint" || exit 1; fi
  # The kernel detaches what other namespaces have mounted on a removed directory.
  rmdir "$mountpoint" 2>/dev/null
  mounts | while read -r kind pid id path; do
    case " $detached " in *" $id "*) continue ;; esac
    [ "$kind" = host ] || { umount -cinl -N "$pid" "$path" && detached="$detached $id"; }
  done
  return 0
}
`;
