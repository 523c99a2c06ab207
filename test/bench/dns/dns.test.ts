/**
 * DNS answers per second of the proxy process, as a ratio to dnsmasq with the same names. dnsperf asks both in turns; the median of the rounds is
 * reported, by the clock and by the server's CPU time. `SHOAL_BENCH=full` measures longer. Results are in docs/development/benchmarks.md.
 */
import { execFile, spawn, spawnSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished } from 'vitest';
import { dnsPort } from '../../../common/pure/data-plane.ts';
import { askUdp, dataOf, ownLoopback, queryOf, type DnsRoute } from '../../lib/peers/dns-client.ts';
import {
  completeUpdate,
  localNode,
  localServiceOf,
  memberOf,
  serviceOf,
} from '../../lib/worker/network-state.ts';
import { startProxyDaemon } from '../../lib/worker/proxy-daemon.ts';
import { freePort } from '../../lib/sockets.ts';
import { cpuMicros, median } from '../cost.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const rounds = isFull ? 5 : 2;
const roundSeconds = isFull ? 3 : 1;
/**
 * Minimum ratio of the proxy's DNS rate to dnsmasq's. A short run only catches gross regressions.
 */
const ratioMin = isFull ? 0.5 : 0.15;
const hasTools = ['dnsmasq', 'dnsperf'].every(
  (tool) => spawnSync(tool, ['--help']).error === undefined,
);
const from = '127.50.255.9';
const services = Array.from({ length: 1_000 }, (_, index) => {
  const prefix = `127.50.${index >> 2}`;
  const base = (index & 3) * 8;
  return {
    name: `stack_service${index}`,
    vip: `${prefix}.${base + 1}`,
    tasks: [2, 3, 4].map((host) => `${prefix}.${base + host}`),
  };
});

interface Server extends DnsRoute {
  readonly pid: number;
}

async function startDnsmasq(directory: string): Promise<Server> {
  const hosts = join(directory, 'hosts');
  await writeFile(hosts, services.map(({ name, vip }) => `${vip} ${name}\n`).join(''));
  const port = await freePort();
  const alone = [
    '--no-daemon',
    '--conf-file=/dev/null',
    '--no-resolv',
    '--no-hosts',
    '--bind-interfaces',
  ];
  const args = [
    ...alone,
    '--listen-address=127.0.0.1',
    `--port=${port}`,
    `--addn-hosts=${hosts}`,
    '--cache-size=10000',
  ];
  const child = spawn('dnsmasq', args, { stdio: 'ignore' });
  onTestFinished(() => void child.kill('SIGKILL'));
  return { host: '127.0.0.1', port, from, pid: child.pid ?? 0 };
}

async function measure({ host, port, pid }: Server, queries: string) {
  const args = [
    '-s',
    host,
    '-p',
    String(port),
    '-a',
    from,
    '-d',
    queries,
    '-l',
    String(roundSeconds),
  ];
  const before = await cpuMicros(pid);
  const { stdout } = await promisify(execFile)('dnsperf', args);
  const micros = (await cpuMicros(pid)) - before;
  const answers = Number(/NOERROR (\d+) \(100\.00%\)/.exec(stdout)?.[1]);
  expect(answers).toBeGreaterThan(0);
  return {
    'answers per second': answers / roundSeconds,
    'answers per second of CPU': (answers / micros) * 1e6,
  };
}

describe.runIf(hasTools)('DNS against dnsmasq', () => {
  it('answers at a bounded fraction of its rate', async () => {
    await using daemon = await startProxyDaemon();
    const sets = services.map(({ name, vip, tasks }) =>
      serviceOf(
        name,
        tasks.map((address, slot) => memberOf(`${name}.${slot}`, [address])),
        { vips: [vip] },
      ),
    );
    const update = completeUpdate([localServiceOf('client', [from]), ...sets], ownLoopback);
    await daemon.client.namesSink(localNode).apply(update, new AbortController().signal);
    const shoal = { host: ownLoopback, port: dnsPort, from, pid: daemon.client.status().pid };
    const dnsmasq = await startDnsmasq(daemon.directory);
    const queries = join(daemon.directory, 'queries');
    await writeFile(queries, services.map(({ name }) => `${name} A\n`).join(''));
    for (const server of [shoal, dnsmasq]) {
      await expect
        .poll(() => askUdp(server, queryOf('stack_service0')).then(dataOf), { timeout: 15_000 })
        .toEqual(['127.50.0.1']);
      await measure(server, queries);
    }

    const results = [];
    for (let round = 0; round < rounds; round += 1) {
      results.push({
        ours: await measure(shoal, queries),
        theirs: await measure(dnsmasq, queries),
      });
    }
    const ratios = new Map<string, number>();
    for (const kind of ['answers per second', 'answers per second of CPU'] as const) {
      const ratio = median(results.map(({ ours, theirs }) => ours[kind] / theirs[kind]));
      const shoalRate = median(results.map(({ ours }) => ours[kind])).toFixed(0);
      const dnsmasqRate = median(results.map(({ theirs }) => theirs[kind])).toFixed(0);
      console.log(
        `${kind}: shoal ${shoalRate}; dnsmasq ${dnsmasqRate}; ratio ${ratio.toFixed(2)}; load ${loadavg()[0]?.toFixed(1)}`,
      );
      ratios.set(kind, ratio);
    }
    // Assert the rate per CPU second, because the wall-clock rate depends on other load.
    expect(ratios.get('answers per second of CPU')).toBeGreaterThan(ratioMin);
  });
});
