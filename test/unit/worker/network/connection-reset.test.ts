import { expect, test } from 'vitest';

import { parseCidr } from '../../../../common/pure/net/ipv4.ts';
import { resetMark } from '../../../../worker/dataplane/kernel/nft-table.ts';
import { resetConnections } from '../../../../worker/network/connection-reset.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';

const lost = '10.50.0.13';
const flow = (source, port, backend = lost, state = 'ESTABLISHED') =>
  `tcp      6 300 ${state} src=${source} dst=10.50.0.2 sport=${port} dport=80 src=${backend} dst=${source} sport=80 dport=${port} [ASSURED] mark=0 use=1`;

test('only the sockets that lead to a lost task are aborted, each in its own namespace', async () => {
  const stdout = [
    flow('10.99.0.1', 1),
    flow('10.50.0.21', 2),
    flow('10.50.0.21', 3, '10.50.0.12'),
    flow('10.50.0.22', 4, lost, 'TIME_WAIT'),
    flow('203.0.113.9', 5),
  ].join('\n');
  const ran = [];
  const run = async ({ program, args }) => {
    ran.push([program, ...args].join(' ').replace(/--tcp.*?\(/, '('));
    return { exitCode: 0, stdout };
  };
  const networks = new Map([['front', { subnet: parseCidr('10.50.0.0/24') }]]);
  const plan = { addresses: new Set(['10.99.0.1']), networks };
  const containerPids = async () => new Map([21, 22].map((pid) => [`10.50.0.${pid}`, pid]));
  const parts = { commands: { run }, log: new KeptLog(), plan, containerPids };
  await resetConnections(parts, new Set([lost]), new AbortController().signal);
  expect(ran.slice(1)).toEqual([
    `conntrack -U -p tcp --reply-src ${lost} --mark ${resetMark}`,
    'ss --kill ( src 10.99.0.1:1 and dst 10.50.0.2:80 )',
    'nsenter --net=/proc/21/ns/net ss --kill ( src 10.50.0.21:2 and dst 10.50.0.2:80 )',
  ]);
});
