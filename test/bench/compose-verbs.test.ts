/**
 * `shoal compose run` and `exec` against Compose's, for the same project in a git repository, on the same engine. The targets are
 * printed and never enforced. Without `SHOAL_BENCH=full` there are five rounds.
 */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { outputOf, runCommand } from '../e2e/lib/clients.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { installClient } from './cli/install.ts';
import { median } from './cost.ts';
import { busyboxImage, loadBusyboxImage } from '../integration/lib/busybox-image.ts';

const rounds = process.env['SHOAL_BENCH'] === 'full' ? 21 : 5;
const targetRatio = 1.5;

const composeFile = (image: string) => `
services:
  db:
    image: ${image}
    command: sleep 1000
    volumes: [data:/data]
  web:
    image: ${image}
    command: sleep 1000
    volumes: [uploads:/uploads]
    depends_on: [db]
volumes:
  data:
  uploads:
`;

test('shoal compose run and exec against docker-compose', async () => {
  await using started = new AsyncDisposableStack();
  const directory = await mkdtemp(join(tmpdir(), 'shoal-verbs-'));
  started.defer(() => rm(directory, { recursive: true }));
  const sides = { compose: ['docker-compose'], shoal: [await installClient(directory), 'compose'] };
  const bed = started.use(await Testbed.start({ hosts: 1 }));
  const host = bed.host(1);
  await Swarm.form(shoalSwarm, [host]);
  const image = `${bed.image.split('/')[0]}/busybox`;
  await loadBusyboxImage(host.engine.socketPath);
  outputOf(await host.dockerOfEngine('tag', busyboxImage, image));
  outputOf(await host.dockerOfEngine('push', image));
  const variables = {
    HOME: directory,
    DOCKER_HOST: `unix://${host.engine.socketPath}`,
    SHOAL_HOST: `unix://${host.node.socketPath}`,
  };
  const fileOf = (side: string): string => join(directory, side, 'compose.yaml');
  const timed = async (side: string, line: string): Promise<number> => {
    const startMs = performance.now();
    outputOf(await runCommand([...sides[side], '-f', fileOf(side), ...line.split(' ')], variables));
    return Math.round(performance.now() - startMs);
  };
  const containers = async () => outputOf(await host.dockerOfEngine('ps', '-aq')).split('\n');

  for (const side of Object.keys(sides)) {
    const folder = join(directory, side);
    await mkdir(folder);
    await writeFile(fileOf(side), composeFile(image));
    for (const words of [['init'], ['remote', 'add', 'origin', 'https://example.test/shop.git']])
      outputOf(await runCommand(['git', '-C', folder, ...words], {}));
    await timed(side, 'up -d');
  }
  for (const line of ['run --rm web true', 'exec web true']) {
    const times = { compose: [], shoal: [] };
    for (let round = 0; round < rounds; round += 1)
      for (const side of Object.keys(sides)) {
        times[side].push(await timed(side, line));
        await expect.poll(containers, { timeout: 30_000 }).toHaveLength(4);
      }
    const ratio = median(times.shoal) / median(times.compose);
    process.stdout.write(
      `${line}: Shoal ${median(times.shoal)} ms (${times.shoal.join(', ')}), Compose ${median(times.compose)} ms (${times.compose.join(', ')}); ` +
        `ratio ${ratio.toFixed(2)}, target ${targetRatio}, ${ratio <= targetRatio ? 'met' : 'missed'}\n`,
    );
  }
  process.stdout.write(`load average ${loadavg()[0].toFixed(1)}\n`);
});
