/** One real host whose engine is restarted with `userns-remap` while the daemon runs. */
import { afterAll, beforeAll, expect, test } from 'vitest';

import { Testbed } from '../integration/testbed/testbed.ts';
import { setBackupRepository } from './lib/backup-repository.ts';
import { outputOf } from './lib/clients.ts';
import { runLine, startShellService } from './lib/shell-service.ts';
import { uploadTree } from './lib/upload-tree.ts';

let bed: Testbed;

beforeAll(async () => {
  bed = await Testbed.start({ hosts: 1 });
  const host = bed.host(1);
  await host.mustDocker('swarm', 'init', '--advertise-addr', host.address);
  await host.engine.halt('SIGTERM');
  // The files in /etc change only in the host's mount namespace. The mapped root must reach the engine's directory.
  const script = `cd "$0"
    printf 'daemon:300000:1\\ndaemon:400000:65535\\n' >subuid
    printf 'daemon:500000:65536\\n' >subgid
    for file in subuid subgid; do mount --bind $file /etc/$file; done
    echo '{"userns-remap": "daemon"}' >/etc/docker/daemon.json
    chmod o+x .. . engine`;
  await host.engine.exec('sh', ['-ec', script, host.node.directory]);
  await host.engine.start();
}, 120_000);

afterAll(async () => {
  await bed[Symbol.asyncDispose]();
}, 60_000);

test(
  'secrets and configs belong to the users that the spec names',
  { timeout: 90_000 },
  async () => {
    const host = bed.host(1);
    for (const kind of ['secrets', 'configs'])
      await host.api('POST', `/${kind}/create`, { Name: 'key', Data: btoa(`in ${kind}\n`) });
    const flags = '--secret source=key,mode=0400 --config source=key,uid=7,gid=8,mode=0400';
    await startShellService(host, host, 'vault', ...flags.split(' '));
    const { stdout, stderr } = await runLine(
      host,
      `id=$(docker ps -q)
    docker exec $id busybox stat -c %u:%g /run/secrets/key /key
    docker exec $id cat /run/secrets/key
    docker exec -u 7 $id cat /key
    stat -c %u /proc/$(docker inspect -f {{.State.Pid}} $id)`,
    );
    expect(stdout + stderr).toBe('0:0\n7:8\nin secrets\nin configs\n300000');
  },
);

test(
  'shipped files keep their owners, and other users of the host cannot read them',
  { timeout: 90_000 },
  async () => {
    const host = bed.host(1);
    const tree = await uploadTree(
      host,
      { key: 'in tree\n' },
      { key: { uid: 7, gid: 8, mode: 0o400 } },
    );
    const file = await uploadTree(host, 'in file\n');
    const label = `shoal.files=ro:${tree}:/ro,rw:${tree}:/rw,rw:${file}:/file`;
    const mounts = ['--mount=src=copy,dst=/rw', '--mount=src=single,dst=/file'];
    await startShellService(host, host, 'site', '--container-label', label, ...mounts);
    const { stdout, stderr } = await runLine(
      host,
      `id=$(docker ps -q -f name=site)
    docker exec $id busybox stat -c %u:%g /ro/key /rw/key /file
    docker exec -u 7 $id cat /ro/key /rw/key
    docker exec $id sh -c 'echo more >>/file; cat /file'`,
    );
    expect(stdout + stderr).toBe('7:8\n7:8\n0:0\nin tree\nin tree\nin file\nmore');
    const root = await host.mustDocker('info', '-f', '{{.DockerRootDir}}');
    const cache = await host.engine.exec('stat', ['-c', '%u:%g %a', `${root}/shoal-trees`]);
    expect(cache.stdout).toBe('0:500000 710\n');
  },
);

test('imports and exports have the owners that containers see', { timeout: 120_000 }, async () => {
  const host = bed.host(1);
  await startShellService(host, host, 'notes', '--mount=src=notes,dst=/data');
  await setBackupRepository(host);
  const result = await runLine(
    host,
    `load() {
      old=$(docker ps -q -f name=notes)
      shoal volume import --overwrite notes $1 >/dev/null
      until id=$(docker ps -q -f name=notes) && [ -n "$id" ] && [ "$id" != "$old" ]; do sleep 0.2; done
      docker exec $id sh -c 'echo >>/data/root; echo >/data/new; busybox stat -c %u:%g /data /data/own'
      docker exec -u 7 $id sh -c 'echo >>/data/own'
    }
    owners() { tar --numeric-owner -tvf $1 | awk '{ print $2, $6 }' | sort | xargs; }
    mkdir files; touch files/root files/own; chown 7:8 files/own
    load files
    shoal volume export notes now.tar >/dev/null; owners now.tar
    shoal volume backup notes >/dev/null
    shoal volume export --snapshot latest notes saved.tar >/dev/null; owners saved.tar
    # Release 0.6.0 exported the host's ids.
    chown -R 300000:500000 files; chown 400006:500008 files/own
    load files
    chown 70000 files/own
    shoal volume import --overwrite notes files 2>&1 | grep -o 'does not map the uid 70000'`,
  );
  const inside = '0:0\n7:8';
  const outside = '0/0 ./ 0/0 ./new 0/0 ./root 7/8 ./own';
  expect(outputOf(result)).toBe(
    [inside, outside, outside, inside, 'does not map the uid 70000'].join('\n'),
  );
});
