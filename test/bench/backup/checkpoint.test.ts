/**
 * Checkpoints of PostgreSQL under 20 transactions a second. Aims: a pause of at most 0.5 s on XFS and 2 s on ext4, and no failed request.
 * The tables have 200 MB with `SHOAL_BENCH=full`, and otherwise 30. `SHOAL_BENCH_LIFE_SIZE=containerd` adds the life-size project.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { outputOf } from '../../e2e/lib/clients.ts';
import { postgresData } from '../../integration/lib/postgres-image.ts';
import { Traffic } from '../../e2e/lib/traffic.ts';
import { LifeSizeCluster } from '../../integration/life-size/cluster.ts';
import { stacks } from '../../walk/project.ts';
import { shoalSwarm, Swarm } from '../../integration/testbed/swarm.ts';
import { Testbed } from '../../integration/testbed/testbed.ts';
import { image, sh, startDatabase, startLoad } from './busy-postgres.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';

test.each([
  ['xfs', 0.5],
  ['ext4', 2],
] as const)(
  'the pause of a checkpoint on %s',
  { timeout: 300_000 },
  async (fileSystem, secondsMax) => {
    await using bed = await Testbed.start({ hosts: 1 });
    const host = bed.host(1);
    await Swarm.form(shoalSwarm, [host]);
    const shoal = async (...args) => outputOf(await host.shoal(...args));
    const deploy = async (round = 0) => {
      const healthcheck = {
        test: ['CMD', 'pg_isready'],
        interval: '1s',
        retries: 1,
        start_period: '60s',
        start_interval: '1s',
      };
      const services = {
        db: { image, network_mode: 'host', healthcheck, volumes: [`data:${postgresData}`] },
        migrate: {
          image,
          network_mode: 'host',
          command: ['sh', '-c', `: ${round}`],
          deploy: { mode: 'replicated-job' },
        },
      };
      const file = join(host.node.directory, 'compose.yaml');
      await writeFile(
        file,
        JSON.stringify({
          'x-shoal': { checkpoint: 'required' },
          services,
          volumes: { data: { name: 'data' } },
        }),
      );
      const result = await host.shoal('deploy', 'shop', '-f', file, '--yes', '--json');
      console.log(result.stderr);
      return JSON.parse(outputOf(result));
    };
    const directory = await startDatabase(host, fileSystem, isFull ? 200 : 30, deploy);
    await using _load = await startLoad(host, 20);
    const taken = [await deploy(1), await deploy(2), await deploy(3)].map((one) => one.Checkpoint);
    const pauses = taken.map(({ PauseSeconds }) => PauseSeconds);
    process.stdout.write(`${JSON.stringify({ fileSystem, pauses, bytes: taken[0].Size })}\n`);
    console.log(await shoal('stack', 'history', 'shop'));
    // A client of pgbench ends at its first error.
    expect(
      await sh(
        host,
        `psql -h "$0" -U postgres -Atc "$1"`,
        host.address,
        "select count(*) from pg_stat_activity where application_name = 'pgbench'",
      ),
    ).toBe('4');
    expect.soft(JSON.parse(await shoal('status', '--json')).Problems).toEqual([]);
    await expect
      .poll(() => sh(host, 'ls "$0/.." | grep -c checkpoint', directory), { timeout: 20_000 })
      .toBe('2');
    if (isFull) expect(Math.max(...pauses)).toBeLessThanOrEqual(secondsMax);
  },
);

test.for(process.env['SHOAL_BENCH_LIFE_SIZE']?.split(',').slice(0, 1) ?? [])(
  'the default checkpoints of the life-size project, %s',
  { timeout: 3_600_000 },
  async (variant) => {
    await using cluster = await LifeSizeCluster.start({ store: variant.split(/[:+]/)[0] });
    await cluster.fill();
    outputOf(await cluster.run('shoal', 'deploy', '--yes', '--no-checkpoint'));
    const { outside, hosts } = cluster.bed;
    await using traffic = new Traffic(
      { inside: outside },
      80,
      5,
      hosts[0].address,
      `${stacks.production}.test`,
    );
    for (const version of [2, 3]) {
      await cluster.write({ change: { migrate: { version } } });
      const startedMs = Date.now();
      const result = await cluster.run('shoal', 'deploy', '--yes', '--json');
      const { State, TakenAt } = JSON.parse(outputOf(result)).Checkpoint;
      process.stdout.write(
        `${result.stderr}\ntaken after ${Date.parse(TakenAt) - startedMs} of ${Date.now() - startedMs} ms\n`,
      );
      expect.soft(State).toBe('kept');
    }
    const { requests, failures, delayed } = await traffic.stop();
    process.stdout.write(
      `${requests} requests, the slowest ${Math.max(0, ...delayed.map((one) => one.tookMs))} ms\n`,
    );
    expect.soft(failures).toEqual([]);
    const links = [];
    for (const host of hosts) {
      const { stdout } = await host.dockerOfEngine(
        'volume',
        'inspect',
        '-f',
        '{{.Mountpoint}}',
        `${stacks.production}_uploads`,
      );
      const count = String.raw`find "$0"/../shoal-checkpoint-*/tree/_data/archive -type f -printf '%n\n' | uniq -c`;
      if (stdout) links.push((await sh(host, count, stdout)).trim());
    }
    expect(links).toEqual(['100000 2']);
  },
);
