// A volume's home pauses while an operation stops its task.
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import { pauseHost } from '../../integration/testbed/slow-host.ts';
import { outputOf } from '../lib/clients.ts';
import type { SlowCluster } from './cluster.ts';

const soon = { timeout: 60_000, interval: 250 };

export function operationSteps(cluster: SlowCluster): void {
  const host = (number: number) => cluster.bed.host(number);
  const path = (name: string) => join(host(1).node.directory, '..', name);
  const shoal = async (line: string) => outputOf(await host(1).shoal(...line.split(' ')));
  const fileOn = async (number: number) => {
    const line = 'volume inspect -f {{.Mountpoint}} ledger_data';
    return join(outputOf(await host(number).dockerOfEngine(...line.split(' '))), 'log');
  };
  const logOn = async (number: number) => await readFile(await fileOn(number), 'utf8');

  /** Runs a command, and pauses n4 from the task's SIGTERM, for longer than a move's streams may be silent. */
  async function despitePause(line: string): Promise<void> {
    const file = await fileOn(4);
    await expect.poll(() => readFile(file, 'utf8'), soon).toMatch(/start\n$/);
    const pause = async () => {
      await expect.poll(() => readFile(file, 'utf8'), soon).toMatch(/stop\n$/);
      await using _ = await pauseHost(host(4));
      await sleep(10_000);
    };
    const [result] = await Promise.all([host(1).shoal(...line.split(' ')), pause()]);
    outputOf(result);
  }

  beforeAll(async () => {
    for (const number of [3, 4]) await loadBusyboxImage(host(number).engine.socketPath);
    const image = `${cluster.bed.image.split('/')[0]}/ledger`;
    outputOf(await host(3).dockerOfEngine('tag', busyboxImage, image));
    outputOf(await host(3).dockerOfEngine('push', image));
    await mkdir(path('backups'));
    await writeFile(path('password'), 'the master password\n');
    await shoal(`volume repository set ${path('backups')} --password-file ${path('password')}`);
    const script = `exec >> /data/log; trap 'echo stop; sleep 3; exit 0' TERM; echo start; sleep 9999 & wait`;
    const db = {
      image,
      entrypoint: ['sh', '-c', script],
      volumes: ['data:/data'],
      deploy: {
        labels: { 'shoal.backup.mode': 'stop' },
        placement: { constraints: ['node.labels.ledger==yes'] },
      },
    };
    // Peers probe only a node with a running task. Without probes, n4 would not become suspect in time.
    const web = { image: cluster.bed.image, ports: ['8080:80'], deploy: { mode: 'global' } };
    const project = { name: 'ledger', services: { db, web }, volumes: { data: {} } };
    await writeFile(path('ledger.yaml'), JSON.stringify(project));
    await shoal('node update --label-add ledger=yes n4');
    await shoal(`deploy --yes -f ${path('ledger.yaml')}`);
    await shoal('node update --label-add ledger=yes n3');
  }, 180_000);
  afterAll(async () => {
    await shoal('stack rm --volumes --yes ledger');
  });

  test('a backup survives a pause of the home', async () => {
    await despitePause('volume backup ledger_data');
  });

  test('a move survives a pause of the home', async () => {
    await despitePause('volume move --yes ledger_data n3');
    await expect.poll(() => logOn(3), soon).toBe(`${await logOn(4)}start\n`);
  });
}
