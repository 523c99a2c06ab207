import { strict as assert } from 'node:assert';

import { outputOf } from '../lib/clients.ts';
import { busyboxImage, until, type MachineCluster } from './cluster.ts';
import { loggedAtMs } from './drbd.ts';

/** Gives a running service's volume a standby, takes it away, gives it one again, and removes all of it. */
export async function convertAndRemove(cluster: MachineCluster): Promise<void> {
  const shoal = async (words: string, ...more: string[]): Promise<string> =>
    outputOf(await cluster.shoal(...words.split(' '), ...more));
  const untilStarts = (count: number): Promise<boolean> =>
    until(`a task finds the lines of ${count} starts`, async () =>
      (await shoal('service logs notes')).includes(`starts: ${count}`),
    );
  await shoal(
    `service create --name notes --constraint node.role==worker --mount src=notes,dst=/v ${busyboxImage} sh -c`,
    'echo >> /v/starts; echo starts: $(wc -l < /v/starts); exec sleep 100000',
  );
  await untilStarts(1);
  // A conversion that ends while the nodes set up their devices must not block the next.
  const sinceMs = Date.now();
  await shoal('volume standby add notes --size 64M --detach');
  await until('a node has created its copy', () =>
    loggedAtMs(cluster.bed.machines[0], /notes.*create/, sinceMs),
  );
  await shoal('volume move --cancel notes');
  await shoal('volume standby add notes --size 64M');
  await untilStarts(2);
  await shoal('volume standby rm notes --yes');
  await untilStarts(3);
  await shoal('volume standby add notes --size 64M');
  await untilStarts(4);
  await shoal('service rm notes');
  await until('the volume is removed', () => shoal('volume rm notes --yes').then(() => true));
  const traces = `cd /var/lib/docker; grep -ls '"notes"' shoal/*/*.json shoal/standby/*/copy.json || true; ls volumes | grep -x notes || true`;
  for (const machine of cluster.bed.machines) assert.equal((await machine.must(traces)).trim(), '');
}
