/** Removes a network while a stopped container on another node starts again. */
import { expect, test } from 'vitest';

import { HttpClient } from './clients/http-client.ts';
import { attachContainer } from './clients/plain-containers.ts';
import { calmOptions } from './runner/options.ts';
import { runSeed } from './runner/run-seed.ts';

// Nodes serve calls only in runs with volumes.
const shape = { managers: 1, workers: 1, autolock: 0, volumeClients: 1 };

test('either the removal is refused, or the container ends up outside the network', async () => {
  const statuses = new Set<number>();
  const { violation } = await runSeed({
    seed: 1,
    options: { ...calmOptions(1), ...shape, linkMs: 10, engineCallMs: 10 },
    script: async (world) => {
      const http = new HttpClient(world, 'user');
      const node = world.nodes[1];
      for (const delayMs of [-1000, 0, 20, 40, 60, 100, 5000]) {
        const Name = `net${delayMs}`;
        await http.ask('POST', '/networks/create', { Name, Driver: 'overlay', Attachable: true });
        await world.sleep(2000);
        attachContainer(world, node, Name, Name);
        await world.sleep(5000);
        node.engine.exitContainer(`plain-${Name}`, 0);
        const start = world
          .sleep(1000 + delayMs)
          .then(() => node.engine.startContainer(`plain-${Name}`, new AbortController().signal))
          .catch(() => undefined);
        await world.sleep(1000);
        statuses.add((await http.ask('DELETE', `/networks/${Name}`)).status);
        await start;
      }
    },
  });
  expect([violation, ...statuses]).toEqual([undefined, 400, 204]);
});
