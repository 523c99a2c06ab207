import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { outputOf, runCommand } from '../lib/clients.ts';

const programs = {
  // serve [WORD [PORT]] answers connections with WORD. The count of starts tells a restarted container from a new one.
  serve: `echo start >>/tmp/starts; echo $$ >/tmp/pid
    trap 'kill $!; exit 0' TERM; trap 'kill $!; exit 3' USR1
    [ -z "$1" ] || nc -ll -p "\${2:-80}" -e echo "$1" &
    sleep 3600 & wait`,
  // ask NAME[:PORT]... prints each server's word.
  ask: `for to; do
      case $to in *:*) port=\${to#*:};; *) port=80;; esac
      echo "ask $to=$(timeout 2 nc "\${to%:*}" $port -e sh -c 'cat >&3' 3>&1)"
    done 2>/dev/null`,
  // show PATH... prints owner, mode, access and content of everything below the paths.
  show: `find "$@" 2>/dev/null | while read -r path; do
      stat -c "owner %n=%u:%g\nmode %n=%A" "$path"
      if [ -L "$path" ]; then echo "link $path=$(readlink "$path")"
      elif [ -f "$path" ]; then echo "content $path=$(cat "$path" 2>&1 | tr '\\n' ' ')"; fi
    done`,
  // writable PATH... tries to write, and changes no content.
  writable: `for path; do
      if [ -d "$path" ]; then touch "$path/.w$$" && rm "$path/.w$$"; else true >>"$path"; fi 2>/dev/null
      echo "writable $path=$([ $? = 0 ] && echo yes || echo no)"
    done`,
};

const assemble = `cd "$1"; chmod 755 .; mkdir etc seed; mkdir -m 1777 tmp; cp /bin/busybox bin
  for name in $(bin/busybox --list); do [ -e "bin/$name" ] || ln -s busybox "bin/$name"; done
  printf 'root:x:0:0::/root:/bin/sh\\napp:x:2000:2000::/home/app:/bin/sh\\n' >etc/passwd
  printf 'root:x:0:\\napp:x:2000:\\nstaff:x:50:app\\n' >etc/group
  echo 'hosts: files dns' >etc/nsswitch.conf
  echo seeded >seed/file; chown -R 2000:2000 seed; chmod 750 seed
  tar -c . | docker -H "unix://$2" import -c 'CMD ["serve"]' -c 'ENV PATH=/bin FROM_IMAGE=1' - "$3"`;

/** Loads busybox with the programs above, the user `app`, and its directory `/seed`. */
export async function loadProbeImage(socketPath: string, reference: string): Promise<void> {
  await using root = await mkdtempDisposable(join(tmpdir(), 'shoal-probe-'));
  await mkdir(join(root.path, 'bin'));
  for (const [name, text] of Object.entries(programs))
    await writeFile(join(root.path, 'bin', name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  outputOf(await runCommand(['sh', '-ec', assemble, 'sh', root.path, socketPath, reference], {}));
}
