/**
 * `docker exec` and `docker cp` on a manager for a worker's task, against the same commands on the worker's engine.
 * `SHOAL_BENCH=full` measures; results are in docs/development/benchmarks.md.
 */
import { loadavg } from 'node:os';
import { expect, test } from 'vitest';

import { runLine, startShellService } from '../e2e/lib/shell-service.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';

const [megabytes, rounds] = process.env['SHOAL_BENCH'] === 'full' ? [200, 7] : [10, 1];
const median = (times) => Math.round(times.toSorted((a, b) => a - b)[times.length >> 1]);

test('remote exec and cp against local ones', async () => {
  await using bed = await Testbed.start({ hosts: 2 });
  const [manager, worker] = bed.hosts;
  await Swarm.form(shoalSwarm, [manager], [worker]);
  await startShellService(manager, worker, 'web');
  const [{ id }] = await worker.containers();
  await runLine(manager, `head -c ${megabytes}000000 /dev/urandom >big`);
  const sides = [
    { docker: 'docker', name: 'web.1' },
    { docker: `docker -H unix://${worker.engine.socketPath}`, name: id },
  ];
  for (const [command, count] of [
    ['exec NAME true', 3 * rounds],
    ['cp big NAME:/', rounds],
    ['cp NAME:/big back', rounds],
  ]) {
    const times = [[], []];
    for (let round = 0; round < count; round += 1) {
      for (const [index, { docker, name }] of sides.entries()) {
        const startMs = performance.now();
        const result = await runLine(manager, `${docker} ${command.replace('NAME', name)}`);
        times[index].push(performance.now() - startMs);
        expect(result).toMatchObject({ code: 0 });
      }
    }
    const [remote, local] = times.map(median);
    console.log(
      `${command}: remote ${remote} ms, local ${local} ms (${megabytes} MB, load ${loadavg()[0]})`,
    );
  }
}, 600_000);
