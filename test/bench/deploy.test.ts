/**
 * `shoal deploy` against `docker-compose up --wait`, for five services whose image the engine has. The targets
 * are printed and never enforced. Without `SHOAL_BENCH=full` there is one round.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { steadyMs } from '../../manager/specs/tasks/serving.ts';
import { outputOf, runCommand } from '../e2e/lib/clients.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { installClient } from './cli/install.ts';
import { median } from './cost.ts';

const rounds = process.env['SHOAL_BENCH'] === 'full' ? 5 : 1;

/** The last services have no health check, so a release ends with the steadiness wait. */
const composeFile = (image: string) => `
services:
  db:
    image: ${image}
    volumes: [data:/data]
    healthcheck: { test: [CMD, /web, health], interval: 1s }
  cache:
    image: ${image}
  app:
    image: ${image}
    depends_on: { db: { condition: service_healthy }, cache: { condition: service_started } }
  worker:
    image: ${image}
    depends_on: { db: { condition: service_healthy } }
  web:
    image: ${image}
    ports: ['8080:80']
    depends_on: [app]
volumes:
  data:
`;

const line = (
  what: string,
  times: Record<'shoal' | 'compose', number[]>,
  targetMs: number,
): string =>
  `${what}: Shoal ${median(times.shoal)} ms (${times.shoal.join(', ')}), Compose ${median(times.compose)} ms (${times.compose.join(', ')}); ` +
  `target ${Math.round(targetMs)} ms, ${median(times.shoal) <= targetMs ? 'met' : 'missed'}\n`;

test('shoal deploy against docker-compose up --wait', async () => {
  await using started = new AsyncDisposableStack();
  const directory = await mkdtemp(join(tmpdir(), 'shoal-deploy-'));
  started.defer(() => rm(directory, { recursive: true }));
  const shoal = await installClient(directory);
  const bed = started.use(await Testbed.start({ hosts: 1 }));
  const host = bed.host(1);
  await Swarm.form(shoalSwarm, [host]);
  const file = join(directory, 'compose.yaml');
  await writeFile(file, composeFile(bed.image));
  const sockets = {
    DOCKER_HOST: `unix://${host.engine.socketPath}`,
    SHOAL_HOST: `unix://${host.node.socketPath}`,
  };
  const timed = async (command: readonly string[]): Promise<number> => {
    const startMs = performance.now();
    outputOf(await runCommand(command, sockets));
    return Math.round(performance.now() - startMs);
  };
  const running = async () => outputOf(await host.dockerOfEngine('ps', '-q'));
  const networks = async (name: string) =>
    outputOf(await host.dockerOfEngine('network', 'ls', '-q', '--filter', `name=${name}`));

  const sides = {
    compose: (name: string) => ({
      up: ['docker-compose', '-f', file, '-p', name, 'up', '--wait'],
      down: ['docker-compose', '-f', file, '-p', name, 'down', '--volumes'],
    }),
    shoal: (name: string) => ({
      up: [shoal, 'deploy', '-f', file, '-p', name],
      down: [shoal, 'stack', 'rm', '--volumes', '--yes', name],
    }),
  };
  const firstMs = { compose: [], shoal: [] };
  const unchangedMs = { compose: [], shoal: [] };
  for (let round = 0; round < rounds; round += 1) {
    for (const [side, commands] of Object.entries(sides)) {
      const name = `${side}-round${round}`;
      const { up, down } = commands(name);
      firstMs[side].push(await timed(up));
      const containers = await running();
      expect(containers.split('\n')).toHaveLength(5);
      unchangedMs[side].push(await timed(up));
      expect(await running()).toBe(containers);
      await timed(down);
      await expect
        .poll(async () => (await running()) + (await networks(name)), {
          timeout: 60_000,
          interval: 250,
        })
        .toBe('');
    }
  }
  process.stdout.write(
    line('first deploy', firstMs, 1.3 * median(firstMs.compose) + steadyMs) +
      line('unchanged deploy', unchangedMs, 1000) +
      `load average ${loadavg()[0].toFixed(1)}\n`,
  );
});
