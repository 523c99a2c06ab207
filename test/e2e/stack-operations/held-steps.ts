// A checkpoint outlasts `compose down`, with the built image, the files and the secret that ran on its data.
import { mkdir, writeFile } from 'node:fs/promises';
import { beforeAll, expect, test } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import { accepting } from '../lib/accepting.ts';
import type { Cluster } from '../lib/project-cluster.ts';

const compose = `services:
  migrate:
    build: app
    command: [sh, -c, "\${MIGRATE:-true}"]
    volumes: [data:/data]
  web:
    build: app
    restart: always
    command: \${WEB:-sleep 10000}
    stop_grace_period: 0s
    volumes: [data:/data, ./site:/site:ro]
    secrets: [key]
    configs: [large]
    depends_on: { migrate: { condition: service_completed_successfully } }
    deploy: { update_config: { monitor: 1s } }
volumes: { data: }
secrets: { key: { file: key } }
configs: { large: { file: large } }
`;
const findVolume =
  'dir=$(dirname $(docker -H "unix://$1" volume inspect -f {{.Mountpoint}} kiosk_data))';
const mountDisk = `truncate -s 3G "$2"; mkfs.ext4 -q -m 0 -d "$dir" "$2"; mount -o loop "$2" "$dir"
  head -c 70M /dev/urandom >"$dir/_data/uploads"`;
const damaging = 'MIGRATE="echo damaged >/data/orders; exit 1"';

function kioskOn(cluster: Cluster) {
  const run = async (line: string, hasFailed = false) => {
    const { code, stdout } = await cluster.run(`exec 2>&1; ${line}`, 'kiosk');
    console.log(`$ ${line}\n${stdout}`);
    expect(code !== 0).toBe(hasFailed);
    return stdout;
  };
  return {
    run,
    edit: (version: string) => run(`echo ${version} | tee app/code site/page key`),
    follow: (text: string) => run(`${/damaged the data, run "(.*?)"/.exec(text)[1]} --yes`),
    state: async () =>
      (
        await cluster.exec(
          'kiosk_web',
          'echo $(cat /code /site/page /run/secrets/key /data/orders)',
        )
      ).trim(),
  };
}

export function heldSteps(cluster: Cluster): void {
  const { run, edit, follow, state } = kioskOn(cluster);
  let number = '';

  beforeAll(async () => {
    await loadBusyboxImage(cluster.bed.host(1).engine.socketPath);
    for (const folder of ['app', 'site'])
      await mkdir(cluster.path(`kiosk/${folder}`), { recursive: true });
    await writeFile(cluster.path('kiosk/compose.yaml'), compose);
    await writeFile(cluster.path('kiosk/app/Dockerfile'), `FROM ${busyboxImage}\nCOPY code /\n`);
    await writeFile(cluster.path('kiosk/large'), 'x'.repeat(1_000_000));
    await edit('v1');
    await run('shoal deploy --yes');
    await cluster.exec('kiosk_web', 'echo first >/data/orders');
  }, 300_000);

  test('after down and a bad deploy, the printed command brings everything back', async () => {
    await run('shoal compose down');
    expect(await run('shoal secret ls; shoal stack ls; shoal network ls')).not.toContain('kiosk');
    await edit('v2');
    await follow(await run(`${damaging} shoal deploy --checkpoint --yes`, true));
    expect(await state()).toBe('v1 v1 v1 first');
  });

  test('the undo survives down', async () => {
    await run(`shoal compose down; ${accepting('shoal stack rollback kiosk --data --undo')}`);
    expect(await state()).toBe('v1 v1 v1 damaged');
  });

  test('the orders that follow a revert survive the next failed migration', async () => {
    await edit('v1');
    await run('MIGRATE=: WEB=/bin/false shoal deploy --checkpoint --yes', true);
    expect(await run('shoal deploy --yes')).toContain('up to date');
    await cluster.exec('kiosk_web', 'echo second >/data/orders');
    const text = await follow(await run(`${damaging} shoal deploy --checkpoint --yes`, true));
    number = /returns to before release (\d+)/.exec(text)[1];
    expect(await state()).toBe('v1 v1 v1 second');
  });

  test('a prune names the checkpoint that a move has left behind, and a command deletes it', async () => {
    const { host } = await cluster.container('kiosk_web');
    await run(`shoal volume move kiosk_data ${cluster.bed.hosts.find((one) => one !== host).name}`);
    const line = `with the checkpoint from before release ${number} of kiosk`;
    expect(await run('shoal volume prune </dev/null', true)).toContain(line);
    await run(`shoal stack rm-checkpoint kiosk ${number} --yes`);
    expect(await run('shoal volume prune --yes')).not.toContain(line);
  });

  test('a migration that fills the disk keeps its checkpoint, and status names it', async () => {
    const { engine, node } = (await cluster.container('kiosk_web')).host;
    const onVolume = (script: string) =>
      engine.exec('sh', [
        '-ec',
        `${findVolume}; ${script}`,
        'disk',
        engine.socketPath,
        `${node.directory}/kiosk.ext4`,
      ]);
    await run('shoal compose stop');
    await onVolume(mountDisk);
    try {
      const filling = 'MIGRATE="rm /data/orders; busybox fallocate -l 2600M /data/filler; exit 1"';
      const text = await run(`${filling} shoal deploy --yes`, true);
      await cluster.expectProblem('checkpoint-large', 'is nearly full');
      await run('shoal status || true');
      await follow(text);
      expect(await state()).toBe('v1 v1 v1 second');
    } finally {
      await onVolume('umount --lazy "$dir"');
    }
    await run('shoal stack history kiosk; shoal compose down --volumes --yes');
  });
}
