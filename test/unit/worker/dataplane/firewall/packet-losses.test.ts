import { expect, test } from 'vitest';

import { PacketLosses } from '../../../../../worker/dataplane/firewall/packet-losses.ts';

const chains = ['dns_asked', 'dns_received', 'dns_answered', 'dns_returned'];

test.for([
  ['packets that pass', '5 5 5 5, 9 9 9 9', ''],
  ['a packet between its counters', '5 5 5 5, 6 5 5 5', ''],
  ['a resolver that is slow', '5 5 0 0', ''],
  ['lost queries, and then none', '5 5 5 5, 6 5 5 5, 7 5 5 5, 7 5 5 5', 'queries'],
  ['lost responses', '5 5 5 0', 'responses'],
  ['a query that passes again', '5 0 0 0, 9 1 1 1', ''],
  ['a new table with losses', '9 9 9 9, 3 0 0 0', 'queries'],
  ['a new table without losses', '5 5 5 5, 9 5 5 5, 1 1 1 1', ''],
])('judges %s', ([, readings, blocked]) => {
  const losses = new PacketLosses();
  for (const reading of readings.split(', '))
    losses.note(new Map(reading.split(' ').map((count, index) => [chains[index], Number(count)])));
  expect(losses.warnings.map((text) => /DNS (\w+)/.exec(text)[1]).join()).toBe(blocked);
});
