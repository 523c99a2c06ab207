import { expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { PortTable } from '../../../../worker/proxy/port-table.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

test('ports open within 250 ms on a floating address that arrives late', async () => {
  await using group = new TaskGroup(new AbortController().signal);
  const clock = new VirtualClock();
  const bound = new Set();
  let isHeld = false;
  const listen = async ({ port }) => {
    if (!isHeld)
      throw new ShoalError('unavailable', 'absent', { fields: { reason: 'EADDRNOTAVAIL' } });
    bound.add(port);
    return { close: () => bound.delete(port) };
  };
  const table = new PortTable({
    clock,
    group,
    listen,
    random: seededRandom(1),
    log: new KeptLog(),
    filesMax: 10,
  });
  const ports = [80, 81].map((port) => ({
    port,
    protocol: 'tcp',
    addresses: ['192.0.2.50'],
    targets: [],
  }));
  await table.follow({ ports, failures: [] });
  await clock.advance(60_000);
  expect([bound.size, table.failures]).toEqual([0, []]);
  isHeld = true;
  await clock.advance(250);
  expect(bound).toEqual(new Set([80, 81]));
});
