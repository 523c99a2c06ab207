// Classifies real TCP connections on loopback with the real `ss`.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { limits } from '../../../../common/pure/limits.ts';
import { connectionActivity } from '../../../../worker/network/connection-activity.ts';
import { ProcessCommands } from '../../../../worker/network/kernel/process-commands.ts';

/** Returns a program that connects `client` to `server`, runs `script`, and stays until its input ends. */
function program(script: string): string {
  return `
    const listener = net.createServer((server) => {
      const every = (job) => setInterval(job, 50);
      const answer = () => server.on('data', () => server.write('response'));
      ${script};
      console.log('connected');
    });
    let client;
    listener.listen(8000, () => (client = net.connect(listener.address().port, '127.0.0.1')));
    process.stdin.resume().on('end', () => process.exit());`;
}

const route = { address: '127.0.0.1', port: 8000, morePorts: [], includesStreams: false };
const streams = { ...route, includesStreams: true };
const paused = `server.on('data', () => setTimeout(() => server.write('part'), 30)); client.write('request')`;

test.each([
  ['an unused connection', 'idle', ''],
  // The client's socket, which has received last, stands for a task's own connection to a database.
  [
    'an answered request',
    'idle',
    `server.on('data', () => setTimeout(() => server.write('response'), 30)); client.write('request')`,
  ],
  ['a busy pooled connection', 'exchanging', `answer(); every(() => client.write('request'))`],
  ['an unanswered first request', 'inFlight', `client.write('request')`],
  [
    'an unanswered later request',
    'inFlight',
    `server.write('hello'); setTimeout(() => client.write('request'), 30)`,
  ],
  ['a download', 'inFlight', `client.resume().write('request'); every(() => server.write('part'))`],
  ['a stalled download', 'inFlight', `server.write(Buffer.alloc(50e6))`],
  ['an upload', 'inFlight', `server.resume(); every(() => client.write('part'))`],
  ['a namespace without a listener', 'inFlight', 'listener.close()'],
  ['a request of a route', 'inFlight', `client.write('request')`, route],
  [
    'a request of a second route',
    'inFlight',
    `client.write('request')`,
    { ...route, port: 1, morePorts: [{ port: 8000 }] },
  ],
  ['a silent stream of a route', 'idle', paused, route],
  ['a silent stream that is waited for', 'inFlight', paused, streams],
  ['a connection to another address', 'idle', paused, { ...streams, address: '10.0.0.7' }],
] as const)('%s is %s', { concurrent: true }, async (_, expected, script, ...only) => {
  const inside = ['--net', 'sh', '-c', 'ip link set lo up; exec "$@"', 'sh', process.execPath];
  const child = spawn('unshare', [...inside, '-e', program(script)], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  try {
    await once(child.stdout, 'data');
    await sleep(limits.connectionQuietMs + 500);
    const commands = new ProcessCommands(process.env['PATH']);
    expect(
      await connectionActivity(commands, child.pid ?? 0, AbortSignal.timeout(30_000), only[0]),
    ).toBe(expected);
  } finally {
    child.stdin.end();
  }
});
