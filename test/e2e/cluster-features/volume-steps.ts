import { afterAll, beforeAll, expect, test } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import type { Host } from '../../integration/testbed/host.ts';
import { setBackupRepository } from '../lib/backup-repository.ts';
import { outputOf } from '../lib/clients.ts';
import { eventually } from '../lib/shoal-node.ts';
import type { Cluster } from './cluster.ts';

interface Started {
  readonly host: Host;
  readonly id: string;
  /** The number of tasks that have started on this copy of the volume, this one included. */
  readonly starts: number;
}

/** Runs the service `notes`, each of whose tasks appends a line to a file in the volume `notes` and prints the number of lines. */
export function volumeSteps(cluster: Cluster): void {
  const docker = (line: string) => cluster.bed.host(1).mustDocker(...line.split(' '));
  const shoal = async (line: string) =>
    outputOf(await cluster.bed.host(2).shoal(...line.split(' ')));
  let task: Started;

  async function nextTask(previousId = ''): Promise<Started> {
    const look = async (host: Host): Promise<Started | undefined> => {
      const id = outputOf(await host.dockerOfEngine('ps', '-q', '-f', 'name=notes'));
      if (id === '' || id === previousId) return undefined;
      const { stdout } = await host.dockerOfEngine('logs', id);
      return stdout === '' ? undefined : { host, id, starts: Number(stdout) };
    };
    return await eventually('a new task runs', async () =>
      (await Promise.all(cluster.bed.hosts.map(look))).find(Boolean),
    );
  }

  async function expectNextTask(host: Host, starts: number): Promise<void> {
    task = await nextTask(task.id);
    expect({ node: task.host.name, starts: task.starts }).toEqual({ node: host.name, starts });
  }

  beforeAll(async () => {
    const first = cluster.bed.host(1);
    const image = cluster.bed.image.replace('/web:', '/busybox:');
    await loadBusyboxImage(first.engine.socketPath);
    outputOf(await first.dockerOfEngine('tag', busyboxImage, image));
    outputOf(await first.dockerOfEngine('push', image));
    const flags =
      '-d --name notes --mount src=notes,dst=/data --stop-signal KILL --restart-delay 100ms';
    const script = 'echo started >>/data/log; wc -l </data/log; exec sleep 3600';
    await first.mustDocker('service', 'create', ...flags.split(' '), image, 'sh', '-c', script);
    task = await nextTask();
  });
  afterAll(async () => {
    await docker('service rm notes');
    await eventually('the tasks are gone', async () => {
      const containers = await Promise.all(cluster.bed.hosts.map((host) => host.containers()));
      return containers.flat().some(({ name }) => name.startsWith('notes.')) ? undefined : true;
    });
    await shoal('volume prune --yes');
    await shoal('volume rm --yes notes');
  });

  test('keeps its service on its node over a start-first update and a kill', async () => {
    const home = task.host;
    await docker('service update -d --force --update-order start-first notes');
    await expectNextTask(home, 2);
    outputOf(await home.dockerOfEngine('kill', task.id));
    await expectNextTask(home, 3);
    expect(await shoal('volume ls')).toMatch(new RegExp(`^notes +${home.name} .*notes`, 'm'));
  });

  test('is backed up, moved and restored', async () => {
    const { starts, host: home } = task;
    await setBackupRepository(cluster.bed.host(2));
    await shoal('volume backup notes');
    const destination = cluster.bed.host(home.number === 4 ? 3 : 4);
    await shoal(`volume move notes ${destination.name}`);
    await expectNextTask(destination, starts + 1);
    // The restore undoes the line of the task that started after the move.
    await shoal('volume restore notes --yes');
    await expectNextTask(destination, starts + 1);
  });
}
